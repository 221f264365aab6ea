import type { ReactNode } from "react";
import { useLoad } from "@/api/queries";
import { Await } from "@/components/Await";
import { Link } from "@/components/Link";
import styles from "./Manual.module.css";
import { INDEX, loadPage, PAGES } from "./pages";
import { search, type Section, sectionsOf } from "./search";

const RESULTS_MAX = 30;

async function loadSections(): Promise<Section[]> {
  const pages = [...PAGES.keys()].filter((page) => page !== INDEX);
  const sections = pages.map(async (page) => sectionsOf(`/manual/${page}`, await loadPage(page)));
  return (await Promise.all(sections)).flat();
}

/** The first search downloads the pages. */
export function SearchResults({ text }: { text: string }): ReactNode {
  const query = useLoad(["manual-search"], loadSections, { immutable: true });
  const results = search(query.data ?? [], text);
  return (
    <section className={`stack ${styles.manual} ${styles.results}`} aria-label="Search results">
      <p className="muted" role="status">
        {query.data && summary(results.length)}
      </p>
      <Await query={query}>
        {() => (
          <ol>
            {results.slice(0, RESULTS_MAX).map((result, index) => (
              <li key={index}>
                <Link href={result.href}>{result.title}</Link>
                <p>{result.text}</p>
              </li>
            ))}
          </ol>
        )}
      </Await>
    </section>
  );
}

function summary(count: number): string {
  if (count === 0) return "No results. Try fewer or shorter words.";
  if (count > RESULTS_MAX) return `The first ${RESULTS_MAX} of ${count} results`;
  return count === 1 ? "1 result" : `${count} results`;
}
