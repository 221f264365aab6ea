import { expect, test } from "vitest";
import type { Schema } from "@/api/types";
import { buttonOf, instanceRemedyOf, isAvailable, linkOf, type Problem, remedyText, startOf } from "./rules";

test("a known action has a button, beside which its remedy has no command", () => {
  const problem: Problem = {
    action: { kind: "unlock" },
    advice: "Unlock it.",
    remedy: "Unlock it: `plumb`.",
  };
  expect(buttonOf(problem)).toBe("unlock");
  expect(remedyText(problem, true)).toBe(problem.advice);
  expect(remedyText(problem, false)).toBe(problem.remedy);
  expect(remedyText({ ...problem, advice: undefined }, true)).toBe(problem.remedy);
  expect(buttonOf({ action: { kind: "of_a_later_release" } } as unknown as Problem)).toBeUndefined();
});

test("the server's command stays where the console has no action", () => {
  const external_state = { unaccepted: { run_id: "tracked" } } as Schema<"Workspace">["external_state"];
  const workspace = { external_state, environment_confirmable: false };
  expect(isAvailable("accept_backend", workspace, "tracked")).toBe(true);
  expect(isAvailable("accept_backend", workspace, "other")).toBe(false);
  expect(isAvailable("confirm_environment", workspace)).toBe(false);
  expect(isAvailable("confirm_environment", { ...workspace, environment_confirmable: true })).toBe(true);
});

test("the action of a status opens a page or starts a run", () => {
  const status = { code: "failed", reason: "", run_id: "r", action: { kind: "show_run" } } as const;
  expect(linkOf("w", status)).toEqual({ label: "Read the error", page: "runs/r" });
  expect(linkOf("w", { ...status, code: "waiting" })?.label).toBe("Open the run");
  expect(linkOf("w", { ...status, action: { kind: "show_quarantine" } })?.tab).toBe("state");
  expect(linkOf("w", { ...status, action: { kind: "unblock" } })).toBeUndefined();
  expect(startOf({ action: { kind: "start_run", command: "plan" } })?.label).toBe("Check");
  expect(startOf(status)).toBeUndefined();
});

test("an instance offers only the allowed actions that resolve its problem", () => {
  const problem: Problem = {
    action: { kind: "change_instance", instance: "db", operations: ["retry", "update"], arguments: [] },
    advice: "Retry.",
    remedy: "From the server.",
  };
  expect(instanceRemedyOf(problem, ["delete", "retry"])).toEqual([["retry"], problem.advice]);
  expect(instanceRemedyOf(problem, ["delete"])).toEqual([[], problem.remedy]);
});

test("no command that the console prints contains an ID", () => {
  const sources = import.meta.glob<string>(["../../**/*.{ts,tsx}", "!**/*.test.ts"], {
    query: "?raw",
    import: "default",
    eager: true,
  });
  const withId = /`plumb [^`\n]*\$\{[^}]*(\bid|_id|Id)\}/g;
  expect("`plumb drift scan ${workspace.id}`").toMatch(withId);
  expect(Object.values(sources).flatMap((source) => source.match(withId) ?? [])).toEqual([]);
});
