import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { ExternalLink } from "@/components/Link";
import { Tag } from "@/components/Status";
import { TOOLS } from "@/features/workspaces/WorkspaceFields";
import { DeployedCommit, MonthlyCost, useDeployment } from "./Deployment";
import styles from "./Summary.module.css";

export function Summary({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const deployment = useDeployment(workspace);
  const { repo_url } = workspace;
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
    ["Deployed commit", <DeployedCommit query={deployment} />],
    ["Monthly cost", <MonthlyCost cost={deployment.data?.applied?.cost} />],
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
