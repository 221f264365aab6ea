// The agent pool and AWS profiles of a state check. The URL has them as `pool` and `profiles`.

import type { Api } from "@/api/transport";
import type { Search } from "@/app/location";
import { createBatch, type Perform, type Target } from "../bulk/batch";

export function profileLines({ profiles }: Search): string[] {
  return Array.from(new URLSearchParams(profiles), (pair) => pair.join("="));
}

/** Sets them on the new workspaces, and returns a message for each failure. */
export async function setBackendAccess(
  api: Api,
  created: Target[],
  { pool, profiles }: Search,
): Promise<string[]> {
  if (!pool && !profiles) return [];
  const aws_profiles = Object.fromEntries(new URLSearchParams(profiles));
  const update: Perform = async ({ id }) => {
    const { kind, version } = await api.get("/api/v1/workspaces/{id}", { path: { id } });
    const body = kind === "helm" ? { pool } : { pool, aws_profiles };
    if (pool || kind !== "helm") await api.put("/api/v1/workspaces/{id}", { path: { id }, version, body });
    return { status: "done" };
  };
  const batch = createBatch(created, update, "import");
  await batch.run();
  const failed = batch.progress.get().rows.filter(({ status }) => status !== "done");
  return failed.map(({ target, status, detail = status }) => `${target.name}: ${detail}`);
}
