import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { ExternalLink, Link } from "@/components/Link";
import { Tag } from "@/components/Status";
import { Time } from "@/components/Time";
import { RunStatus } from "@/features/runs/RunStatus";
import { DriftStatus } from "@/features/workspaces/DriftStatus";
import { HealthStatus } from "@/features/workspaces/HealthStatus";
import { TOOLS } from "@/features/workspaces/WorkspaceFields";
import { DeployedCommit, MonthlyCost, useDeployment } from "./Deployment";
import styles from "./Summary.module.css";

export function Summary({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const { path } = useUnit();
  const deployment = useDeployment(workspace);
  const { last_run, repo_url, drift_verdict: verdict } = workspace;
  // Every item shows an apply at the time when it ended.
  const applied = deployment.data?.applied;
  const endOf = (runId?: string | null) => (runId === applied?.run_id ? applied?.applied_at : undefined);
  const examined = verdict.examined && {
    ...verdict.examined,
    at: endOf(verdict.examined.run_id) ?? verdict.examined.at,
  };
  const tags = Object.entries(workspace.tags).map(([key, value]) => `${key}=${value}`);
  const repository = repo_url.replace(/^\w+:\/\/[^/]*\/|^[^/]*:|(\.git)?\/*$/g, "");
  const items: [string, ReactNode][] = [
    [
      "Source",
      <>
        {repo_url ? (
          <div title={repo_url}>
            <ExternalLink href={repo_url}>{repository}</ExternalLink> <span className="muted">on</span>{" "}
            {workspace.repo_ref}
          </div>
        ) : (
          <div>Uploads only</div>
        )}
        {workspace.tf_working_dir !== "." && <code>{workspace.tf_working_dir}</code>}
      </>,
    ],
    ["Tool", `${workspace.kind === "helm" ? "Helm" : TOOLS[workspace.tool]} ${workspace.tool_version ?? ""}`],
    [
      "Location",
      [workspace.aws_account_id, workspace.region].filter((part) => part !== "global").join(" · "),
    ],
    [
      "Last run",
      last_run && (
        <>
          <RunStatus run={last_run} />{" "}
          <Link href={path(`runs/${last_run.id}`)}>
            {!endOf(last_run.id) && "started "}
            <Time at={endOf(last_run.id) ?? last_run.created_at} />
          </Link>
        </>
      ),
    ],
    ["Deployed commit", <DeployedCommit query={deployment} />],
    ["Monthly cost", <MonthlyCost cost={applied?.cost} />],
    // Health is "Not checked" only because drift is, which the next item says.
    ["Health", workspace.health.status !== "not_checked" && <HealthStatus health={workspace.health} />],
    ["Drift", <DriftStatus verdict={{ ...verdict, examined }} />],
    [
      "Tags",
      tags.length > 0 && (
        <div className="row">
          {tags.map((tag) => (
            <Tag key={tag}>{tag}</Tag>
          ))}
        </div>
      ),
    ],
  ];
  return (
    <dl className={styles.summary}>
      {items
        .filter(([, value]) => value)
        .map(([label, value]) => (
          <div key={label}>
            <dt className="muted small">{label}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}
