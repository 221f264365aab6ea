import type { ReactNode } from "react";
import { POLL_LIST_MS, useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useParam } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { DialogButton, FormDialog, showingWarnings } from "@/components/Dialog";
import { ExternalLink, Link } from "@/components/Link";
import { Facts, Page, Section } from "@/components/Page";
import { Notice, Tag } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { pollRuns } from "@/features/runs/activity";
import { ChangeCounts } from "@/features/runs/ChangeCounts";
import { costText } from "@/features/runs/labels";
import { RunStatus } from "@/features/runs/RunStatus";
import { commandName } from "@/features/workspace-details/commandName";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { shortSha } from "@/text/format";
import { PullRequestStatus } from "./PullRequests";
import { proposalText } from "./repositories";

type PullRequest = Schema<"PullRequest">;
type Affected = Schema<"PullRequestWorkspace">;
type Unplanned = Schema<"UnplannedDirectory">;

const RUNS_MAX = 200;

const NOTES = [
  [
    "is_outdated",
    "Outdated",
    "The target branch, the state, a variable or an upstream output has changed. The next plan keeps the approvals if it is equivalent.",
  ],
  ["is_provisional", "Provisional", "The apply of an upstream workspace may change this plan."],
  ["is_held", "Held", "Other applies wait until the pull request is merged or closed."],
  ["is_removed", "Stack removed", "Its destroy plan is applied only if a user chooses to destroy."],
] as const;

const APPLY_MODES: Record<Affected["apply_mode"], string> = {
  after_merge: "After the merge",
  before_merge: "Before or after the merge",
  plan_only: "Plan only",
};

const ROLES: Record<Schema<"PullRequestRunRole">, string> = {
  plan: "Plan",
  apply: "Apply before the merge",
  merge: "Apply after the merge",
  later: "Later change that took over",
  revert: "Revert",
  dependent: "Dependent workspace",
  blocker: "Blocking run",
};

export default function PullRequestPage(): ReactNode {
  const unit = useUnit();
  const query = useRead(
    "/api/v1/pull-requests/{id}",
    { path: { id: useParam("id") } },
    { poll: POLL_LIST_MS },
  );
  const pull = query.data;
  return (
    <Page
      title={pull ? `#${pull.number} ${pull.title}` : "Pull request"}
      crumbs={[
        ["Repositories", unit.path("repositories")],
        ["Pull requests", unit.path("repositories", { tab: "pull-requests" })],
      ]}
      status={pull && <PullRequestStatus pull={pull} />}
    >
      <Await query={query}>{(pull) => <Details pull={pull} />}</Await>
    </Page>
  );
}

function Details({ pull }: { pull: PullRequest }): ReactNode {
  const commit = (sha?: string | null) => sha && <code title={sha}>{shortSha(sha)}</code>;
  return (
    <>
      {pull.notice && <Notice title="Plans do not start automatically">{pull.notice}</Notice>}
      {pull.report_error && (
        <Notice tone="warning" title="The comment or a commit status could not be published">
          {pull.report_error}
        </Notice>
      )}
      <Facts
        items={[
          ["On the Git host", <ExternalLink href={pull.url}>{pull.url}</ExternalLink>],
          ["Author", pull.author],
          [
            "Branch",
            <>
              <code>{pull.head_branch}</code> into <code>{pull.base_branch}</code>
            </>,
          ],
          ["Head", commit(pull.head_sha)],
          ["Merge commit", commit(pull.merge_commit_sha)],
        ]}
      />
      {pull.proposals.length > 0 && <Proposals pull={pull} />}
      {pull.unplanned_directories.length > 0 && <UnplannedDirectories pull={pull} />}
      <Workspaces pull={pull} />
      <Runs pull={pull} />
    </>
  );
}

