import type { ReactNode } from "react";
import styles from "./Table.module.css";

/** A row's name, with a second line below it. */
export function NameCell({ children, note }: { children: ReactNode; note?: ReactNode }): ReactNode {
  return (
    <div className={styles.name}>
      {children}
      {note && <div className="muted small">{note}</div>}
    </div>
  );
}
