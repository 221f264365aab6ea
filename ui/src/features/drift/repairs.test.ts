import { expect, test } from "vitest";
import { describeRepair, isRepairing } from "./repairs";

test("a repair is described by its status and its rule", () => {
  const run = { rule: null, is_empty: false };
  expect(describeRepair({ ...run, status: "pending" })).toBe("A repair is being planned");
  expect(describeRepair({ ...run, status: "applied", is_empty: true })).toBe("A repair repaired nothing");
  expect(describeRepair({ ...run, status: "awaiting_approval", rule: "tags" })).toBe(
    "A repair by rule tags awaits approval",
  );
});

test("a workspace is being repaired until the check after its last repair has ended", () => {
  const [before, ended, after] = ["2026-01-01T00:00:00Z", "2026-01-01T00:01:00Z", "2026-01-01T00:02:00Z"];
  const run = {
    id: "r",
    status: "applied",
    is_empty: false,
    rule: null,
    created_at: before,
    completed_at: ended,
  } as const;
  const report = { repair: { last_run: run }, is_checking: true, checked_at: before };
  expect(isRepairing(report)).toBe(true);
  expect(isRepairing({ ...report, is_checking: false })).toBe(false);
  expect(isRepairing({ ...report, checked_at: after })).toBe(false);
  for (const last_run of [null, { ...run, status: "failed" as const }, { ...run, is_empty: true }]) {
    expect(isRepairing({ ...report, repair: { last_run } })).toBe(false);
  }
  const last_run = { ...run, status: "applying", completed_at: null } as const;
  expect(isRepairing({ ...report, is_checking: false, repair: { last_run } })).toBe(true);
});