function Proposals({ pull }: { pull: PullRequest }): ReactNode {
  return (
    <Section title="Stack changes" description={pull.status === "open" && "The merge makes these permanent."}>
      <LongTable
        label="Stack changes"
        rows={pull.proposals}
        rowKey={(one) => one.workspace_id}
        empty={<Empty title="No stack changes" />}
        columns={[
          {
            header: "Workspace",
            cell: (one) => <WorkspaceLink id={one.workspace_id} name={one.workspace_name} />,
          },
          { header: "Directory", cell: (one) => <code>{one.directory}</code> },
          { header: "Change", cell: (one) => proposalText(one) },
        ]}
      />
    </Section>
  );
}

function UnplannedDirectories({ pull }: { pull: PullRequest }): ReactNode {
  const rules = useUnit().path("repositories", { tab: "rules", repository: pull.repository_id });
  return (
    <Section
      title="Directories without a plan"
      description={
        pull.status === "open" && (
          <>
            Unless they are ignored, these keep the plan status pending. Fix the cause, then comment “plumb
            plan”. To ignore one, an admin can <Link href={rules}>set a directory rule</Link>.
          </>
        )
      }
    >
      <LongTable
        label="Directories without a plan"
        rows={pull.unplanned_directories}
        rowKey={(one) => `${one.directory} ${one.workspace_id ?? ""}`}
        empty={<Empty title="Every changed directory is planned" />}
        columns={[
          { header: "Directory", cell: (one) => <code>{one.directory}</code> },
          {
            header: "Reason",
            cell: (one) => (
              <div className="stack tight">
                <p>{reason(one)}</p>
                {one.workspace_id && one.commands.length > 0 && <OptInButton id={one.workspace_id} />}
              </div>
            ),
          },
        ]}
      />
    </Section>
  );
}

function OptInButton({ id }: { id: string }): ReactNode {
  const [api, { can }] = [useApi(), useUnit()];
  const workspace = useRead("/api/v1/workspaces/{id}", { path: { id } }).data;
  if (!workspace) return null;
  const name = commandName(workspace);
  if (!workspace.webhook_enabled && !can("apply_runs")) {
    return <p className="muted">An operator or admin can turn on Runs from Git.</p>;
  }
  const optIn = () =>
    api.patch("/api/v1/workspaces/{id}/git", { path: { id }, body: { webhook_enabled: true } });
  return (
    <div>
      <DialogButton
        label={workspace.webhook_enabled ? "Runs from Git: comment “plumb plan”" : `Run ${name} from Git`}
        isDisabled={workspace.webhook_enabled}
        small
      >
        {(close) => (
          <FormDialog
            title={`Turn on Runs from Git for ${name}?`}
            submit="Turn on"
            onSubmit={optIn}
            onClose={close}
            {...showingWarnings}
          >
            <p>
              Pushes and pull requests then start runs. Their plans run a pull request’s code with the
              workspace’s variables and cloud credentials, before any review.
            </p>
          </FormDialog>
        )}
      </DialogButton>
    </div>
  );
}

function reason(one: Unplanned): string {
  if (one.moved_from) return `Moved from ${one.moved_from}`;
  if (one.ignored_by) return `Ignored by the rule ${one.ignored_by}`;
  if (one.rule_obstacle) return `Not proposed: ${one.rule_obstacle}`;
  if (one.workspace_name) return `Workspace ${one.workspace_name} does not run from Git`;
  return one.is_new ? "New, without a workspace" : "No workspace";
}

