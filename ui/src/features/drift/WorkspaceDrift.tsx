import { type ReactNode, useEffect } from "react";
import { POLL_ACTIVE_MS, POLL_LIST_MS, queryClient, useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { ActionButton } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Facts } from "@/components/Page";
import { Notice } from "@/components/Status";
import { UNCOMMITTED } from "@/features/runs/labels";
import { count, number, shortSha } from "@/text/format";
import { Additions } from "./Additions";
import { COUNTED_KINDS, DriftResult } from "./DriftResult";
import { Findings } from "./Findings";
import { RepairStatus, RepairButton } from "./Repair";
import { isRepairing } from "./repairs";

/** A workspace's latest drift report. */
export function WorkspaceDrift({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const api = useApi();
  const { may } = useAccess(workspace);
  const path = { id: workspace.id };
  const query = useRead(
    "/api/v1/drift/{id}",
    { path },
    {
      poll: (report) =>
        report && (report.is_checking || isRepairing(report)) ? POLL_ACTIVE_MS : POLL_LIST_MS,
    },
  );
  // The page around the report shows the workspace's status too, and must not contradict it.
  const differs = query.data !== undefined && query.data.verdict.code !== workspace.drift_verdict.code;
  useEffect(() => {
    if (differs) void queryClient.invalidateQueries();
  }, [differs]);
  return (
    <Await query={query}>
      {(report) => (
        <div className="stack">
          <div className="row spread">
            <div role="status">
              <DriftResult drift={report} />
            </div>
            <div className="row">
              {isRepairable(report) && may("apply") && <RepairButton workspace={workspace} report={report} />}
              {may("plan") && (
                <ActionButton
                  label="Check now"
                  isDisabled={report.is_checking}
                  onAction={() => api.post("/api/v1/drift/{id}/scan", { path })}
                />
              )}
            </div>
          </div>
          <RepairStatus workspace={workspace} report={report} />
          {report.drift_status === "unknown" ? (
            <Empty title="No drift report yet">
              A drift check plans this workspace to find what differs from its configuration. It changes
              nothing.
            </Empty>
          ) : (
            <Report report={report} workspace={workspace} />
          )}
          <Additions workspaceId={workspace.id} additions={report.additions} />
        </div>
      )}
    </Await>
  );
}

/** An apply removes no unmanaged addition, and only one repair runs at a time. */
function isRepairable(report: Schema<"DriftReport">): boolean {
  return !isRepairing(report) && COUNTED_KINDS.some((kind) => report.counts[kind] > 0);
}

function Report({
  report,
  workspace,
}: {
  report: Schema<"DriftReport">;
  workspace: Schema<"Workspace">;
}): ReactNode {
  const unit = useUnit();
  const { counts } = report;
  const upload = report.verdict.examined?.upload_sha256;
  const found = COUNTED_KINDS.filter((kind) => counts[kind] > 0).map(
    (kind) => `${number(counts[kind])} ${kind === "mismatch" ? "with unapplied changes" : kind}`,
  );
  const untracked = unit.path("inventory", {
    tab: "assets",
    iac_status: "unmanaged",
    ...locationOf(workspace),
  });
  return (
    <>
      <Facts
        items={[
          ["Resources", found.join(", ")],
          ["Compared with", upload && `${UNCOMMITTED}, sha256 ${shortSha(upload)}`],
          [
            "Unmanaged",
            report.is_untracked_known
              ? counts.untracked > 0 && (
                  <>
                    {count(counts.untracked, "asset")} where it is deployed.{" "}
                    <Link href={untracked}>Open the inventory</Link>
                  </>
                )
              : hasAccount(workspace) &&
                "Unknown: the inventory does not cover its account and regions completely.",
          ],
          ["To repair", isRepairable(report) && "Choose Repair, and approve the plan."],
          [
            "To accept",
            isRepairable(report) && "Change the configuration to match, then commit and apply it.",
          ],
        ]}
      />
      {report.is_truncated && <Notice>Only some resources are listed. The counts are exact.</Notice>}
      <Findings {...{ workspace, report }} />
    </>
  );
}

function hasAccount(workspace: Schema<"Workspace">): boolean {
  return locationOf(workspace).account_id !== "global";
}

/** The inventory filter for the assets that count as untracked. Only AWS counts them by region, if there is one. */
function locationOf(workspace: Schema<"Workspace">): { account_id: string; region?: string } {
  const account = workspace.azure_subscription_id ?? workspace.gcp_project_id;
  return account || workspace.region === "global"
    ? { account_id: account ?? workspace.aws_account_id }
    : { account_id: workspace.aws_account_id, region: workspace.region };
}
