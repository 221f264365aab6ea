import { type ReactNode, Suspense } from "react";
import { Tabs as AriaTabs, Tab, TabList, TabPanel } from "react-aria-components";
import { useSearch } from "@/app/location";
import { Loading } from "./Await";
import styles from "./Tabs.module.css";

interface TabItem {
  id: string;
  /** An ID that old links use. */
  formerId?: string;
  label: string;
  badge?: ReactNode;
  /** Mounted only while the tab is selected. */
  content: ReactNode;
}

interface Props {
  label: string;
  /** A false entry is skipped, for tabs that need a permission. */
  tabs: (TabItem | false)[];
  /** The tab to show until the user chooses one. Default: the first. */
  initial?: string;
}

/** The selection is the URL's `tab` parameter. Choosing a tab adds a history entry, without the previous tab's filters. */
export function Tabs({ label, tabs, initial }: Props): ReactNode {
  const [search, setSearch] = useSearch();
  const shown = tabs.filter((tab) => tab !== false);
  const selected =
    shown.find(({ id, formerId = id }) => search.tab === id || search.tab === formerId) ??
    shown.find(({ id }) => id === initial) ??
    shown[0];
  const choose = (tab: string) =>
    setSearch({ tab }, { clear: tab !== selected?.id, push: tab !== selected?.id });
  return (
    <AriaTabs className="stack" selectedKey={selected?.id} onSelectionChange={(key) => choose(String(key))}>
      <TabList className={styles.list} aria-label={label}>
        {shown.map(({ id, label, badge }) => (
          <Tab key={id} id={id} className={styles.tab}>
            {label}
            {badge ? <span>{badge}</span> : null}
          </Tab>
        ))}
      </TabList>
      {selected && (
        <TabPanel key={selected.id} id={selected.id} className="stack">
          <Suspense fallback={<Loading />}>{selected.content}</Suspense>
        </TabPanel>
      )}
    </AriaTabs>
  );
}
