import type { ReactNode } from "react";
import { Button, Menu, MenuItem, MenuTrigger, Popover } from "react-aria-components";
import { useSearch } from "@/app/location";
import menuStyles from "@/components/Dialog.module.css";
import formStyles from "@/components/Form.module.css";
import { Icon } from "@/components/Icon";
import styles from "./Runs.module.css";
import { STATUSES } from "./RunStatus";

/** Sets the URL's `status` parameter to a comma-separated list. */
export function StatusFilter(): ReactNode {
  const [search, setSearch] = useSearch();
  const chosen = search.status?.split(",") ?? [];
  const entries = Object.entries(STATUSES).map(([status, [label]]) => [status, label] as const);
  const labels = entries.filter(([status]) => chosen.includes(status)).map(([, label]) => label);
  const text = labels.length > 2 ? `${labels.length} statuses` : labels.join(", ") || "Any status";
  return (
    <MenuTrigger>
      <Button className={`${formStyles.control} ${styles.statuses}`} aria-label={`Status: ${text}`}>
        {text}
        <Icon name="down" />
      </Button>
      <Popover className={menuStyles.popover} placement="bottom start" offset={4}>
        <Menu
          className={menuStyles.menu}
          selectionMode="multiple"
          escapeKeyBehavior="none"
          selectedKeys={chosen}
          onSelectionChange={(keys) => setSearch({ status: keys === "all" ? "" : [...keys].join(",") })}
        >
          {entries.map(([status, label]) => (
            <MenuItem key={status} id={status} className={menuStyles.item} textValue={label}>
              {label}
              {chosen.includes(status) && <Icon name="check" />}
            </MenuItem>
          ))}
        </Menu>
      </Popover>
    </MenuTrigger>
  );
}
