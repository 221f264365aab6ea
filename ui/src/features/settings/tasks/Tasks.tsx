import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, POLL_LIST_MS, useAll, useApi, usePages, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Command } from "@/components/Code";
import { ActionButton, Dialog } from "@/components/Dialog";
import { ClearFilters, SelectFilter } from "@/components/Filters";
import type { IconName } from "@/components/Icon";
import { Link } from "@/components/Link";
import { Facts, Page } from "@/components/Page";
import { Status, type Tone } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { Value } from "@/components/Value";
import { UserName } from "@/features/users/UserName";
import { useWorkspaceName } from "@/features/workspaces/names";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import styles from "../Settings.module.css";
import { SUBJECTS, TASK_KINDS } from "./kinds";

type Task = Schema<"TaskView">;

const STATUSES: Record<Task["status"], { label: string; tone?: Tone; icon?: IconName }> = {
  queued: { label: "Queued", icon: "clock" },
  running: { label: "Running", tone: "info", icon: "running" },
  done: { label: "Done", tone: "good" },
  dead: { label: "Dead letter", tone: "danger" },
  cancelled: { label: "Cancelled", icon: "blocked" },
  superseded: { label: "Superseded", icon: "dash" },
};

const optionsOf = (labelled: Record<string, { label: string }>) =>
  Object.entries(labelled).map(([value, { label }]) => [value, label] as const);
const isActive = ({ status }: Task) => status === "queued" || status === "running";

export function Tasks(): ReactNode {
  const { path } = useUnit();
  const [search, setSearch] = useSearch();
  const { status, kind, subject_id } = search as Partial<Task>;
  const tasks = usePages(
    "/api/v1/tasks",
    { query: { status, kind, subject_id } },
    { poll: (loaded) => (loaded?.some((task) => task.status === "running") ? POLL_ACTIVE_MS : POLL_LIST_MS) },
  );
  const isFiltered = Boolean(status ?? kind ?? subject_id);
  return (
    <Page
      title="Tasks"
      description="The background work of this business unit. A task that fails permanently becomes a dead letter, which keeps its error."
    >
      <div className="row">
        <SelectFilter name="status" label="Status" options={optionsOf(STATUSES)} />
        <SelectFilter
          name="kind"
          label="Kind"
          options={optionsOf(TASK_KINDS).sort(([, a], [, b]) => a.localeCompare(b))}
        />
        {subject_id && <span className="muted">Only the tasks of one subject</span>}
        {isFiltered && <ClearFilters />}
      </div>
      <PagedTable
        label="Tasks"
        query={tasks}
        rowKey={({ id }) => id}
        empty={
          isFiltered ? (
            <Empty title="No task matches these filters" />
          ) : (
            <Empty title="No tasks">Runs, notifications and connection tests appear here.</Empty>
          )
        }
        columns={[
          {
            header: "Task",
            cell: (task) => (
              <>
                <Link href={path("settings/tasks", { ...search, task: task.id })}>{labelOf(task)}</Link>
                {task.last_error && task.status !== "done" && (
                  <div className={`muted small ${styles.excerpt}`}>{task.last_error}</div>
                )}
              </>
            ),
          },
          { header: "Status", cell: (task) => <TaskStatus task={task} /> },
          { header: "Subject", secondary: true, cell: (task) => subjectOf(task, path) ?? <None /> },
          { header: "Attempts", secondary: true, cell: attemptsOf },
          { header: "Created", secondary: true, cell: (task) => <Time at={task.created_at} /> },
          { header: "", cell: (task) => <Replay task={task} small /> },
        ]}
      />
      {search.task && <Details id={search.task} onClose={() => setSearch({ task: "" })} />}
    </Page>
  );
}

function TaskStatus({ task }: { task: Task }): ReactNode {
  const { label, ...look } = STATUSES[task.status];
  return <Status {...look}>{label}</Status>;
}

function labelOf({ kind }: Task): string {
  return TASK_KINDS[kind].label;
}

function attemptsOf({ attempts, attempts_max }: Task): string {
  return `${attempts} of ${attempts_max}`;
}

