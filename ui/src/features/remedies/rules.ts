// Which button the console offers for the server's action.

import type { Schema } from "@/api/types";

/** A workspace's status, a notice of a run, an objection to its apply, or a problem of an instance. */
export interface Problem {
  action?: Schema<"RemedyAction"> | null;
  advice?: string | null;
  remedy?: string | null;
}

const BUTTONS = {
  accept_backend: "accept_backend",
  adopt_state: "adopt_state",
  change_setting: "open_settings",
  confirm_environment: "confirm_environment",
  resume_repair: "resume_repair",
  set_upstreams: "open_settings",
  show_drift: "open_drift",
  show_policy: "open_policies",
  show_variables: "open_variables",
  set_variable: "open_variables",
  unblock: "unblock",
  unlock: "unlock",
} as const;

export type ButtonName = (typeof BUTTONS)[keyof typeof BUTTONS];

/** The button for a problem of a workspace. Undefined if only the server's command resolves it. */
export function buttonOf({ action }: Problem): ButtonName | undefined {
  // Only the command can read the installed value.
  if (action?.kind === "set_variable" && action.variable.installed) return undefined;
  const buttons: Partial<Record<string, ButtonName>> = BUTTONS;
  return action ? buttons[action.kind] : undefined;
}

interface PageLink {
  label: string;
  page: string;
  tab?: string;
}

/** The page that the action of a workspace's status leads to. Undefined if the action needs a dialog. */
export function linkOf(
  id: string,
  { code, action, run_id }: Schema<"WorkspaceCondition">,
): PageLink | undefined {
  const [run, workspace] = [`runs/${run_id}`, `workspaces/${id}`];
  const links: Partial<Record<Schema<"RemedyAction">["kind"], PageLink>> = {
    review_run: { label: "Review", page: run },
    show_run: { label: code === "failed" ? "Read the error" : "Open the run", page: run },
    show_drift: { label: "Open the report", page: workspace, tab: "drift" },
    show_quarantine: { label: "Resolve", page: workspace, tab: "state" },
  };
  return action ? links[action.kind] : undefined;
}

/** The run that the action of a workspace's status starts. */
export function startOf({ action }: Problem): { label: string; command: "apply" | "plan" } | undefined {
  if (action?.kind !== "start_run") return undefined;
  return action.command === "apply"
    ? { label: "Apply", command: "apply" }
    : { label: "Check", command: "plan" };
}

type Facts = Pick<Schema<"Workspace">, "environment_confirmable" | "external_state">;

/** False where only the server's command helps: for another run's backend, and for a proposed workspace. */
export function isAvailable(button: ButtonName, workspace: Facts, runId?: string): boolean {
  if (button === "accept_backend") return !runId || workspace.external_state?.unaccepted?.run_id === runId;
  return button !== "confirm_environment" || workspace.environment_confirmable;
}

/** The remedy without its command beside a button, and otherwise with it. */
export function remedyText({ advice, remedy }: Problem, hasButton: boolean): string {
  return (hasButton ? advice : undefined) ?? remedy ?? "";
}

/** The allowed operations that resolve an instance's problem, and its remedy. */
export function instanceRemedyOf(
  problem: Problem,
  allowed: Schema<"InstanceAction">[],
): [operations: Schema<"InstanceAction">[], text: string] {
  const wanted = problem.action?.kind === "change_instance" ? problem.action.operations : [];
  const operations = wanted.filter((operation) => allowed.includes(operation));
  return [operations, remedyText(problem, operations.length > 0)];
}
