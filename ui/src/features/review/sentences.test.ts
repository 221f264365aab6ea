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
  expect(text({ errored: true })).toContain("incomplete");
  expect(text({})).toContain("not empty");
  expect(planSentence({ command: "apply", status: "planned", workspace_kind: "helm" }).tone).toBe("danger");
});
