import { type Api, byId, data, type Schemas } from "./api";
import { waitFor } from "./wait";

export type Run = Schemas["Run"];
export type RunRequest = Partial<Omit<Schemas["CreateRun"], "workspace_id">>;

export const getRun = (api: Api, id: string) => data(api.GET("/api/v1/runs/{id}", byId(id)));

/** Starts a run, by default an apply. */
export function startRun(api: Api, workspaceId: string, request: RunRequest = {}): Promise<Run> {
  return data(
    api.POST("/api/v1/runs", { body: { command: "apply", ...request, workspace_id: workspaceId } }),
  );
}

/** Waits until a run has the status, and fails if it ends with another. */
export function waitForRun(api: Api, id: string, status: Run["status"]): Promise<Run> {
  return waitFor(`run ${id} to be ${status}`, async () => {
    const run = await getRun(api, id);
    if (run.status === status) return run;
    if (run.completed_at || (run.status === "awaiting_approval" && status !== "cancelled")) {
      throw new Error(`run ${id} is ${run.status}, expected ${status}: ${run.error ?? "no error"}`);
    }
  });
}

/** Waits for a run's plan and adds the caller's approval. */
export async function approve(api: Api, id: string, comment?: string): Promise<Run> {
  const { approval_digest: digest } = await waitForRun(api, id, "awaiting_approval");
  const params = { path: { run_id: id } };
  return data(api.POST("/api/v1/approvals/{run_id}/approve", { params, body: { digest, comment } }));
}

/** Takes a run to a status, approving or cancelling it as the caller if the status requires that. */
export async function advance(api: Api, id: string, status: Run["status"]): Promise<Run> {
  if (status === "applying" || status === "applied") await approve(api, id);
  if (status === "cancelled") await api.POST("/api/v1/runs/{id}/cancel", { ...byId(id), body: {} });
  return waitForRun(api, id, status);
}
