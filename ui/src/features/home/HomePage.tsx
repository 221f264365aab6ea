import type { ReactNode } from "react";
import { POLL_LIST_MS, pollAllWorkspaces, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { PlumbBob } from "@/components/Icon";
import { Link } from "@/components/Link";
import { Page, Section } from "@/components/Page";
import { Table } from "@/components/Table";
import { POLL_BUSY_MS } from "@/features/runs/activity";
import { RUN_COLUMNS } from "@/features/runs/RunsTable";
import { StartRunButton } from "@/features/runs/StartRunButton";
import { count } from "@/text/format";
import { Attention } from "./Attention";
import { Checklist, RemainingSteps } from "./Checklist";
import styles from "./Home.module.css";

const RECENT_MAX = 5;

export default function HomePage(): ReactNode {
  const { name } = useUnit();
  const query = useRead(
    "/api/v1/overview",
    {},
    {
      poll: (overview) =>
        pollAllWorkspaces(overview?.active.total ? POLL_BUSY_MS : POLL_LIST_MS, overview?.workspaces),
    },
  );
  const { data } = query;
  return (
    <Page
      title="Home"
      description={data?.workspaces ? `${name} · ${count(data.workspaces, "workspace")}` : name}
      actions={data?.applied && <StartRunButton />}
    >
      <Await query={query}>
        {(overview) => (
          <div className="stack loose">
            {overview.applied && <AllClear overview={overview} />}
            <Attention overview={overview} />
            {!overview.applied && <Checklist overview={overview} />}
            {overview.applied && <RemainingSteps overview={overview} />}
            {overview.applied && <RecentlyApplied />}
          </div>
        )}
      </Await>
    </Page>
  );
}

function AllClear({ overview }: { overview: Schema<"Overview"> }): ReactNode {
  const { statuses, awaiting_approval: awaiting, halted_rollouts, instances, ending_exceptions } = overview;
  const isInSync = statuses.length === 1 && statuses[0]?.code === "in_sync";
  if (!isInSync || awaiting.total + [...halted_rollouts, ...instances, ...ending_exceptions].length > 0)
    return null;
  return (
    <div className={styles.allClear}>
      <PlumbBob size={32} />
      <div className="stack tight">
        <h2>Nothing needs attention</h2>
        <p className="muted">No run awaits approval, and every workspace is in sync.</p>
      </div>
    </div>
  );
}

function RecentlyApplied(): ReactNode {
  const { path } = useUnit();
  const status: Schema<"RunStatus"> = "applied";
  const runs = useRead("/api/v1/runs", { query: { status, limit: RECENT_MAX } }, { poll: POLL_LIST_MS });
  const { run, workspace, changes, started } = RUN_COLUMNS;
  return (
    <Section title="Recently applied" actions={<Link href={path("runs", { status })}>All applied runs</Link>}>
      <Await query={runs}>
        {({ items }) => (
          <div className={styles.aligned}>
            <Table
              label="Recently applied"
              rows={items}
              rowKey={({ id }) => id}
              columns={[run, workspace, { ...changes, secondary: false }, started]}
            />
          </div>
        )}
      </Await>
    </Section>
  );
}
