import { setTimeout as delay } from "node:timers/promises";
import { type Api, byId, data } from "./api";

/** Bounds a wait for something that hangs; a slow machine stays far below it. */
const TIMEOUT_MS = 600_000;
const POLL_MS = 250;
const POLL_MS_MAX = 1000;

/** Repeats `probe` until it returns a truthy value, and returns that value. */
export async function waitFor<T>(what: string, probe: () => T | Promise<T>) {
  const deadline = Date.now() + TIMEOUT_MS;
  while (Date.now() < deadline) {
    const started = Date.now();
    const value = await probe();
    if (value) return value as Exclude<NonNullable<Awaited<T>>, false>;
    // After a slow probe, a longer pause leaves the CPU to the work that is awaited.
    await delay(Math.min(Math.max(POLL_MS, 10 * (Date.now() - started)), POLL_MS_MAX));
  }
  throw new Error(`timed out waiting for ${what}`);
}

export function waitForTask(api: Api, id: string) {
  return waitFor(`task ${id}`, async () => {
    const task = await data(api.GET("/api/v1/tasks/{id}", byId(id)));
    if (task.status === "dead") throw new Error(`task ${task.kind} failed: ${task.last_error}`);
    return task.status !== "queued" && task.status !== "running" && task;
  });
}
