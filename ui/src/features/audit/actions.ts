import { words } from "@/text/format";

const CHANGES = { create: "created", update: "updated", delete: "deleted" };
const TESTED = { ...CHANGES, test: "tested" };

/** The noun of each action prefix, and what follows it for each verb. */
const RESOURCES: Record<string, [noun: string, verbs: Record<string, string>]> = {
  agent: ["Agent", { register: "registered", confirm_stopped: "confirmed as stopped" }],
  api_key: [
    "API key",
    { create: "created", regenerate: "regenerated", rotate: "rotated", revoke: "revoked" },
  ],
  approval_rule: ["Approval rule", CHANGES],
  auto_apply_rule: ["Auto-apply rule", CHANGES],
  aws_account: ["AWS account", TESTED],
  azure_subscription: ["Azure subscription", TESTED],
  business_unit: [
    "Business unit",
    {
      create: "created",
      update: "updated",
      archive: "archived",
      unarchive: "unarchived",
      freeze: "frozen",
      unfreeze: "unfrozen",
    },
  ],
  catalog: ["Catalog", { apply: "applied", preview: "previewed" }],
  changelog: ["Changelog", { create: "entry created", delete: "entry deleted", sync: "synchronized" }],
  ci: ["CI sign-in", { login: "succeeded", login_failed: "failed" }],
  ci_trust_rule: ["CI trust rule", { create: "created", delete: "deleted" }],
  cluster: ["Cluster", TESTED],
  config: ["Setting", { write: "changed", delete: "reset" }],
  credentials: ["Cloud credentials", { use: "used" }],
  drift: [
    "Drift",
    {
      scan: "check requested",
      accept: "accepted",
      revoke: "acceptance revoked",
      repair_stop: "repair stopped",
      repair_resume: "repair resumed",
    },
  ],
  drift_repair_rule: ["Drift repair rule", { create: "created", delete: "deleted" }],
  executor: [
    "Executor",
    { ticket_reused: "ticket reused", identity_refused: "identity rejected", lost: "lost" },
  ],
  forge_identity: ["Git account", { request: "link requested", link: "linked", unlink: "unlinked" }],
  gate: [
    "Gate",
    {
      waive: "waiver created",
      waiver_end: "waiver revoked",
      baseline_accept: "baseline accepted",
      baseline_clear: "baseline cleared",
    },
  ],
  gcp_project: ["Google Cloud project", TESTED],
  git_credential: ["Git credential", { ...TESTED, use: "used" }],
  grant: ["Grant", CHANGES],
  host_alias: ["Host alias", { create: "created", delete: "deleted" }],
  identity_token: ["Identity token", { issue: "issued" }],
  installation: [
    "Installation",
    {
      pause: "paused",
      resume: "resumed",
      after_restore: "recovered after a restore",
      self_test: "self-test started",
    },
  ],
  instance: [
    "Instance",
    {
      ...CHANGES,
      retry: "retried",
      expire: "expired",
      reveal: "secret revealed",
      release_missing: "release missing",
      task_done: "operation finished",
      task_fail: "operation failed",
    },
  ],
  integration: ["Integration", { test: "tested" }],
  inventory: [
    "Inventory",
    {
      scan: "scan requested",
      ignore_rule_create: "ignore rule created",
      ignore_rule_delete: "ignore rule deleted",
    },
  ],
  issuer_key: ["Identity token key", { create: "created", rotate: "rotated" }],
  jwt_secret: ["Access token secret", { create: "created", rotate: "rotated" }],
  membership: ["Role", { grant: "granted", revoke: "revoked" }],
  module: ["Module", { ...CHANGES, publish: "version published" }],
  notice: ["Warning", { accept: "accepted", revoke: "acceptance revoked" }],
  policy: ["Policy", { ...TESTED, restore: "restored" }],
  pool: ["Agent pool", CHANGES],
  pool_token: ["Pool token", { create: "created", revoke: "revoked" }],
  pull_request: ["Pull request", { unlock: "unlocked" }],
  rekey: ["Re-encryption", { begin: "started", end: "ended" }],
  repository: ["Repository", { discover: "scanned", connect: "connected", update: "updated" }],
  rollout: ["Rollout", { pause: "paused", halt: "halted", resume: "resumed" }],
  run: [
    "Run",
    {
      trigger: "started",
      planned: "planned",
      vote: "vote recorded",
      vote_carry_over: "votes kept for an equivalent plan",
      vote_withdraw: "vote withdrawn",
      approve: "approved",
      auto_approve: "approved automatically",
      approval_carry_over: "approval carried over",
      break_glass: "break-glass used",
      reject: "rejected",
      release: "released",
      cancel: "cancelled",
      expire: "expired",
      apply_begin: "apply started",
      apply_skipped: "apply skipped",
      end: "ended",
      comment: "comment added",
      comment_delete: "comment deleted",
      read: "output read",
      secrets_use: "secrets used",
    },
  ],
  schedule: ["Schedule", CHANGES],
  session: [
    "Sign-in",
    {
      login: "succeeded",
      login_failed: "failed",
      code_reused: "code reused",
      refresh_reused: "token reused",
      logout: "session ended by signing out",
      end: "session ended",
      end_all: "sessions all ended",
    },
  ],
  state: [
    "State",
    {
      write: "written",
      read: "read",
      lock: "locked",
      unlock: "unlocked",
      force_unlock: "force-unlocked",
      rollback: "rolled back",
      quarantine: "quarantined",
      promote: "promoted from quarantine",
      discard: "discarded",
      share: "sharing changed",
      shared_read: "read by another workspace",
      expire: "version expired",
      accept_lineage: "replacement allowed",
      adopt: "adopted",
      flag: "flagged",
    },
  ],
  task: ["Task", { replay: "replayed" }],
  terraform_login: ["Terraform login", { consent: "allowed" }],
  team: [
    "Team",
    {
      ...CHANGES,
      member_add: "member added",
      member_remove: "member removed",
      group_add: "group added",
      group_remove: "group removed",
    },
  ],
  user: [
    "User",
    {
      ...CHANGES,
      disable: "disabled",
      enable: "enabled",
      set_password: "password reset",
      invite: "invited",
      invite_revoke: "invitation revoked",
      invite_accept: "invitation accepted",
      bootstrap: "created at installation",
      link: "linked to the identity provider",
      change_password: "password changed",
      change_password_failed: "password change failed",
    },
  ],
  variable: ["Variable", CHANGES],
  variable_set: ["Variable set", { ...CHANGES, attach: "attached", detach: "detached" }],
  workspace: [
    "Workspace",
    {
      ...CHANGES,
      import: "imported",
      block: "blocked",
      unblock: "unblocked",
      lock: "locked",
      unlock: "unlocked",
      promote: "promoted",
      upload: "code uploaded",
    },
  ],
  workspace_variable: ["Workspace variable", CHANGES],
};

/** Labels by action, sorted by label. */
const ACTIONS = new Map(
  Object.entries(RESOURCES)
    .flatMap(([prefix, [noun, verbs]]) =>
      Object.entries(verbs).map(([verb, text]): [string, string] => [`${prefix}.${verb}`, `${noun} ${text}`]),
    )
    .sort(([, a], [, b]) => a.localeCompare(b)),
);

const INSTALLATION_ONLY = /^(installation|issuer_key|jwt_secret|rekey|session)\./;
/** The actions that can be in the installation's log and in a business unit's. */
const SHARED = /^(business_unit|catalog|ci|config|membership|rollout|user)\./;

/** The options of the action filter. */
export function actionsOf(isInstallation: boolean): [action: string, label: string][] {
  return [...ACTIONS].filter(
    ([action]) => SHARED.test(action) || INSTALLATION_ONLY.test(action) === isInstallation,
  );
}

export function actionLabel(action: string): string {
  return ACTIONS.get(action) ?? words(action.replace(".", ": "));
}
