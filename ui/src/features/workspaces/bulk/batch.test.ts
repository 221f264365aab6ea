import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ApiError } from "@/api/errors";
import type { Api } from "@/api/transport";
import { type Batch, CONCURRENCY, createBatch, type Perform, type Target } from "./batch";
import { editTags, startRun, unlock } from "./operations";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const target = (id: string): Target => ({ id, name: id, environment: "dev" });
const batchOf = (size: number, perform: Perform) =>
  createBatch(
    Array.from({ length: size }, (_, index) => target(String(index))),
    perform,
    "key",
  );
const statuses = (batch: Batch) => batch.progress.get().rows.map(({ status }) => status);
const respond = () => new Promise((resolve) => setTimeout(resolve, 10));
const finish = (batch: Batch) => Promise.all([batch.run(), vi.runAllTimersAsync()]);

test("requests are bounded, and all of them wait for Retry-After", async () => {
  const sentAt: number[] = [];
  let [open, most, refusedAt] = [0, 0, 0];
  const batch = batchOf(200, async ({ id }) => {
    sentAt.push(Date.now());
    most = Math.max(most, ++open);
    await respond();
    open--;
    if (id !== "20" || refusedAt) return { status: "done" };
    refusedAt = Date.now();
    throw new ApiError(429, {}, undefined, 7);
  });
  await finish(batch);
  expect(statuses(batch)).toEqual(Array(200).fill("done"));
  expect([most, sentAt.length]).toEqual([CONCURRENCY, 201]);
  expect(sentAt.filter((at) => at > refusedAt && at < refusedAt + 7000)).toEqual([]);
});

test("a retry repeats only what failed, with the same idempotency key", async () => {
  const keys: string[] = [];
  const errors = new Map([
    ["1", new ApiError(403, {})],
    ["2", new ApiError(0, {})],
    ["3", new ApiError(409, {})],
  ]);
  async function post(_: string, request: { body: { workspace_id: string }; idempotencyKey: string }) {
    keys.push(request.idempotencyKey);
    const error = errors.get(request.body.workspace_id);
    if (error) throw error;
    return { id: "run" };
  }
  const batch = batchOf(4, startRun({ post } as unknown as Api, "plan"));
  await finish(batch);
  expect(statuses(batch)).toEqual(["started", "denied", "unconfirmed", "failed"]);
  errors.clear();
  await finish(batch);
  expect(statuses(batch)).toEqual(["started", "denied", "started", "started"]);
  expect(keys).toEqual(["0", "1", "2", "3", "2", "2", "2", "3"].map((id) => `key-${id}`));
});

test("cancelling keeps the results of requests that are under way, and sends no more", async () => {
  const batch = batchOf(6, async ({ id }) => {
    await respond();
    if (id === "0") throw new ApiError(504, {});
    return { status: "done" };
  });
  const running = batch.run();
  batch.cancel();
  await Promise.all([running, vi.runAllTimersAsync()]);
  expect(statuses(batch)).toEqual(["unconfirmed", "done", "done", "done", "cancelled", "cancelled"]);
});

test("tags are merged into a concurrent edit, and removed only if their value matches", async () => {
  let stored = { version: 1, tags: { old: "1", tier: "web" } as Record<string, string> };
  async function put(_: string, { version, body }: { version: number; body: Pick<typeof stored, "tags"> }) {
    if (stored.version === 1) stored = { version: 2, tags: { ...stored.tags, owner: "ada" } };
    if (version !== stored.version) throw new ApiError(412, {});
    stored = { version: version + 1, tags: body.tags };
    return stored;
  }
  const api = { get: async () => stored, put } as unknown as Api;
  const perform = editTags(api, { team: "core" }, ["OLD", "tier=db"]);
  expect(await perform(target("a"), "")).toMatchObject({ status: "done" });
  expect(await perform(target("a"), "")).toMatchObject({ status: "skipped" });
  expect(stored).toEqual({ version: 3, tags: { tier: "web", owner: "ada", team: "core" } });
});

test("another user's lock is removed only on request", async () => {
  const post = vi.fn();
  const api = { get: async () => ({ locked: { by: "ada", who: "Ada", reason: "Freeze" } }), post };
  const outcome = (force: boolean) => unlock(api as unknown as Api, "bob", force)(target("a"), "");
  expect(await outcome(false)).toEqual({ status: "denied", detail: "Locked by Ada: Freeze" });
  expect(post).not.toHaveBeenCalled();
  expect(await outcome(true)).toMatchObject({ status: "done" });
});
