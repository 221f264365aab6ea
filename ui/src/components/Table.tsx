import { type ReactNode, useEffect, useRef, useState } from "react";
import type { Pages } from "@/api/queries";
import { number } from "@/text/format";
import { Await } from "./Await";
import { Button } from "./Button";
import { Icon } from "./Icon";
import { type ManagedScope, ManagedTag } from "./Managed";
import styles from "./Table.module.css";

const ROWS_PER_PAGE = 50;

export interface Column<Row> {
  /** Empty for the column of a row's actions. */
  header: string;
  cell(row: Row): ReactNode;
  align?: "end";
  /** Hidden on narrow screens. */
  secondary?: boolean;
  /** Takes the rest of its line in a stacked table. */
  wide?: boolean;
  /** Makes the header a button that sorts by this column. */
  sort?: { order?: "ascending" | "descending"; onSort(): void };
}

interface TableProps<Row> {
  label: string;
  /** A false entry is skipped, for columns that need a permission. */
  columns: (Column<Row> | false)[];
  rowKey(row: Row, index: number): string | number;
  /** Shown instead of a table without rows. */
  empty?: ReactNode;
  /** On narrow screens, the first column gets a line of its own. For cells that need no header. */
  stacked?: boolean;
  /** Marks the rows that a setup file manages. `rowKey` must return the ID. */
  managed?: ManagedScope;
}

export function Table<Row>({
  label,
  columns,
  rowKey,
  empty,
  stacked,
  managed,
  rows,
}: TableProps<Row> & { rows: Row[] }): ReactNode {
  if (rows.length === 0 && empty) return empty;
  const shown = columns.filter((column) => column !== false);
  const attributes = ({ header, align, secondary, wide }: Column<Row>) => ({
    "data-align": header ? align : "end",
    "data-secondary": secondary || undefined,
    "data-wide": wide || undefined,
  });
  return (
    <Scroller>
      <table className={styles.table} aria-label={label} data-stacked={stacked || undefined}>
        <thead>
          <tr>
            {shown.map((column) => (
              <th key={column.header} scope="col" aria-sort={column.sort?.order} {...attributes(column)}>
                {column.sort ? (
                  <button className={styles.sort} onClick={column.sort.onSort}>
                    {column.header} <Icon name="down" />
                  </button>
                ) : (
                  column.header || <span className="visually-hidden">Actions</span>
                )}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <tr key={rowKey(row, index)}>
              {shown.map((column) => (
                <td key={column.header} {...attributes(column)}>
                  {column.cell(row)}
                  {managed && column === shown[0] && (
                    <div>
                      <ManagedTag id={String(rowKey(row, index))} scope={managed} />
                    </div>
                  )}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </Scroller>
  );
}

/** A table of rows that are all loaded, but too many to show at once. */
export function LongTable<Row>({ rows, ...table }: TableProps<Row> & { rows: Row[] }): ReactNode {
  const [limit, setLimit] = useState(ROWS_PER_PAGE);
  return (
    <>
      <Table {...table} rows={rows.slice(0, limit)} />
      {rows.length > limit && (
        <div className="row">
          <Button onPress={() => setLimit(limit * 2)}>Show more</Button>
          <span className="muted">
            Showing {number(limit)} of {number(rows.length)}.
          </span>
        </div>
      )}
    </>
  );
}

/** A table of a list that is loaded page by page. */
export function PagedTable<Row>({ query, ...table }: TableProps<Row> & { query: Pages<Row> }): ReactNode {
  return (
    <Await query={query}>
      {(rows) => (
        <>
          <Table {...table} rows={rows} />
          <LoadMore query={query} />
        </>
      )}
    </Await>
  );
}

export function LoadMore<Row>({ query }: { query: Pages<Row> }): ReactNode {
  if (!query.hasNextPage) return null;
  return (
    <div className="row">
      <Button isPending={query.isFetchingNextPage} onPress={() => query.fetchNextPage()}>
        Load more
      </Button>
      <span className="muted">Showing the first {number(query.data?.length ?? 0)}.</span>
    </div>
  );
}

/** Scrolls sideways, and is a tab stop only while it does. */
function Scroller({ children }: { children: ReactNode }): ReactNode {
  const ref = useRef<HTMLDivElement>(null);
  const [overflows, setOverflows] = useState(false);
  useEffect(() => {
    const element = ref.current;
    if (!element) return;
    const observer = new ResizeObserver(() => setOverflows(element.scrollWidth > element.clientWidth));
    observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return (
    <div ref={ref} className={styles.scroller} tabIndex={overflows ? 0 : undefined}>
      {children}
    </div>
  );
}
