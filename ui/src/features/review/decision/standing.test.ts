import { expect, test } from "vitest";
import type { Schema } from "@/api/types";
import { progressText } from "./standing";

const VOTE = { user_id: "1", user_name: "Ada", at: "2026-01-01T00:00:00Z" };

function rule(counted: number, needed: number, teams: string[] = []): Schema<"RuleState"> {
  return { name: "rule", counted, needed, teams, users: [], missing: counted < needed ? "more" : null };
}

test("the strictest rule decides while one approver can count for all rules", () => {
  expect(progressText({ approvals: [], rules: [] })).toBe("0 of 1 approval");
  expect(progressText({ approvals: [VOTE], rules: [rule(1, 2), rule(1, 3)] })).toBe("1 of 3 approvals");
});

test("rules for different teams give only a lower bound", () => {
  const dba = rule(0, 1, ["dba"]);
  expect(progressText({ approvals: [], rules: [dba, rule(0, 1, ["sre"])] })).toBe("0 of at least 1 approval");
  expect(progressText({ approvals: [VOTE], rules: [dba, rule(1, 1, ["sre"])] })).toBe("1 of 2 approvals");
});

test("without a record of the rules, no required number is claimed", () => {
  expect(progressText({ approvals: [VOTE], rules: [], are_rules_known: false })).toBe("1 approval");
});
