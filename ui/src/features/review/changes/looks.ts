import type { Schema } from "@/api/types";
import type { Tone } from "@/components/Status";
import { DANGEROUS_RISKS, RISKS } from "@/features/runs/labels";
import { words } from "@/text/format";
import { onlyMayWiden } from "./attributes";

type Change = Schema<"PlanChange">;
type Look = [sign: string, word: string, tone: Tone];

export const ACTIONS: Record<Schema<"PlanAction">, Look> = {
  create: ["+", "Create", "good"],
  update: ["~", "Update", "warning"],
  replace: ["±", "Replace", "danger"],
  delete: ["−", "Destroy", "danger"],
  forget: ["⊘", "Forget", "warning"],
  create_and_forget: ["+", "Create and forget", "warning"],
  read: ["←", "Read", "neutral"],
  no_op: ["→", "Import or move only", "neutral"],
  unknown: ["?", "Unrecognized", "danger"],
};

const REASONS: Partial<Record<string, string>> = {
  found_only_by_refresh: "Found only by the refresh: the real infrastructure differs from the state",
  replace_because_tainted: "Tainted by a failed apply",
  replace_because_cannot_update: "Cannot be updated in place",
  replace_by_request: "Replacement was requested for this run",
  generated_on_every_render: "The chart generates these values on every render",
  rendered_differently: "The chart and values are unchanged, but render differently now",
  tolerated_drift: "Drift checks tolerate this change outside of Helm, but the apply reverts it",
  helm_hook: "Caused by a Helm hook",
  helm_hook_deletes_data: "A Helm hook can delete this object with its data, even with a resource policy",
  replace_by_triggers: "Triggered by replace_triggered_by",
  delete_because_no_resource_config: "No longer in the configuration",
  delete_because_no_module: "Its module is no longer in the configuration",
  delete_because_wrong_repetition: "The use of count or for_each changed",
  delete_because_count_index: "Its index is beyond the new count",
  delete_because_each_key: "Its key is no longer in for_each",
  delete_because_no_move_target: "The target of its moved block is not in the configuration",
  read_because_config_unknown: "Its configuration is known only after apply",
  read_because_dependency_pending: "It depends on a pending change",
};

export function lookOf({ kind, action, import_id }: Change): Look {
  if (kind === "invocation") return ["!", "Invoke", "danger"];
  if (kind === "drift") return action === "delete" ? ["−", "Deleted", "danger"] : ["~", "Changed", "warning"];
  if (kind === "output" && action === "delete") return ["−", "Remove", "warning"];
  if (action === "no_op") return import_id ? ["↓", "Import", "neutral"] : ["→", "Move", "neutral"];
  return ACTIONS[action];
}

/** The risks that the action does not already say. */
export function dangersOf(change: Change): string[] {
  const { action, risk } = change;
  // An unrecognized action has every risk class.
  if (action === "unknown") return ["Effect unknown"];
  return risk
    .filter((name) => name === "stateful_destroy" || name === "iam_widening")
    .map((name) => (name === "iam_widening" && onlyMayWiden(change) ? "May widen access" : RISKS[name]));
}

export function isDangerous({ risk }: Change): boolean {
  return risk.some((name) => DANGEROUS_RISKS.includes(name));
}

export function notesOf(change: Change): string[] {
  const { reason, import_id, previous_address, deposed, action } = change;
  return [
    reason && (REASONS[reason] ?? words(reason)),
    onlyMayWiden(change) && "The new policy is known only after apply, so it cannot be checked",
    import_id && `Imported from ${import_id}`,
    previous_address && `Moved from ${previous_address}`,
    deposed && `Deposed object ${deposed}, left by a failed replacement`,
    action.endsWith("forget") && "The existing object leaves the state and is not destroyed",
  ].filter((note) => typeof note === "string");
}
