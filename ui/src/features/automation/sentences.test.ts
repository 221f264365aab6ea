import { expect, test } from "vitest";
import { acceptableNotices, describeDryRun, describeLimits, type Settings } from "./sentences";

const rule: Settings = { name: "dev", selector: { names: ["*"] }, max_risk: "additive", currency: "EUR" };

test("a limit of zero is a limit", () => {
  expect(describeLimits({ ...rule, max_changes: null })).toBe("No limit on changes or cost");
  expect(describeLimits({ ...rule, max_changes: 1, max_cost_increase: 0 })).toBe(
    "At most 1 change and 0 EUR more per month",
  );
});

test("a run with missing facts does not count as applied", () => {
  expect(describeDryRun([{ outcome: "applied" }, { outcome: "unknown" }, { outcome: "user_decides" }])).toBe(
    "The rule would have applied 1 of 3 recent runs. Facts are missing for 1 run.",
  );
});

test("only caveats that are warnings and not yet accepted are offered", () => {
  const warning = (code: string, summary: string) => ({
    code,
    summary,
    severity: "warning" as const,
    count: 1,
  });
  const notices = [
    warning("ignored_setting", "a"),
    warning("ignored_setting", "b"),
    warning("terraform_warning", "Deprecated"),
    warning("check_failed", "Check block assertion failed"),
    { ...warning("tool", "Failed"), severity: "error" as const },
  ];
  const run = { notices, caveat_codes: ["check_failed", "ignored_setting", "tool"] };
  expect(acceptableNotices(run, [{ code: "ignored_setting", summary: "a" }])).toEqual([
    { code: "ignored_setting", summaries: ["b"] },
  ]);
});
