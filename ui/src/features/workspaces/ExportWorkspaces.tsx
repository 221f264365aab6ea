import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Options, Schema } from "@/api/types";
import type { CsvSource } from "@/components/csvExport";
import { ExportCsvButton } from "@/components/ExportCsvButton";
import { csvTime } from "@/text/csv";

const COLUMNS: CsvSource<Schema<"Workspace">>["columns"] = {
  Name: (row) => row.name,
  Environment: (row) => row.environment,
  Kind: (row) => row.kind,
  "AWS account": (row) => (row.aws_account_id === "global" ? undefined : row.aws_account_id),
  Region: (row) => row.region,
  Repository: (row) => row.repo_url,
  Branch: (row) => row.repo_ref,
  Directory: (row) => row.tf_working_dir,
  Tags: (row) => JSON.stringify(row.tags),
  Health: (row) => row.health.status,
  "Health summary": (row) => row.health.summary,
  Drift: (row) => row.drift_verdict.summary,
  "Locked by": (row) => row.locked?.who,
  "Last run status": (row) => row.last_run?.status,
  "Last run (UTC)": (row) => csvTime(row.last_run?.created_at),
  Resources: (row) => row.resource_count,
  "Workspace ID": (row) => row.id,
  Status: (row) => row.status.code,
  "Status reason": (row) => row.status.reason,
  "Status action": (row) => row.status.action?.kind,
};

export function ExportWorkspaces({ filter }: { filter: Options<"/api/v1/workspaces">["query"] }): ReactNode {
  const api = useApi();
  return (
    <ExportCsvButton
      name="workspaces"
      columns={COLUMNS}
      loadPage={(page, signal) => api.get("/api/v1/workspaces", { query: { ...filter, ...page }, signal })}
    />
  );
}
