import type { Schema } from "@/api/types";

interface TaskKind {
  label: string;
  /** What the task's `subject_id` identifies. */
  subject?: keyof typeof SUBJECTS;
  /** The permission to replay a dead letter. Without it, the task cannot be replayed. */
  replay?: Schema<"Permission">;
}

/** A label and the page's path, which the ID completes. */
export const SUBJECTS = {
  run: ["Run", "runs/"],
  workspace: ["Workspace", "workspaces/"],
  instance: ["Instance", "services/instances/"],
  pullRequest: ["Pull request", "repositories/pull-requests/"],
  policy: ["Policy", "policies/"],
  credential: ["Git credential", "settings/git?credential="],
  aws: ["AWS account", "settings/accounts?aws-accounts="],
  azure: ["Azure subscription", "settings/accounts?azure-subscriptions="],
  gcp: ["GCP project", "settings/accounts?gcp-projects="],
  cluster: ["Cluster", "settings/clusters?clusters="],
} as const;

export const TASK_KINDS: Record<Schema<"TaskKind">, TaskKind> = {
  run_plan: { label: "Plan", subject: "run" },
  run_apply: { label: "Apply", subject: "run" },
  instance_provision: { label: "Instance installation", subject: "instance" },
  instance_upgrade: { label: "Instance upgrade", subject: "instance" },
  instance_verify: { label: "Instance verification", subject: "instance" },
  instance_deprovision: { label: "Instance deletion", subject: "instance" },
  instance_preview: { label: "Instance preview", subject: "instance" },
  repository_discover: { label: "Discovery", replay: "administer_workspaces" },
  workspace_import: { label: "Workspace import", replay: "administer_workspaces" },
  workspace_branches: { label: "Branch listing", subject: "workspace", replay: "replay_tasks" },
  git_credential_test: {
    label: "Git credential test",
    subject: "credential",
    replay: "administer_git_credentials",
  },
  aws_account_test: { label: "AWS account test", subject: "aws", replay: "administer_cloud_accounts" },
  azure_subscription_test: {
    label: "Azure subscription test",
    subject: "azure",
    replay: "administer_cloud_accounts",
  },
  gcp_project_test: { label: "GCP project test", subject: "gcp", replay: "administer_cloud_accounts" },
  cluster_test: { label: "Cluster test", subject: "cluster", replay: "administer_cloud_accounts" },
  release_scan: { label: "Helm release scan", subject: "cluster", replay: "administer_cloud_accounts" },
  slack_test: { label: "Slack test", replay: "administer_integrations" },
  infracost_test: { label: "Infracost test", replay: "administer_integrations" },
  channel_test: { label: "Notification test", replay: "administer_integrations" },
  changelog_sync: { label: "Changelog sync", replay: "administer_integrations" },
  policy_check: { label: "Policy validation", subject: "policy", replay: "administer_gates" },
  policy_test: { label: "Policy dry run", replay: "plan_runs" },
  policy_verify: { label: "Policy unit tests", replay: "plan_runs" },
  issuer_keys: { label: "CI issuer key fetch", replay: "administer_keys" },
  notification: { label: "Notification", subject: "workspace", replay: "replay_tasks" },
  state_index: { label: "State indexing", subject: "workspace", replay: "replay_tasks" },
  dependency_check: { label: "Dependency check", subject: "workspace", replay: "replay_tasks" },
  repository_sync: { label: "Repository sync", replay: "replay_tasks" },
  pull_request_sync: { label: "Pull request sync", subject: "pullRequest", replay: "replay_tasks" },
  forge_report: { label: "Report to the Git host", subject: "pullRequest", replay: "replay_tasks" },
  approval_carry_over: { label: "Approval carry-over", subject: "run", replay: "replay_tasks" },
  scan_dispatch: { label: "Scan scheduling", replay: "replay_tasks" },
  inventory_scan: { label: "Inventory scan" },
  inventory_keyless_scan: { label: "Keyless inventory scan" },
  inventory_classify: { label: "Inventory classification", replay: "replay_tasks" },
  module_sync: { label: "Module sync", replay: "administer_workspaces" },
  workspace_declarations: { label: "Variable listing", subject: "workspace", replay: "replay_tasks" },
  auto_approve: { label: "Automatic approval", subject: "run", replay: "replay_tasks" },
  aws_prices: { label: "AWS price download", replay: "administer_integrations" },
  self_test: { label: "Self-test" },
};
