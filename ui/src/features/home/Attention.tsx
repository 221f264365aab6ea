import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { Message } from "@/components/Message";
import { Section } from "@/components/Page";
import { Notice, Status } from "@/components/Status";
import { type Column, Table } from "@/components/Table";
import { None } from "@/components/Time";
import { RemedyButton } from "@/features/remedies/Remedy";
import { ACTIVE_STATUSES } from "@/features/runs/activity";
import { costText, DANGEROUS_RISKS, RISKS } from "@/features/runs/labels";
import { RUN_COLUMNS } from "@/features/runs/RunsTable";
import { InstanceAttention } from "@/features/services/InstanceAttention";
import { HealthStatus } from "@/features/workspaces/HealthStatus";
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
  header: "Monthly cost change",
  secondary: true,
  cell: ({ cost_change: change }) => (change ? costText(change) : <None />),
};

export const PLAN_COLUMNS = { risk, cost };

const name: Column<Workspace> = {
  header: "Workspace",
  cell: ({ id, name }) => <WorkspaceLink id={id} name={name} />,
};

const environment: Column<Workspace> = {
  header: "Environment",
  secondary: true,
  cell: (row) => row.environment,
};

/** One section for each kind of thing that is waiting or wrong. Approvals are first, because others wait for them. */
export function Attention({ overview }: { overview: Overview }): ReactNode {
  const { path } = useUnit();
  return (
    <>
      <Group
        title="Awaiting approval"
        sample={overview.awaiting_approval}
        more={["All runs awaiting approval", path("runs", { status: "awaiting_approval" })]}
        columns={[run, workspace, risk, changes, cost, started]}
      />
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
      <InstanceAttention instances={overview.instances} />
      <Group
        title="Workspaces that need attention"
        sample={overview.attention}
        more={["All that need attention", path("workspaces", { health: "attention" })]}
        columns={[name, environment, { header: "Problem", cell: (row) => <Problems workspace={row} /> }]}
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

function Problems({ workspace }: { workspace: Workspace }): ReactNode {
  const { path } = useUnit();
  const { health } = workspace;
  return (
    <div className="stack tight">
      {health.reasons.map((reason) => (
        <div key={reason.code}>
          <div className="row">
            <HealthStatus health={{ ...health, reasons: [reason] }} />
            {reason.run_id && reason.code !== "drifted" && (
              <Link href={path(`runs/${reason.run_id}`)}>View the run</Link>
            )}
            <RemedyButton problem={reason} workspace={workspace} />
          </div>
          <div className={`muted small ${styles.reason}`}>
            <Message text={firstSentence(reason.summary)} />
          </div>
        </div>
      ))}
    </div>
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
