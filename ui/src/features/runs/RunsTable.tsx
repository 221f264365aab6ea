import type { ReactNode } from "react";
import type { Pages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { type Column, PagedTable } from "@/components/Table";
import { Time } from "@/components/Time";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { shortSha, words } from "@/text/format";
import { ChangeCounts } from "./ChangeCounts";
import { branchLabel, COMMANDS, runTitle, TRIGGERS } from "./labels";
import styles from "./Runs.module.css";
import { RunStatus } from "./RunStatus";

type Run = Schema<"Run">;

const TITLE_MAX = 120;

export const RUN_COLUMNS = {
  run: { header: "Run", cell: (run) => <RunTitle run={run} /> },
  workspace: {
    header: "Workspace",
    secondary: true,
    cell: (run) => (
      <>
        <WorkspaceLink id={run.workspace_id} name={run.workspace_name} />
        <div className="muted small">{run.workspace_environment}</div>
      </>
    ),
  },
  status: {
    header: "Status",
    cell: (run) => (
      <>
        <RunStatus run={run} />
        {run.waiting && (
          <div className="muted small">
            {run.waiting.reason}
            {run.waiting.position > 0 && ` (${run.waiting.position} ahead)`}
          </div>
        )}
      </>
    ),
  },
  changes: { header: "Changes", secondary: true, cell: (run) => <ChangeCounts summary={run.plan_summary} /> },
  started: {
    header: "Started",
    secondary: true,
    cell: (run) => (
      <>
        <Time at={run.created_at} />
        <div className="muted small nowrap">
          {run.triggered_by_name ?? TRIGGERS[run.trigger_source] ?? words(run.trigger_source)}
        </div>
      </>
    ),
  },
} satisfies Record<string, Column<Run>>;

interface Props {
  query: Pages<Run>;
  showWorkspace?: boolean;
  empty: ReactNode;
}

export function RunsTable({ query, showWorkspace = false, empty }: Props): ReactNode {
  const { run, workspace, status, changes, started } = RUN_COLUMNS;
  return (
    <PagedTable
      label="Runs"
      query={query}
      rowKey={({ id }) => id}
      empty={empty}
      columns={[run, showWorkspace && workspace, status, changes, started]}
    />
  );
}

function shorten(text: string): string {
  const characters = [...text];
  return characters.length > TITLE_MAX ? `${characters.slice(0, TITLE_MAX).join("")}…` : text;
}

function RunTitle({ run }: { run: Run }): ReactNode {
  const { path } = useUnit();
  const title = runTitle(run);
  return (
    <div className={styles.title}>
      <Link href={path(`runs/${run.id}`)}>{title ? shorten(title) : COMMANDS[run.command]}</Link>
      <div className="muted small">
        <span className={styles.narrowOnly}>{run.workspace_name} · </span>
        {[
          title && COMMANDS[run.command],
          run.pull_request
            ? `#${run.pull_request.number}`
            : run.branch !== run.commit_sha && branchLabel(run),
          run.commit_sha && shortSha(run.commit_sha),
        ]
          .filter(Boolean)
          .join(" · ")}
      </div>
    </div>
  );
}
