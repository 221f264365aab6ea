import type { ReactNode } from "react";
import { useLoad } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Bar } from "@/components/Bars";
import { SelectFilter } from "@/components/Filters";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { type Column, LongTable } from "@/components/Table";
import { None } from "@/components/Time";
import { number } from "@/text/format";
import styles from "./Inventory.module.css";
import { CLASSES, classParts } from "./labels";

type Row = Schema<"InventoryGroup">;

const DIMENSIONS = [
  { id: "", label: "Type", filter: "asset_type" },
  { id: "account", label: "Account", filter: "account_id" },
  { id: "region", label: "Region", filter: "region" },
] as const;
type Dimension = (typeof DIMENSIONS)[number];

export function Breakdown({ summary }: { summary: Schema<"InventorySummary"> }): ReactNode {
  const [search] = useSearch();
  const dimension = DIMENSIONS.find(({ id }) => id === search.by) ?? DIMENSIONS[0];
  // Reloads whenever the summary changes.
  const query = useLoad(
    ["inventory breakdown", dimension.filter, summary.classified_at, summary.counts],
    (api, signal) => api.get("/api/v1/inventory/breakdown", { query: { by: dimension.filter }, signal }),
  );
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
      <Await query={query}>{({ items }) => <BarTable rows={items} dimension={dimension} />}</Await>
    </Section>
  );
}

function BarTable({ rows, dimension: { label, filter } }: { rows: Row[]; dimension: Dimension }): ReactNode {
  const unit = useUnit();
  const largest = Math.max(1, ...rows.map((row) => row.total));
  // Assets without a value cannot be filtered for.
  const link = ({ value }: Row, text: ReactNode, status?: string) =>
    value ? (
      <Link href={unit.path("inventory", { tab: "assets", iac_status: status, [filter]: value })}>
        {text}
      </Link>
    ) : (
      text
    );
  const classes = (Object.keys(CLASSES) as Schema<"IacStatus">[]).filter((status) =>
    rows.some((row) => row.counts[status] > 0),
  );
  return (
    <LongTable
      label={`Coverage by ${label.toLowerCase()}`}
      rows={rows}
      rowKey={(row) => row.value ?? ""}
      empty={<Empty title="No assets" />}
      columns={[
        { header: label, cell: (row) => link(row, row.value || `No ${label.toLowerCase()}`) },
        {
          header: "Assets",
          cell: (row) => (
            <div className={styles.bar}>
              <span>{number(row.total)}</span>
              {row.value && (
                <Bar
                  parts={classParts(unit, row.counts, { [filter]: row.value })}
                  scale={row.total / largest}
                />
              )}
            </div>
          ),
        },
        ...classes.map((status): Column<Row> => ({
          header: CLASSES[status].label,
          align: "end",
          secondary: true,
          cell: (row) =>
            row.counts[status] > 0 ? (
              link(row, number(row.counts[status]), status)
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