function subjectOf({ kind, subject_id: id }: Task, path: (page: string) => string): ReactNode {
  const { subject } = TASK_KINDS[kind];
  if (!subject) return undefined;
  if (kind === "notification") return <NotificationSubject id={id} />;
  if (subject === "workspace") return <WorkspaceLink id={id} />;
  const [label, page] = SUBJECTS[subject];
  const list = TARGET_LISTS[subject];
  return (
    <Link className="nowrap" href={path(page + id)}>
      {list ? <TargetName {...{ list, label, id }} /> : `${label} …${id.slice(-8)}`}
    </Link>
  );
}

const TARGET_LISTS: Partial<Record<string, TargetList>> = {
  aws: "aws-accounts",
  azure: "azure-subscriptions",
  gcp: "gcp-projects",
  cluster: "clusters",
};
type TargetList = "aws-accounts" | "azure-subscriptions" | "gcp-projects" | "clusters";

/** The name of a cloud account or cluster. All rows share one request for each list. */
function TargetName({ list, label, id }: { list: TargetList; label: string; id: string }): ReactNode {
  // The items of all lists have an ID and a name, so one list provides the types.
  const targets = useAll(`/api/v1/${list as "clusters"}` as const, {}).data;
  return `${label} ${targets?.find((target) => target.id === id)?.name ?? `…${id.slice(-8)}`}`;
}

/** Only a notification about a run has a workspace as its subject. */
function NotificationSubject({ id }: { id: string }): ReactNode {
  const name = useWorkspaceName(id, true).data;
  return name ? <WorkspaceLink id={id} name={name} /> : <None />;
}

/** Replays a dead letter, and opens the new task. */
function Replay({ task, small }: { task: Task; small?: boolean }): ReactNode {
  const api = useApi();
  const { can } = useUnit();
  const [, setSearch] = useSearch();
  const { replay } = TASK_KINDS[task.kind];
  if (task.status !== "dead" || !replay || !can("replay_tasks") || !can(replay)) return null;
  async function start(): Promise<void> {
    const { id } = await api.post("/api/v1/tasks/{id}/replay", { path: { id: task.id } });
    await setSearch({ task: id });
  }
  return <ActionButton label="Replay" small={small} onAction={start} />;
}

function Details({ id, onClose }: { id: string; onClose(): void }): ReactNode {
  const { path } = useUnit();
  const query = useRead(
    "/api/v1/tasks/{id}",
    { path: { id } },
    { poll: (task) => (task && isActive(task) ? POLL_ACTIVE_MS : false) },
  );
  return (
    <Dialog title={query.data ? labelOf(query.data) : "Task"} onClose={onClose}>
      <Await query={query}>
        {(task) => (
          <>
            <Facts
              items={[
                ["Status", <TaskStatus task={task} />],
                ["Subject", subjectOf(task, path)],
                ["Attempts", attemptsOf(task)],
                ["Requested by", <UserName id={task.requested_by} />],
                ["Created", <Time at={task.created_at} exact />],
                [
                  "Next attempt",
                  task.status === "queued" && task.run_after && <Time at={task.run_after} exact />,
                ],
                ["Finished", task.finished_at && <Time at={task.finished_at} exact />],
                ["Worker", task.claimed_by && <code>{task.claimed_by}</code>],
                [
                  "Replay of",
                  task.replay_of && (
                    <Link href={path("settings/tasks", { task: task.replay_of })}>The dead letter</Link>
                  ),
                ],
                ["ID", <code>{task.id}</code>],
              ]}
            />
            {task.last_error && (
              <div className="stack tight">
                <h3>Last error</h3>
                <Command text={task.last_error} label="Copy error" />
              </div>
            )}
            {task.result !== undefined && task.result !== null && (
              <div className="stack tight">
                <h3>Result</h3>
                <Value value={task.result} />
              </div>
            )}
            <div className="row spread">
              <Link href={path("settings/tasks", { subject_id: task.subject_id })}>
                All tasks of this subject
              </Link>
              <Replay task={task} />
            </div>
          </>
        )}
      </Await>
    </Dialog>
  );
}
