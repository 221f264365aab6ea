// The words for runs, shared by all pages.

import type { Schema } from "@/api/types";
import { capitalize, money, number } from "@/text/format";

type Run = Pick<Schema<"Run">, "trigger_source" | "message" | "commit_subject" | "pull_request" | "command">;

export const UNCOMMITTED = "Uncommitted code";

/** Whether a run's code was uploaded. No Git branch can have this name. */
export function isUploaded({ branch }: Pick<Schema<"Run">, "branch">): boolean {
  return branch === "~upload";
}

export function branchLabel(run: Pick<Schema<"Run">, "branch">): string {
  return isUploaded(run) ? UNCOMMITTED : run.branch;
}

/** A plan of `terraform plan -out` that can still be applied. No other apply or destroy rests in this status. */
export function isSavedPlan({ command, status }: Pick<Schema<"Run">, "command" | "status">): boolean {
  return status === "planned" && (command === "apply" || command === "destroy");
}

/** Approved, but waiting for a time window, the end of a freeze or an executor. */
export function waitsToApply({ status, waiting }: Pick<Schema<"Run">, "status" | "waiting">): boolean {
  return status === "applying" && Boolean(waiting);
}

export const COMMANDS: Record<Schema<"RunCommand">, string> = {
  plan: "Plan",
  apply: "Apply",
  destroy: "Destroy",
  drift: "Drift check",
};

export const TRIGGERS: Record<string, string> = {
  user: "Manual",
  push: "Push",
  pull_request: "Pull request",
  schedule: "Schedule",
  drift_scan: "Drift scan",
  drift_repair: "Drift repair",
  rehearsal: "Rehearsal",
  dependency: "Upstream workspace",
  instance: "Service instance",
  promotion: "Promotion",
  repetition: "Planned again",
};

const STEPS: Partial<Record<string, string>> = {
  "Set Version": "Select tool version",
  "Derive Plan": "Analyze plan",
};

/** The label of a step, which for most steps is its name in the API. */
export function stepLabel(name: string): string {
  return STEPS[name] ?? name;
}

export const RISKS: Record<Schema<"RiskClass">, string> = {
  stateful_destroy: "Destroys data",
  iam_widening: "Widens access",
  destroy: "Destroys",
  replace: "Replaces",
  in_place: "In place",
  additive: "Additive",
  tag_only: "Tags only",
  no_op: "No effect",
};

export const DANGEROUS_RISKS: Schema<"RiskClass">[] = [
  "stateful_destroy",
  "iam_widening",
  "destroy",
  "replace",
];

/** The message, unless it only repeats the trigger. Messages that the server writes are put into English. */
export function runMessage({ trigger_source: trigger, message }: Run): string | undefined {
  if (!message || trigger === "push") return undefined;
  if (trigger === "pull_request") return message.startsWith("Destroy plan") ? message : undefined;
  if (trigger === "instance") return capitalize(message.replace(/^instance_(\w+) of /, "$1 "));
  return trigger === "schedule" ? message.replace(/^schedule /, "Schedule: ") : message;
}

/** What a run is about, if anything says so. */
export function runTitle(run: Run): string | undefined {
  return (
    runMessage(run) ||
    run.pull_request?.title ||
    // A repair plans a commit that was already applied, so its subject would mislead.
    (run.trigger_source === "drift_repair" && TRIGGERS.drift_repair) ||
    (run.command !== "drift" && run.commit_subject) ||
    capitalize(run.message ?? "") ||
    undefined
  );
}

/** `+$41.00`, or a dash if only resources without a price could change the cost. */
export function costAmount({ monthly, currency, unpriced }: Schema<"CostChange">): string {
  return monthly === 0 && unpriced > 0 ? "—" : money(monthly, currency, { signed: true });
}

/** The amount, with the number of resources that it leaves out. */
export function costText(change: Schema<"CostChange">): string {
  const { unpriced } = change;
  const amount = costAmount(change);
  return unpriced > 0 ? `${amount} (${number(unpriced)} unpriced)` : amount;
}
