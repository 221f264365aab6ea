import type { ReactNode } from "react";
import { POLL_LIST_MS, usePages, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { unitPath, useUser } from "@/app/user";
import { Empty } from "@/components/Await";
import { SelectFilter } from "@/components/Filters";
import { Link } from "@/components/Link";
import { Page } from "@/components/Page";
import { Status, Tag } from "@/components/Status";
import { type Column, PagedTable } from "@/components/Table";
import { Time } from "@/components/Time";
import { COMMANDS, isUploaded, runTitle, UNCOMMITTED } from "@/features/runs/labels";
import { RUN_COLUMNS } from "@/features/runs/RunsTable";
import { count, number } from "@/text/format";
import { PLAN_COLUMNS } from "./Attention";
import styles from "./Home.module.css";

type Item = Schema<"PendingApproval">;

function ofRun(column: Column<Schema<"Run">>): Column<Item> {
  return { ...column, cell: ({ run }) => column.cell(run) };
}

const COLUMNS: Column<Item>[] = [
  {
    header: "Run",
    cell: ({ run, business_unit_slug: slug, business_unit_name: unit }) => (
      <>
        <Link className={styles.reason} href={unitPath(slug, `runs/${run.id}`)}>
          {runTitle(run) ?? COMMANDS[run.command]}
        </Link>
        <div className="muted small prose">
          {unit} · {run.workspace_name} · {run.workspace_environment}
        </div>
        {isUploaded(run) && <Tag tone="warning">{UNCOMMITTED}</Tag>}
      </>
    ),
  },
  ofRun(PLAN_COLUMNS.risk),
  ofRun(RUN_COLUMNS.changes),
  ofRun(PLAN_COLUMNS.cost),
  { header: "Planned", secondary: true, cell: ({ run }) => <Time at={run.planned_at} /> },
];

const WAITS_FOR: Column<Item> = {
  header: "Waits for",
  cell: ({ is_for_me: isForMe }) =>
    isForMe ? (
      <Status tone="info" icon="clock">
        You
      </Status>
    ) : (
      <span className="muted">Others</span>
    ),
};

/** The runs that await approval in every business unit of the user. */
export default function ApprovalsPage(): ReactNode {
  const { me, units } = useUser();
  const [{ show, unit }] = useSearch();
  const showsAll = show === "all";
  const counts = useRead(
    "/api/v1/approvals",
    { query: { business_unit: unit, limit: 1 } },
    { poll: POLL_LIST_MS },
  ).data;
  const query = usePages("/api/v1/approvals", {
    query: { business_unit: unit, for_me: showsAll ? undefined : true },
  });
  return (
    <Page
      title="Approvals"
      description={
        counts &&
        `${count(counts.total, "run")} awaiting approval, ${number(counts.for_me)} for you${!unit && units.length > 1 ? ", in all business units" : ""}`
      }
    >
      <div className="row">
        <SelectFilter
          name="show"
          label="Show"
          any="Waiting for me"
          options={[["all", "Waiting for anyone"]]}
        />
        {units.length > 1 && (
          <SelectFilter
            name="unit"
            label="Business unit"
            any={me.is_superadmin ? "All business units" : "All my business units"}
            options={units.map(({ slug, name }) => [slug, name] as const)}
          />
        )}
      </div>
      <PagedTable
        label="Approvals"
        query={query}
        rowKey={({ run }) => run.id}
        columns={[...COLUMNS, showsAll && WAITS_FOR]}
        empty={
          <Empty title={showsAll ? "No run awaits approval" : "No run waits for you"}>
            {!showsAll && "A run waits for you if you may approve it and your approval is still needed."}
          </Empty>
        }
      />
    </Page>
  );
}
