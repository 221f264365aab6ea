import { type ReactNode, useState } from "react";
import { useLoad } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Bar } from "@/components/Bars";
import { Button } from "@/components/Button";
import { SelectFilter } from "@/components/Filters";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { type Column, Table } from "@/components/Table";
import { None } from "@/components/Time";
import { number } from "@/text/format";
import styles from "./Inventory.module.css";
import { CLASSES, classParts } from "./labels";

type Summary = Schema<"InventorySummary">;
type Row = Summary & { value: string };

const DIMENSIONS = [
  { id: "", label: "Type", filter: "asset_type", facet: "asset_types" },
  { id: "account", label: "Account", filter: "account_id", facet: "accounts" },
  { id: "region", label: "Region", filter: "region", facet: "regions" },
] as const;
type Dimension = (typeof DIMENSIONS)[number];

/** The API has no grouped counts, so each bar is a request. */
const BARS_PER_PAGE = 10;

export function Breakdown({ summary }: { summary: Summary }): ReactNode {
  const [search] = useSearch();
  const dimension = DIMENSIONS.find(({ id }) => id === search.by) ?? DIMENSIONS[0];
  return (
    <Section
      title={`Coverage by ${dimension.label.toLowerCase()}`}
      actions={
        <SelectFilter
          name="by"
          label="Group by"
          options={DIMENSIONS.map(({ id, label }) => [id, `By ${label.toLowerCase()}`])}
        />
      }
    >
      <Bars key={dimension.id} summary={summary} dimension={dimension} />
    </Section>
  );
}

function Bars({ summary, dimension }: { summary: Summary; dimension: Dimension }): ReactNode {
  const [start, setStart] = useState(0);
  const all = summary.facets[dimension.facet];
  const values = all.slice(start, start + BARS_PER_PAGE);
  const query = useLoad(
    ["inventory breakdown", dimension.filter, values, summary.classified_at, summary.counts],
    (api, signal) =>
      Promise.all(
        values.map(async (value) => ({
          ...(await api.get("/api/v1/inventory/summary", { query: { [dimension.filter]: value }, signal })),
          value,
        })),
      ),
    { immutable: true },
  );
  return (
    <>
      <Await query={query}>{(rows) => <BarTable rows={rows} dimension={dimension} />}</Await>
      {(start > 0 || all.length > BARS_PER_PAGE) && (
        <div className="row">
          <Button isDisabled={start === 0} onPress={() => setStart(start - BARS_PER_PAGE)}>
            Previous
          </Button>
          <Button
            isDisabled={start + BARS_PER_PAGE >= all.length}
            onPress={() => setStart(start + BARS_PER_PAGE)}
          >
            Next
          </Button>
          <span className="muted">
            {start + 1}–{start + values.length} of {number(all.length)}, by name
          </span>
        </div>
      )}
    </>
  );
}

function BarTable({ rows, dimension: { label, filter } }: { rows: Row[]; dimension: Dimension }): ReactNode {
  const unit = useUnit();
  const largest = Math.max(1, ...rows.map((row) => row.total));
  const assets = (row: Row, status?: string) =>
    unit.path("inventory", { tab: "assets", iac_status: status, [filter]: row.value });
  const classes = (Object.keys(CLASSES) as Schema<"IacStatus">[]).filter((status) =>
    rows.some((row) => row.counts[status] > 0),
  );
  return (
    <Table
      label={`Coverage by ${label.toLowerCase()}`}
      rows={rows}
      rowKey={(row) => row.value}
      empty={<Empty title="No assets" />}
      columns={[
        { header: label, cell: (row) => <Link href={assets(row)}>{row.value}</Link> },
        {
          header: "Assets",
          cell: (row) => (
            <div className={styles.bar}>
              <span>{number(row.total)}</span>
              <Bar
                parts={classParts(unit, row.counts, { [filter]: row.value })}
                scale={row.total / largest}
              />
            </div>
          ),
        },
        ...classes.map((status): Column<Row> => ({
          header: CLASSES[status].label,
          align: "end",
          secondary: true,
          cell: (row) =>
            row.counts[status] > 0 ? (
              <Link href={assets(row, status)}>{number(row.counts[status])}</Link>
            ) : (
              <span className="muted">0</span>
            ),
        })),
        {
          header: "Codification",
          align: "end",
          cell: ({ codification_pct: share }) => (typeof share === "number" ? `${share}%` : <None />),
        },
      ]}
    />
  );
}
