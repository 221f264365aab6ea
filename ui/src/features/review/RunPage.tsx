import type { ReactNode } from "react";
import { useUnit } from "@/app/user";
import { ExternalLink, Link } from "@/components/Link";
import { Page } from "@/components/Page";
import { Tag } from "@/components/Status";
import { Time } from "@/components/Time";
import { COMMANDS, runMessage } from "@/features/runs/labels";
import { RunStatus } from "@/features/runs/RunStatus";
import { shortSha, words } from "@/text/format";
import { Commits } from "./Commits";
import type { Run } from "./queries";
import { targetText } from "./target";
import { UncommittedCode } from "./UncommittedCode";

const TRIGGERS: Partial<Record<string, string>> = {
  user: "Started",
  promotion: "Promoted",
  repetition: "Planned again",
  schedule: "Scheduled",
  instance: "Ordered from the catalog",
  push: "Pushed",
  pull_request: "Started from a pull request",
  dependency: "Started after an upstream apply",
  drift_scan: "Started in a drift scan",
  drift_repair: "Started to repair drift",
  rehearsal: "Started in a rehearsal",
};

/** The page's header: which run this is, of which code, and who started it. */
export function RunPage({ run, children }: { run: Run; children: ReactNode }): ReactNode {
  const { path, can } = useUnit();
  const { pull_request: pullRequest, commit_sha: sha } = run;
  const message = runMessage(run);
  const target = targetText(run.target);
  return (
    <Page
      title={`${run.workspace_name} · ${COMMANDS[run.command].toLowerCase()}`}
      crumbs={[
        ["Runs", path("runs")],
        [run.workspace_name, path(`workspaces/${run.workspace_id}`)],
      ]}
      status={
        <>
          <Tag>{run.workspace_environment}</Tag>
          <RunStatus run={run} />
        </>
      }
      actions={
        can("view_audit") && (
          <Link className="small" href={path("audit", { run_id: run.id })}>
            Audit log
          </Link>
        )
      }
      description={
        <div className="stack tight">
          {!run.upload && (
            <p className="prose">
              <ExternalLink href={run.code.commit_url}>
                <code title={sha ?? undefined}>
                  {pullRequest ? `#${pullRequest.number}` : run.branch}
                  {sha && `@${shortSha(sha)}`}
                </code>
              </ExternalLink>
              {run.commit_subject && ` ${run.commit_subject}`}
              {run.code.commit_author && ` · authored by ${run.code.commit_author}`}
              {pullRequest && (
                <>
                  {" · "}
                  <Link href={path(`repositories/pull-requests/${pullRequest.id}`)}>
                    #{pullRequest.number} {pullRequest.title}
                  </Link>
                  {" into "}
                  <code>{run.branch}</code>
                </>
              )}
            </p>
          )}
          <p className="prose">
            {TRIGGERS[run.trigger_source] ?? words(run.trigger_source)}
            {run.triggered_by_name && ` by ${run.triggered_by_name}`} <Time at={run.created_at} />
            {run.pool && ` · Agent pool ${run.pool}`}
            {run.agent && ` · Agent ${run.agent}`}
            {run.executor_profile && ` · Executor profile ${run.executor_profile}`}
            {message && ` · ${message}`}
          </p>
          {target && <p className="prose">Target: {target}</p>}
          {!run.upload && <Commits run={run} />}
        </div>
      }
    >
      <UncommittedCode run={run} />
      {children}
    </Page>
  );
}
