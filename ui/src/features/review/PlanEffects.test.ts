import { createElement } from "react";
import { renderToStaticMarkup } from "react-dom/server";
import { expect, test, vi } from "vitest";
import type { Schema } from "@/api/types";
import { PlanEffects, windowOf } from "./PlanEffects";

// The real link needs a router.
vi.mock("@/components/Link", () => ({ Link: "a" }));

type Review = Schema<"RunReview">;

const NONE: Review = {
  is_examined: true,
  cautions: [],
  commands: [],
  omitted: 0,
  dependents: [],
  undoes: [],
  objections: [],
};

const markup = (review: Partial<Review>) =>
  renderToStaticMarkup(
    createElement(PlanEffects, {
      runId: "own",
      review: { ...NONE, ...review },
      path: (page) => `/u/a/${page}`,
    }),
  );

const command = (text: string | null) => ({ resource_type: "terraform_data", source: "a.seed", text });

test("cautions come first, and every effect is named", () => {
  const html = markup({
    commands: [command("./seed.sh")],
    cautions: [
      { code: "c", address: "a.db", resource_type: "a", attribute: "protect", summary: "turns it off" },
    ],
    dependents: [{ id: "w", name: "shop", environment: "prod" }],
    undoes: [{ code: "undoes_deployment", run_id: "r", message: "the plan may undo a run" }],
    objections: [{ code: "locked", message: "it is locked", overruled_by: "nobody", remedy: "Unlock it." }],
  });
  expect(html).toMatch(
    /a\.db.*turns it off.*protect.*a\.seed.*seed\.sh.*"\/u\/a\/workspaces\/w">shop.*may undo.*"\/u\/a\/runs\/r".*It is locked\. Unlock it\./,
  );
});

test("objections that a user overrules, or that the page shows elsewhere, are left out", () => {
  const objections: Review["objections"] = [
    { code: "drift", message: "drift", overruled_by: "user" },
    { code: "approval_rule", message: "a rule applies", overruled_by: "admin" },
  ];
  expect(markup({ objections })).toBe("");
});

test("lists that may be incomplete say so", () => {
  expect(markup({ omitted: 3 })).toContain("3 more commands, cautions or resource types");
  expect(markup({ commands: Array.from({ length: 7 }, () => command(null)) })).toContain("<summary>2 more");
  const objections: Review["objections"] = [{ code: "unknown", message: "", overruled_by: "user" }];
  expect(markup({ is_examined: false, objections })).toContain("was not examined");
  expect(markup({ is_examined: false })).toBe("");
});

test("a command keeps its lines, and hides nothing", () => {
  const html = markup({ commands: [command("echo <b>\nrm \u202e")] });
  expect(html).toContain("echo &lt;b&gt;\nrm \\u{202e}");
});

test("a time window is announced, and is nothing to resolve", () => {
  const objections: Review["objections"] = [{ code: "window", message: "it waits", overruled_by: "admin" }];
  expect(markup({ objections })).toBe("");
  expect(windowOf({ ...NONE, objections })).toBe("It waits.");
});

test("a change before the first apply has no run to link to", () => {
  const html = markup({
    undoes: [{ code: "outside_change", run_id: "own", message: "it may undo a change" }],
  });
  expect(html).toContain("It may undo a change.");
  expect(html).not.toContain("runs/own");
});
