import type { Schema } from "@/api/types";

/** The statuses that change without anybody acting. */
export const ACTIVE_STATUSES: Schema<"RunStatus">[] = ["pending", "running", "planning", "applying"];

/** How often a list that shows an active run is reloaded. */
export const POLL_BUSY_MS = 4_000;
