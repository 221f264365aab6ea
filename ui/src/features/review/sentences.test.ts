import { expect, test } from "vitest";
import type { Schema } from "@/api/types";
import { planSentence } from "./sentences";

const COUNTS = "add change destroy replace import move forget read no_op outputs drift deferred unknown";
const NOTHING = Object.fromEntries(
  COUNTS.split(" ").map((name) => [name, 0]),
) as unknown as Schema<"PlanSummary">;

function text(counts: Partial<Schema<"PlanSummary">>, stateful = 0, status: Schema<"RunStatus"> = "planned") {
  return planSentence(
    { command: "apply", status, workspace_kind: "terraform", plan_summary: { ...NOTHING, ...counts } },
    { changes: [{ risk: "stateful_destroy", changes: stateful }], risk: { highest: "replace", classes: [] } },
  ).text;
}

test("losses come first, and a replacement counts once", () => {
  expect(text({ add: 3, destroy: 1, replace: 1 }, 1)).toBe("Replaces 1 resource that holds data.");
  expect(text({ destroy: 3, replace: 1 }, 2)).toBe(
    "Destroys 2 resources and replaces 1, including 2 that hold data.",
  );
  expect(text({ add: 2, change: 1 }, 0, "applied")).toBe(
    "Created 2 resources and updated 1. Nothing was destroyed.",
  );
});

test("a plan that is not understood never sounds harmless", () => {
  expect(text({ add: 1, invoke: 1 }, 1)).toBe("Invokes 1 provider action.");
  expect(text({ destroy: 1, invoke: 1 }, 1)).toContain("Destroys 1 resource that holds data.");
  expect(text({ errored: true })).toContain("incomplete");
  expect(text({})).toContain("not empty");
  expect(planSentence({ command: "apply", status: "planned", workspace_kind: "helm" }).tone).toBe("danger");
});

const CREATION = {
  command: "apply",
  status: "planned",
  workspace_kind: "terraform",
  plan_summary: { ...NOTHING, add: 1 },
} as const;

test("changes are green only once they are applied", () => {
  const gates = [{ mode: "warn", counts: { block: 1 } }] as unknown as Schema<"GateResult">[];
  expect(planSentence(CREATION).tone).toBe("neutral");
  expect(planSentence({ ...CREATION, gates }).tone).toBe("warning");
  expect(planSentence({ ...CREATION, status: "applied" }).tone).toBe("good");
});

test("a plan from mock outputs is labelled", () => {
  const text = `${planSentence(CREATION).text} Uses mock outputs.`;
  expect(planSentence({ ...CREATION, doubt_codes: ["mock_outputs"] })).toEqual({ tone: "warning", text });
});

test("a doubt or a caveat colours the summary, and an advisory warning does not", () => {
  const notices = [{ code: "terraform_warning" }] as Schema<"Notice">[];
  const empty = { ...CREATION, has_changes: false, notices, doubt_codes: [], caveat_codes: [] };
  expect(planSentence({ ...CREATION, doubt_codes: ["unadopted_state"] }).tone).toBe("warning");
  expect(planSentence({ ...empty, doubt_codes: ["unadopted_state"] }).tone).toBe("warning");
  expect(planSentence({ ...empty, caveat_codes: ["partial_plan"] }).tone).toBe("warning");
  expect(planSentence(empty).tone).toBe("good");
});

test("a drift check that found only additions does not say that nothing changed", () => {
  const drift = { ...CREATION, command: "drift", plan_summary: NOTHING, has_changes: true } as const;
  const check = { ...drift, caveat_codes: ["unmanaged_additions"] };
  expect(planSentence(check).text).toBe("Access was added outside Terraform.");
});

test("widening is uncertain only if every such change is loaded and uncertain", () => {
  const attributes = [{ path: "policy", known_after_apply: true }];
  const row = { action: "update", risk: ["iam_widening"], attributes } as Schema<"PlanChange">;
  const widening = (changes: number, ...rows: Schema<"PlanChange">[]) =>
    planSentence(
      CREATION,
      { changes: [{ risk: "iam_widening", changes }], risk: { highest: "iam_widening", classes: [] } },
      rows,
    ).text;
  expect(widening(1, row)).toBe("May widen access.");
  expect(widening(2, row)).toBe("Widens access.");
  expect(widening(2, row, { ...row, attributes: [] })).toBe("Widens access.");
});
