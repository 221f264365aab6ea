import { expect, test } from "vitest";
import type { Schema } from "@/api/types";
import { instanceRemedyOf, isAvailable, remedyOf } from "./rules";

test("the code selects the action, and any other problem with a variable opens the variables", () => {
  expect(remedyOf({ code: "unadopted_state" })?.[0]).toBe("adopt_state");
  expect(remedyOf({ code: "terraform_error", address: "var.zones" })).toEqual(["open_variables"]);
  expect(remedyOf({ code: "terraform_error", address: "aws_vpc.main" })).toBeUndefined();
});

test("the server's command stays where the console has no action", () => {
  const external_state = { unaccepted: { run_id: "tracked" } } as Schema<"Workspace">["external_state"];
  const workspace = { external_state, environment_confirmable: false };
  expect(isAvailable("accept_backend", workspace, "tracked")).toBe(true);
  expect(isAvailable("accept_backend", workspace, "other")).toBe(false);
  expect(isAvailable("confirm_environment", workspace)).toBe(false);
  expect(isAvailable("confirm_environment", { ...workspace, environment_confirmable: true })).toBe(true);
});

test("an instance offers only the allowed actions that resolve its problem", () => {
  const problem = { code: "failed", summary: "", remedy: "From the server." };
  const [actions, text] = instanceRemedyOf(problem, ["delete", "retry"]);
  expect(actions).toEqual(["retry"]);
  expect(text).toContain("Retry");
  expect(instanceRemedyOf(problem, ["delete"])).toEqual([[], problem.remedy]);
  expect(instanceRemedyOf({ ...problem, code: "new" }, ["retry"])).toEqual([[], problem.remedy]);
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
