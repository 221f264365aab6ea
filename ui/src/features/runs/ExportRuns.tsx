import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Options, Schema } from "@/api/types";
import type { CsvSource } from "@/components/csvExport";
import { ExportCsvButton } from "@/components/ExportCsvButton";
import { csvTime } from "@/text/csv";
import { branchLabel } from "./labels";

export const COLUMNS: CsvSource<Schema<"Run">>["columns"] = {
  Workspace: (row) => row.workspace_name,
  Environment: (row) => row.workspace_environment,
  Command: (row) => row.command,
  Status: (row) => row.status,
  Reason: (row) => row.status_reason,
  Message: (row) => row.message ?? row.commit_subject,
  Branch: branchLabel,
  Commit: (row) => row.commit_sha,
  "Pull request": (row) => row.pull_request?.number,
  Trigger: (row) => row.trigger_source,
  "Started by": (row) => row.triggered_by_name,
  "Approved by": (row) => row.approved_by_name,
  // Terraform also counts a replacement as an addition and a deletion. Here, as in the table, it counts once.
  Add: ({ plan_summary: plan }) => plan && plan.add - plan.replace,
  Change: (row) => row.plan_summary?.change,
  Replace: (row) => row.plan_summary?.replace,
  Destroy: ({ plan_summary: plan }) => plan && plan.destroy - plan.replace,
  "Created (UTC)": (row) => csvTime(row.created_at),
  "Approved (UTC)": (row) => csvTime(row.approved_at),
  "Completed (UTC)": (row) => csvTime(row.completed_at),
  Error: (row) => row.error,
  "Run ID": (row) => row.id,
};

export function ExportRuns({ filter }: { filter: Options<"/api/v1/runs">["query"] }): ReactNode {
  const api = useApi();
  return (
    <ExportCsvButton
      name="runs"
      columns={COLUMNS}
      loadPage={(page, signal) => api.get("/api/v1/runs", { query: { ...filter, ...page }, signal })}
    />
  );
}
