import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Button } from "@/components/Button";
import { ActionButton } from "@/components/Dialog";
import { SelectFilter } from "@/components/Filters";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { type Column, Table } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { number, sentence, words } from "@/text/format";
import { COUNTED_KINDS, DriftResult } from "./DriftResult";
import { type DriftFilter, useDriftSummary } from "./summary";

type Row = Schema<"WorkspaceDrift">;

type Filter = [id: string, label: string, query: DriftFilter];

const FILTERS: Filter[] = [
  ["drifted", "Drifted", { drift_status: "drifted" }],
  ["clean", "No drift", { drift_status: "clean" }],
  ["unknown", "Not checked", { drift_status: "unknown" }],
  ["stale", "Stale", { stale: true }],
  ...COUNTED_KINDS.map((kind): Filter => [kind, `With ${kind} resources`, { drift_type: kind }]),
];

const urgency = (row: Row) => (row.drift_status === "drifted" ? 0 : row.stale_reason ? 1 : 2);

export function DriftTable(): ReactNode {
  const [search] = useSearch();
  const query = useDriftSummary(FILTERS.find(([id]) => id === search.status)?.[2]);
  const columns = useColumns();
  return (
    <Section
      title="Workspaces"
      actions={
        <SelectFilter name="status" label="Result" options={FILTERS.map(([id, label]) => [id, label])} />
      }
    >
      <Await query={query}>
        {({ pages }) => {
          const rows = pages
            .flatMap((page) => page.by_workspace)
            .sort((a, b) => urgency(a) - urgency(b) || a.workspace_name.localeCompare(b.workspace_name));
          return (
            <>
              <Table
                label="Drift by workspace"
                rows={rows}
                columns={columns}
                rowKey={(row) => row.workspace_id}
                empty={<Empty title="No matching workspaces" />}
              />
              {query.hasNextPage && (
                <div className="row">
                  <Button isPending={query.isFetchingNextPage} onPress={() => query.fetchNextPage()}>
                    Load more
                  </Button>
                  <span className="muted">Showing the newest {number(rows.length)}.</span>
                </div>
              )}
            </>
          );
        }}
      </Await>
    </Section>
  );
}

function useColumns(): (Column<Row> | false)[] {
  const api = useApi();
  const unit = useUnit();
  return [
    {
      header: "Workspace",
      cell: (row) => (
        <Link href={unit.path(`workspaces/${row.workspace_id}`, { tab: "drift" })}>{row.workspace_name}</Link>
      ),
    },
    { header: "Environment", cell: (row) => row.environment, secondary: true },
    {
      header: "Result",
      cell: (row) => (
        <>
          <DriftResult drift={row} />
          {row.stale_reason && <p className="muted small prose">{sentence(row.stale_reason)}</p>}
        </>
      ),
    },
    ...[...COUNTED_KINDS, "untracked" as const].map((kind): Column<Row> => ({
      header: words(kind),
      align: "end",
      secondary: true,
      // Without a check, a zero would look clean.
      cell: ({ counts, drift_status: status }) =>
        status === "unknown" && kind !== "untracked" ? (
          <None />
        ) : (
          <span className={counts[kind] ? undefined : "muted"}>{number(counts[kind])}</span>
        ),
    })),
    {
      header: "Checked",
      align: "end",
      secondary: true,
      cell: ({ run_id: runId, checked_at: at }) =>
        runId && at ? (
          <Link href={unit.path(`runs/${runId}`)}>
            <Time at={at} />
          </Link>
        ) : (
          <Time at={at} />
        ),
    },
    unit.can("plan_runs") && {
      header: "",
      cell: (row) => (
        <ActionButton
          label="Check"
          variant="quiet"
          aria-label={`Check ${row.workspace_name}`}
          isDisabled={row.is_checking}
          onAction={() => api.post("/api/v1/drift/{id}/scan", { path: { id: row.workspace_id } })}
        />
      ),
    },
  ];
}
