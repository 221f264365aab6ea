import { POLL_LIST_MS } from "@/api/queries";
import type { Schema } from "@/api/types";

/** The statuses that change without anybody acting. */
export const ACTIVE_STATUSES: Schema<"RunStatus">[] = ["pending", "running", "planning", "applying"];

export const POLL_BUSY_MS = 4_000;

/** How often a list is reloaded: more often while one of its runs is active. */
export function pollRuns(runs: ({ status: Schema<"RunStatus"> } | null | undefined)[] = []): number {
  return runs.some((run) => run && ACTIVE_STATUSES.includes(run.status)) ? POLL_BUSY_MS : POLL_LIST_MS;
}
