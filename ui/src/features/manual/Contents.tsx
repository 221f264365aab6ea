import type { ReactNode } from "react";
import { useLoad } from "@/api/queries";
import { Link } from "@/components/Link";
import styles from "./Manual.module.css";
import type { Block } from "./markdown";
import { type Entry, pagesOf, sectionsOf } from "./outline";
import { INDEX, loadPage } from "./pages";

/** Where the lists are beside the page, as in Manual.module.css. Above the page, they start folded. */
const BESIDE = "(width >= 1100px)";

/** The sections of the current page, and the pages of the manual. */
export function Contents({ page, blocks }: { page: string; blocks: Block[] }): ReactNode {
  const index = useLoad(["manual", INDEX], () => loadPage(INDEX), { immutable: true }).data ?? [];
  const [current, sections, isBeside] = [`/manual/${page}`, sectionsOf(blocks), matchMedia(BESIDE).matches];
  // With the focus on the heading, the next Tab continues in its section.
  const section = ({ label, href }: Entry) => (
    <Link href={current + href} onClick={() => document.getElementById(href.slice(1))?.focus()}>
      {label}
    </Link>
  );
  return (
    <div className={styles.contents}>
      {sections.length > 0 && (
        <nav aria-label="On this page">
          <details open={isBeside}>
            <summary>On this page</summary>
            <ul>
              {sections.map((one, key) => (
                <li key={key}>
                  {section(one)}
                  {one.entries.length > 0 && (
                    <ul>
                      {one.entries.map((below, key) => (
                        <li key={key}>{section(below)}</li>
                      ))}
                    </ul>
                  )}
                </li>
              ))}
            </ul>
          </details>
        </nav>
      )}
      <nav aria-label="Manual pages">
        {pagesOf(index).map(({ label, entries }) => (
          <details key={label} open={isBeside && entries.some(({ href }) => href === current)}>
            <summary>{label}</summary>
            <ul>
              {entries.map(({ label, href }, key) => (
                <li key={key}>
                  <Link href={href} aria-current={href === current ? "page" : undefined}>
                    {label}
                  </Link>
                </li>
              ))}
            </ul>
          </details>
        ))}
      </nav>
    </div>
  );
}
