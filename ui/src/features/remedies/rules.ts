// What the console offers in place of a `plumb` command, by the code of a problem.

import type { Schema } from "@/api/types";

/** A health reason, a notice of a run, or an objection to its apply. They share their codes. */
export interface Problem {
  code: string;
  address?: string | null;
}

export type Action =
  | "accept_backend"
  | "adopt_state"
  | "confirm_environment"
  | "open_drift"
  | "open_policies"
  | "open_settings"
  | "open_variables"
  | "resume_repair"
  | "unblock"
  | "unlock";

/** The action, and the text that replaces the server's remedy if that is only about a command. */
type Remedy = [action: Action, text?: string];

const REMEDIES: Partial<Record<string, Remedy>> = {
  blocked: ["unblock"],
  default_workspace_name: ["open_settings", "An admin can set the Terraform workspace in the settings."],
  directory_missing: ["open_settings"],
  drift_repair_stopped: [
    "resume_repair",
    "Someone may be handling an incident. When it is over, resume the repair.",
  ],
  drifted: ["open_drift"],
  guessed_environment: ["confirm_environment", "An admin can confirm or correct it."],
  locked: ["unlock"],
  missing_dependency: ["open_settings"],
  policy_not_applied: ["open_policies"],
  provider_killed: ["open_settings"],
  tool_killed: ["open_settings"],
  unaccepted_backend: [
    "accept_backend",
    "If this is intended, an admin can accept it. Otherwise, correct the backend configuration or move the state.",
  ],
  unadopted_state: ["adopt_state", "An admin can upload the state, keep the backend or start empty."],
  unmanaged_additions: ["open_drift", "Remove, codify or accept the additions that the drift report lists."],
  unused_variable: ["open_variables"],
  uploads_disallowed: ["open_settings"],
};

export function remedyOf({ code, address }: Problem): Remedy | undefined {
  return REMEDIES[code] ?? (address?.startsWith("var.") ? ["open_variables"] : undefined);
}

type Facts = Pick<Schema<"Workspace">, "environment_confirmable" | "external_state">;

/** False where only the server's command helps: for another run's backend, and for a proposed workspace. */
export function isAvailable(action: Action, workspace: Facts, runId?: string): boolean {
  if (action === "accept_backend") return !runId || workspace.external_state?.unaccepted?.run_id === runId;
  return action !== "confirm_environment" || workspace.environment_confirmable;
}

type InstanceRemedy = [actions: Schema<"InstanceAction">[], text: string];

const REINSTALL: InstanceRemedy = [["retry"], "To install it again, choose Retry."];
const REFRESH: InstanceRemedy = [["refresh"], "Correct the cause, then choose Refresh."];
const CORRECT: InstanceRemedy = [
  ["retry", "update"],
  "Update its size or inputs, or correct the cause and choose Retry.",
];

const INSTANCE_REMEDIES: Partial<Record<string, InstanceRemedy>> = {
  awaiting_approval: [["withdraw", "cancel_deletion"], "Wait for the decision, or withdraw the request."],
  data_lost: [["retry"], "Restore the data. To continue with the present or empty volumes, choose Retry."],
  deletion_failed: [
    ["delete", "cancel_deletion", "skip_hooks", "current_version", "forget"],
    "Some of its resources, such as access controls, may be gone. Correct the cause, and delete it again.",
  ],
  delivery_failed: REFRESH,
  down: REINSTALL,
  drifted: [["retry"], "To undo that, choose Retry."],
  expired: [["edit"], "Change its expiry, or turn off deletion protection in its settings."],
  failed: CORRECT,
  health_check_failed: REFRESH,
  held: [["update"], "Update its size or inputs to match the catalog."],
  operator_hold: [["remove_hold"], "Remove the hold to resume its upgrades."],
  outputs_outdated: REFRESH,
  retired: [["delete"], "Move to another service, then delete this instance."],
  storage_differs: [
    ["update", "refresh"],
    "Update its inputs to request what exists, or delete unused claims and refresh.",
  ],
  upgrade_failed: REINSTALL,
  upgrade_refused: CORRECT,
};

/** The allowed actions that resolve an instance's problem. Without any, the server's remedy says why or who can. */
export function instanceRemedyOf(
  { code, remedy }: Schema<"InstanceAttention">,
  allowed: Schema<"InstanceAction">[],
): InstanceRemedy {
  const [wanted = [], text = remedy] = INSTANCE_REMEDIES[code] ?? [];
  const actions = wanted.filter((action) => allowed.includes(action));
  return [actions, actions.length > 0 ? text : remedy];
}