function Workspaces({ pull }: { pull: PullRequest }): ReactNode {
  const runs = useRead(
    "/api/v1/runs",
    { query: { pull_request_id: pull.id, limit: RUNS_MAX } },
    { poll: (page) => pollRuns(page?.items) },
  );
  const summary = (id: string) => (
    <RunSummary
      id={id}
      listed={runs.data?.items.find((run) => run.id === id)}
      isListLoading={runs.isPending}
    />
  );
  const isOpen = pull.status === "open";
  const notes = (workspace: Affected) => NOTES.filter(([flag]) => workspace[flag]);
  return (
    <Section
      title="Affected workspaces"
      description={
        isOpen &&
        pull.workspaces.length > 0 &&
        "Open a plan to review it. Its approval carries over to equivalent later plans, including that of the merge."
      }
    >
      <LongTable
        label="Affected workspaces"
        rows={pull.workspaces}
        rowKey={(workspace) => workspace.workspace_id}
        empty={<Empty title="No workspace that runs from Git is affected" />}
        columns={[
          {
            header: "Workspace",
            cell: (workspace) => (
              <div className="stack tight">
                <div>
                  <WorkspaceLink id={workspace.workspace_id} name={workspace.name} />{" "}
                  <span className="muted">{workspace.environment}</span>
                </div>
                {notes(workspace).map(([flag, label, meaning]) => (
                  <p key={flag} className="muted small">
                    <Tag tone="warning">{label}</Tag> {meaning}
                  </p>
                ))}
              </div>
            ),
          },
          {
            header: "Plan",
            cell: ({ plan_run_id: id }) => (id ? summary(id) : <span className="muted">Not planned</span>),
          },
          {
            header: "Apply",
            cell: ({ workspace_id: workspace, apply_run_id: id, apply_mode: mode }) => {
              if (pull.not_applied_workspace_ids.includes(workspace)) {
                return <Tag tone="warning">Not applied</Tag>;
              }
              if (pull.uncertain_workspace_ids.includes(workspace)) {
                return (
                  <p className="muted small">
                    <Tag tone="warning">Possibly not applied</Tag> A later run was applied instead. The change
                    is applied if {pull.base_branch} still has it.
                  </p>
                );
              }
              return id ? (
                summary(id)
              ) : (
                <span className="muted">{isOpen ? APPLY_MODES[mode] : "No run"}</span>
              );
            },
          },
        ]}
      />
    </Section>
  );
}

function Runs({ pull }: { pull: PullRequest }): ReactNode {
  const unit = useUnit();
  return (
    <Section title="Runs" description="Oldest first.">
      <LongTable
        label="Runs of the pull request"
        rows={pull.runs}
        rowKey={(run) => `${run.run_id} ${run.role}`}
        empty={<Empty title="No runs" />}
        columns={[
          {
            header: "Run",
            cell: (run) => <Link href={unit.path(`runs/${run.run_id}`)}>{ROLES[run.role]}</Link>,
          },
          {
            header: "Workspace",
            cell: (run) => <WorkspaceLink id={run.workspace_id} name={run.workspace_name} />,
          },
          { header: "Status", cell: (run) => <RunStatus run={run} /> },
        ]}
      />
    </Section>
  );
}

interface SummaryProps {
  id: string;
  listed?: Schema<"Run">;
  isListLoading: boolean;
}

/** Loads the run itself only if the pull request's list of runs lacks it. */
function RunSummary({ id, listed, isListLoading }: SummaryProps): ReactNode {
  const unit = useUnit();
  const { data, error } = useRead(
    "/api/v1/runs/{id}",
    { path: { id } },
    { enabled: !listed && !isListLoading, poll: (run) => !run?.completed_at && pollRuns([run]) },
  );
  const run = listed ?? data;
  const cost = run?.cost_change;
  return (
    <>
      <div className="row">
        {run && <RunStatus run={run} />}
        <Link href={unit.path(`runs/${id}`)}>View run</Link>
      </div>
      <div className="row small">
        {run?.plan_summary && <ChangeCounts summary={run.plan_summary} />}
        {/* Every other plan of a pull request has an effect digest. */}
        {run?.status === "planned" && run.base_sha && !run.effect_digest && (
          <Tag tone="warning">Uses mock outputs</Tag>
        )}
        {cost && `Monthly cost change: ${costText(cost)}`}
        {error?.message}
      </div>
    </>
  );
}
