import type { ReactNode } from "react";
import { POLL_LIST_MS, pollAllWorkspaces, useLoad } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit, useUser } from "@/app/user";
import { Await } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { Link } from "@/components/Link";
import { NameCell } from "@/components/NameCell";
import { Section } from "@/components/Page";
import { Notice, Status } from "@/components/Status";
import { type Column, Table } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { StatusAction } from "@/features/remedies/Remedy";
import { ACTIVE_STATUSES } from "@/features/runs/activity";
import { costText, DANGEROUS_RISKS, RISKS } from "@/features/runs/labels";
import { RUN_COLUMNS } from "@/features/runs/RunsTable";
import { InstanceAttention } from "@/features/services/InstanceAttention";
import { NEEDS_ATTENTION, STATUSES } from "@/features/workspaces/statuses";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { WorkspaceStatus } from "@/features/workspaces/WorkspaceStatus";
import { number } from "@/text/format";
import { queryString } from "@/text/urls";
import styles from "./Home.module.css";

type Overview = Schema<"Overview">;
type Run = Schema<"Run">;

const ATTENTION_MAX = 10;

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

/** One section for each kind of thing that is waiting or wrong. Approvals are first, because others wait for them. */
export function Attention({ overview }: { overview: Overview }): ReactNode {
  const { name, path, slug } = useUnit();
  const { units } = useUser();
  const review: Column<Run> = {
    header: "",
    cell: ({ id }) => (
      <LinkButton small href={path(`runs/${id}`)}>
        Review
      </LinkButton>
    ),
  };
  return (
    <>
      <Group
        title="Awaiting approval"
        description={
          units.length > 1 && `In ${name}. The Approvals page also counts your other business units.`
        }
        sample={overview.awaiting_approval}
        more={["All runs awaiting approval", `/approvals${queryString({ unit: slug, show: "all" })}`]}
        columns={[run, workspace, risk, changes, cost, review]}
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
      <EndingExceptions exceptions={overview.ending_exceptions} />
      {overview.workspaces > 0 && <Workspaces overview={overview} />}
      <Group
        title="In progress"
        sample={overview.active}
        more={["All active runs", path("runs", { status: ACTIVE_STATUSES.join(",") })]}
        columns={[run, workspace, status, started]}
      />
    </>
  );
}

function EndingExceptions({ exceptions }: { exceptions: Schema<"Exception">[] }): ReactNode {
  const { path } = useUnit();
  if (exceptions.length === 0) return null;
  return (
    <Notice
      tone="warning"
      title="Exceptions that end soon"
      actions={
        <LinkButton small href={path("rules", { tab: "exceptions" })}>
          Open exceptions
        </LinkButton>
      }
    >
      {exceptions.map(({ id, subject, workspace_name: name, expires_at }) => (
        <p key={id}>
          {name ?? "Everywhere"}: {subject} ends <Time at={expires_at} />.
        </p>
      ))}
    </Notice>
  );
}

/** How many workspaces have each status, and those that need attention. */
function Workspaces({ overview: { statuses, workspaces } }: { overview: Overview }): ReactNode {
  const { path } = useUnit();
  const total = statuses.reduce(
    (sum, { code, count }) => sum + (NEEDS_ATTENTION.includes(code) ? count : 0),
    0,
  );
  const filter = { status: NEEDS_ATTENTION.join(","), order: "status" } as const;
  const query = useLoad(
    // New counts load the rows again, so that they agree.
    ["attention", statuses.filter(({ code }) => NEEDS_ATTENTION.includes(code))],
    (api, signal) => api.get("/api/v1/workspaces", { query: { ...filter, limit: ATTENTION_MAX }, signal }),
    { enabled: total > 0, poll: pollAllWorkspaces(POLL_LIST_MS, workspaces) },
  );
  return (
    <Section
      title="Workspaces"
      actions={total > 0 && <Link href={path("workspaces", filter)}>All that need attention</Link>}
    >
      <ul className={styles.counts} aria-label="Workspaces by status">
        {statuses.map(({ code, count }) => {
          const { label, ...look } = STATUSES[code];
          return (
            <li key={code}>
              <Link href={path("workspaces", { status: code })}>
                <strong>{number(count)}</strong> <Status {...look}>{label}</Status>
              </Link>
            </li>
          );
        })}
      </ul>
      {total > 0 && (
        <Await query={query}>
          {({ items }) => (
            <div className={styles.aligned}>
              <Table
                label="Workspaces that need attention"
                stacked
                rows={items}
                rowKey={({ id }) => id}
                columns={[
                  {
                    header: "Needs attention",
                    cell: (row) => (
                      <NameCell note={row.environment}>
                        <WorkspaceLink {...row} />
                      </NameCell>
                    ),
                  },
                  { header: "Status", wide: true, cell: (row) => <WorkspaceStatus {...row} /> },
                  { header: "", cell: (row) => <StatusAction workspace={row} /> },
                ]}
              />
            </div>
          )}
        </Await>
      )}
      {total > ATTENTION_MAX && (
        <p className="muted">
          Showing {ATTENTION_MAX} of {number(total)}.
        </p>
      )}
    </Section>
  );
}

interface GroupProps<Row> {
  title: string;
  description?: ReactNode;
  sample: { total: number; items: Row[] };
  more: [label: string, href: string];
  columns: Column<Row>[];
}

function Group<Row extends { id: string }>({
  title,
  description,
  sample,
  more,
  columns,
}: GroupProps<Row>): ReactNode {
  const { total, items } = sample;
  if (total === 0) return null;
  return (
    <Section
      title={`${title} (${number(total)})`}
      description={description}
      actions={<Link href={more[1]}>{more[0]}</Link>}
    >
      <div className={styles.aligned}>
        <Table label={title} stacked rows={items} rowKey={({ id }) => id} columns={columns} />
      </div>
      {total > items.length && (
        <p className="muted">
          Showing the newest {items.length} of {number(total)}.
        </p>
      )}
    </Section>
  );
}
