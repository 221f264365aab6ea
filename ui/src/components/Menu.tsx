import { type ReactNode, useState } from "react";
import { Menu as AriaMenu, MenuItem, MenuTrigger, Popover } from "react-aria-components";
import { Button } from "./Button";
import styles from "./Dialog.module.css";

/** An entry goes to a page, opens a dialog, or calls a function. */
export interface MenuEntry {
  label: string;
  note?: string;
  href?: string;
  dialog?(close: () => void): ReactNode;
  onAction?(): void;
}

interface Props {
  /** The accessible name of the default button, such as "Actions for web-prod". */
  label: string;
  /** A false entry is skipped, and a menu without entries is not shown. */
  entries: (MenuEntry | false)[];
  button?: ReactNode;
}

export function Menu({ label, entries, button }: Props): ReactNode {
  // The entry as it was chosen: the action may remove it from the menu while its dialog shows the result.
  const [chosen, setChosen] = useState<MenuEntry>();
  const shown = entries.filter((entry) => entry !== false);
  const open = chosen && (shown.find((entry) => entry.label === chosen.label) ?? chosen);
  return (
    <>
      {shown.length > 0 && (
        <MenuTrigger>
          {button ?? <Button icon="more" aria-label={label} />}
          <Popover className={styles.popover} placement="bottom end" offset={4}>
            <AriaMenu className={styles.menu} aria-label={label}>
              {shown.map((entry) => (
                <MenuItem
                  key={entry.href ?? entry.label}
                  className={styles.item}
                  textValue={entry.label}
                  {...(entry.href
                    ? { href: entry.href }
                    : { onAction: entry.onAction ?? (() => setChosen(entry)) })}
                >
                  {entry.label}
                  {entry.note && <span className="muted small nowrap">{entry.note}</span>}
                </MenuItem>
              ))}
            </AriaMenu>
          </Popover>
        </MenuTrigger>
      )}
      {open?.dialog?.(() => setChosen(undefined))}
    </>
  );
}
