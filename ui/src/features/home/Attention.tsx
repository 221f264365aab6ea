import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { Notice, Status } from "@/components/Status";
import { type Column, Table } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { ACTIVE_STATUSES } from "@/features/runs/activity";
import { costText, DANGEROUS_RISKS, RISKS } from "@/features/runs/labels";
import { RUN_COLUMNS } from "@/features/runs/RunsTable";
import { RunStatus } from "@/features/runs/RunStatus";
import { DriftStatus } from "@/features/workspaces/DriftStatus";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { firstSentence, number } from "@/text/format";
import styles from "./Home.module.css";

type Overview = Schema<"Overview">;
type Run = Schema<"Run">;
type Workspace = Schema<"Workspace">;

const { run, workspace, status, changes, started } = RUN_COLUMNS;

const risk: Column<Run> = {
  header: "Risk",
  // A plan without a risk class could not be read, and may destroy data.
  cell: ({ risk }) =>
    risk && !DANGEROUS_RISKS.includes(risk) ? (
      <Status>{RISKS[risk]}</Status>
    ) : (
      <Status tone="danger" icon="warning">
        {risk ? RISKS[risk] : "Unknown"}
      </Status>
    ),
};

const cost: Column<Run> = {
  header: "Monthly cost",
  secondary: true,
  cell: ({ cost_change: change }) => (change ? costText(change) : <None />),
};

const failure: Column<Run> = {
  header: "Failure",
  cell: (run) => (
    <>
      <RunStatus run={run} />
      <div className={`muted small ${styles.reason}`}>{firstSentence(run.error)}</div>
    </>
  ),
};

const name: Column<Workspace> = {
  header: "Workspace",
  cell: ({ id, name }) => <WorkspaceLink id={id} name={name} />,
};

const environment: Column<Workspace> = {
  header: "Environment",
  secondary: true,
  cell: (row) => row.environment,
};

export function needsAttention(overview: Overview): boolean {
  const { awaiting_approval, failed, blocked, drifted, halted_rollouts } = overview;
  return awaiting_approval.total + failed.total + blocked.total + drifted.total + halted_rollouts.length > 0;
}

/** One section for each kind of thing that is waiting or wrong, most urgent first. */
export function Attention({ overview }: { overview: Overview }): ReactNode {
  const { path } = useUnit();
  return (
    <>
      {overview.halted_rollouts.length > 0 && (
        <div className="stack tight">
          {overview.halted_rollouts.map(({ service, reason }) => (
            <Notice
              key={service}
              tone="danger"
              title={`The rollout of ${service} has halted`}
              actions={<Link href={path("services", { tab: "fleet" })}>View the fleet</Link>}
            >
              {reason ?? "An upgrade failed. The remaining instances keep their version."}
            </Notice>
          ))}
        </div>
      )}
      <Group
        title="Blocked workspaces"
        sample={overview.blocked}
        more={["All blocked workspaces", path("workspaces", { blocked: "true" })]}
        columns={[
          name,
          environment,
          {
            header: "Reason",
            cell: ({ blocked }) => (
              <>
                <div className="row">
                  <Status tone="danger" icon="blocked">
                    Blocked
                  </Status>
                  {blocked?.run_id && <Link href={path(`runs/${blocked.run_id}`)}>View the run</Link>}
                </div>
                <div className={`muted small ${styles.reason}`}>{firstSentence(blocked?.reason)}</div>
              </>
            ),
          },
          { header: "Since", secondary: true, cell: ({ blocked }) => <Time at={blocked?.at} /> },
        ]}
      />
      <Group
        title="Awaiting approval"
        sample={overview.awaiting_approval}
        more={["All runs awaiting approval", path("runs", { status: "awaiting_approval" })]}
        columns={[run, workspace, risk, changes, cost, started]}
      />
      <Group
        title="Latest run failed"
        sample={overview.failed}
        more={["All failed runs", path("runs", { status: "failed" })]}
        columns={[run, workspace, failure, started]}
      />
      <Group
        title="Drifted workspaces"
        sample={overview.drifted}
        more={["All drifted workspaces", path("workspaces", { drift: "drifted" })]}
        columns={[
          name,
          environment,
          {
            header: "Drift",
            cell: (row) => (
              <div className="row">
                <DriftStatus workspace={row} />
                <Link href={path(`workspaces/${row.id}`, { tab: "drift" })}>View the differences</Link>
              </div>
            ),
          },
          { header: "Checked", secondary: true, cell: (row) => <Time at={row.drift_checked_at} /> },
        ]}
      />
      <Group
        title="In progress"
        sample={overview.active}
        more={["All active runs", path("runs", { status: ACTIVE_STATUSES.join(",") })]}
        columns={[run, workspace, status, started]}
      />
    </>
  );
}

interface GroupProps<Row> {
  title: string;
  sample: { total: number; items: Row[] };
  more: [label: string, href: string];
  columns: Column<Row>[];
}

function Group<Row extends { id: string }>({ title, sample, more, columns }: GroupProps<Row>): ReactNode {
  const { total, items } = sample;
  if (total === 0) return null;
  return (
    <Section title={`${title} (${number(total)})`} actions={<Link href={more[1]}>{more[0]}</Link>}>
      <div className={styles.aligned}>
        <Table label={title} rows={items} rowKey={({ id }) => id} columns={columns} />
      </div>
      {total > items.length && (
        <p className="muted">
          Showing the newest {items.length} of {number(total)}.
        </p>
      )}
    </Section>
  );
}
