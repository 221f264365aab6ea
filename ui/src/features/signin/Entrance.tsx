import type { ReactNode } from "react";
import { PlumbBob } from "@/components/Icon";
import { useDocumentTitle } from "@/components/Page";
import styles from "./Entrance.module.css";

/** The layout of the pages that come before a session. */
export function Entrance({ title, children }: { title: string; children: ReactNode }): ReactNode {
  useDocumentTitle(title);
  return (
    <main className={styles.entrance}>
      <PlumbBob size={32} />
      <p>Plumbline</p>
      <div className="stack">
        <h1>{title}</h1>
        {children}
      </div>
    </main>
  );
}
