import { expect, test } from "vitest";
import type { Api } from "@/api/transport";
import type { Search } from "@/app/location";
import { setBackendAccess } from "./backendAccess";

interface Call {
  path: { id: string };
  body: unknown;
}

async function imported(search: Search) {
  const saved: Record<string, unknown> = {};
  const api = {
    get: (_: string, { path }: Call) => ({ version: 1, kind: path.id === "chart" ? "helm" : "terraform" }),
    put(_: string, { path, body }: Call) {
      if (path.id === "busy") throw new Error("a run is active");
      saved[path.id] = body;
    },
  };
  const created = ["busy", "app", "chart"].map((id) => ({ id, name: id }));
  return { saved, failures: await setBackendAccess(api as unknown as Api, created, search) };
}

test("new workspaces get the check's pool and profiles, and failures are reported", async () => {
  expect(await imported({ pool: "vpc", profiles: "state=222222222222" })).toEqual({
    saved: { app: { pool: "vpc", aws_profiles: { state: "222222222222" } }, chart: { pool: "vpc" } },
    failures: ["busy: a run is active"],
  });
});

test("a check without a pool or profiles changes no workspace", async () => {
  expect(await imported({})).toEqual({ saved: {}, failures: [] });
});
