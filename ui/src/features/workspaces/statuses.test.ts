import { expect, test } from "vitest";
import { POLL_LIST_MS } from "@/api/queries";
import { pollWorkspaces, type StatusCode } from "./statuses";

const workspace = (code: StatusCode, ...others: StatusCode[]) => ({
  status: { code, reason: "", others: others.map((code) => ({ code, reason: "" })) },
});

test("a workspace with an unfinished run is reloaded within two seconds", () => {
  expect(pollWorkspaces([workspace("in_sync"), workspace("awaiting_approval")])).toBeLessThan(2_000);
  expect(pollWorkspaces([workspace("blocked", "running")])).toBeLessThan(2_000);
  expect(pollWorkspaces([workspace("failed", "drifted")])).toBe(POLL_LIST_MS);
});
