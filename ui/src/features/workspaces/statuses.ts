import type { Schema } from "@/api/types";
import type { IconName } from "@/components/Icon";
import type { Tone } from "@/components/Status";
import { pollRuns } from "@/features/runs/activity";

export type StatusCode = Schema<"WorkspaceStatusCode">;
type Workspace = Pick<Schema<"Workspace">, "status" | "last_run">;

/** Most urgent first. */
export const STATUSES: Record<StatusCode, { label: string; tone: Tone; icon: IconName }> = {
  blocked: { label: "Blocked", tone: "danger", icon: "blocked" },
  awaiting_approval: { label: "Awaiting approval", tone: "warning", icon: "clock" },
  running: { label: "Running", tone: "info", icon: "running" },
  waiting: { label: "Waiting", tone: "neutral", icon: "clock" },
  failed: { label: "Failed", tone: "danger", icon: "cross" },
  drifted: { label: "Drifted", tone: "warning", icon: "warning" },
  not_applied: { label: "Not applied", tone: "info", icon: "circle" },
  in_sync: { label: "In sync", tone: "good", icon: "check" },
  unknown: { label: "Unknown", tone: "neutral", icon: "dash" },
};

export const STATUS_OPTIONS = Object.entries(STATUSES).map(([code, { label }]) => [code, label] as const);

export const NEEDS_ATTENTION: StatusCode[] = ["blocked", "failed", "drifted"];

const UNFINISHED: StatusCode[] = ["awaiting_approval", "running", "waiting"];

/** Leaves time for the request, so that a change shows within two seconds. */
export const POLL_STATUS_MS = 1_500;

/** How often workspaces are reloaded: more often while one of them has an unfinished run. */
export function pollWorkspaces(workspaces: Workspace[] = []): number {
  const conditions = workspaces.flatMap(({ status }) => [status, ...status.others]);
  return conditions.some(({ code }) => UNFINISHED.includes(code))
    ? POLL_STATUS_MS
    : pollRuns(workspaces.map(({ last_run }) => last_run));
}

export function isUnadopted({ status }: Workspace): boolean {
  return [status, ...status.others].some(({ action }) => action?.kind === "adopt_state");
}
