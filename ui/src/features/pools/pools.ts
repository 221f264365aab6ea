import type { Schema } from "@/api/types";

type Agent = Schema<"PoolAgent">;

/** The value of a workspace's `pool` that clears it. */
export const NO_POOL = "none";
export const NO_POOL_LABEL = "None: the installation's executors";

export function onlineWith(agents: Pick<Agent, "token_id" | "status">[], tokenId: string): number {
  return agents.filter(({ token_id, status }) => token_id === tokenId && status === "online").length;
}

/** An offline agent can return, so its profiles count. */
export function offeredProfiles(agents: Pick<Agent, "profiles" | "status">[]): string[] {
  const usable = agents.filter(({ status }) => status === "online" || status === "offline");
  return [...new Set(usable.flatMap(({ profiles }) => profiles))].sort();
}

/** Whether the agent has executors whose end it cannot report. */
export function hasUnconfirmedExecutors({ status, executors }: Pick<Agent, "status" | "executors">): boolean {
  return status !== "online" && executors > 0;
}
