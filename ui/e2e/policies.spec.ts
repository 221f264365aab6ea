import { expect, signIn, test } from "./harness";
import { inspect } from "./inspect";
import { MARKUP } from "./page";

const POLICY = `package sizes

import rego.v1

deny contains finding if {
  some change in input.resource_changes
  change.change.after.input.size == "t3.medium"
  finding := {"msg": "Too large ${MARKUP}", "resource": change.address}
}
`;

const TESTS = `package sizes

import rego.v1

test_empty_plan_passes if count(deny) == 0 with input as {"resource_changes": []}

test_wrong if count(deny) == 5 with input as {"resource_changes": []}
`;

test("an admin writes, checks, edits, restores and deletes a policy", async ({ page, unit }) => {
  const planned = unit.workspace().then((workspace) => unit.run(workspace, "planned"));
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const code = page.getByLabel("Policy", { exact: true });
  const checks = page.getByRole("region", { name: "Check" });
  const dialog = page.getByRole("dialog");
  await signIn(page, unit.admin);
  await page.goto(unit.path("policies"));
  await expect(page.getByText("No policies")).toBeVisible();
  await expect(page.getByText("The policy gate is off")).toBeVisible();
  await inspect(page, "policies-list-empty", { filled: false });

  await page.getByRole("link", { name: "New policy" }).click();
  const broken = POLICY.replace('== "t3.medium"', "== == 1");
  await page.getByLabel("Name", { exact: true }).fill(`sizes ${MARKUP}`);
  await code.fill(broken);
  await press("Create policy");
  await expect(page.getByText("The policy is not valid, so nothing was saved.")).toBeVisible();
  await expect(code).toHaveValue(broken);
  await expect(code).toHaveAccessibleDescription(/Line 7 unexpected/);
  await inspect(page, "policies-new-error");

  // The cursor goes to the line, Enter keeps the indentation, and Tab leaves the editor.
  await press("Line 7");
  for (const key of ["End", "Enter", "x", "Tab"]) await page.keyboard.press(key);
  await expect(code).toHaveValue(broken.replace("== 1", "== 1\n  x"));
  await expect(page.getByLabel("Unit tests", { exact: true })).toBeFocused();

  await page.getByRole("navigation", { name: "Breadcrumbs" }).getByRole("link").click();
  await expect(dialog).toContainText("Discard your edits?");
  await press("Cancel");

  await code.fill(POLICY);
  await page.getByLabel("Unit tests", { exact: true }).fill(TESTS);
  await press("Run tests");
  await expect(checks).toContainText("1 of 2 tests passed.");
  await expect(checks.getByRole("listitem").filter({ hasText: "Failed" })).toContainText("test_wrong");
  await press("Create policy");
  await expect(page.getByRole("heading", { level: 1 })).toHaveText(`sizes ${MARKUP}`);
  await expect(page.getByText("Not evaluated", { exact: true })).toBeVisible();

  await planned;
  await press("Dry run…");
  await expect(dialog.getByRole("row", { name: /app/ })).toBeVisible();
  await inspect(page, "policies-dry-run-plans", { filled: false });
  await press("Use plan");
  await expect(checks).toContainText("The policy would block this plan");
  await expect(checks.getByRole("listitem")).toContainText(`Too large ${MARKUP}`);
  await expect(checks.getByRole("listitem")).toContainText("terraform_data.server[0]");

  await code.fill(POLICY.replace("t3.medium", "t3.large"));
  await expect(checks).toContainText("The code has changed since this result.");
  await page.getByLabel("Severity", { exact: true }).selectOption("warn");
  await press("Save");
  await expect(page.getByText("Version 2", { exact: true })).toBeVisible();
  await press("Repeat dry run");
  await expect(checks).toContainText("The policy would let this plan pass");
  await press("Changes in version 2");
  await expect(dialog).toContainText("Block → Warn");
  await expect(dialog).toContainText(/−.*t3\.medium.*\+.*t3\.large/);
  await inspect(page, "policies-diff", { filled: false });
  await press("Close");

  await code.fill("an unsaved edit");
  await press("Restore version 1");
  await press("Restore");
  await expect(page.getByRole("row", { name: /3 · restored from 1/ })).toBeVisible();
  await expect(code).toHaveValue(POLICY);
  await expect(page.getByLabel("Unit tests", { exact: true })).toHaveValue(TESTS);
  await expect(page.getByLabel("Severity", { exact: true })).toHaveValue("block");

  await press("Delete");
  await press("Delete policy");
  await expect(page.getByRole("heading", { name: "Deleted policy" })).toBeVisible();
  await press("Restore version 2");
  await press("Restore");
  await expect(code).toHaveValue(/t3\.large/);

  await code.fill("another unsaved edit");
  await page.getByRole("navigation", { name: "Breadcrumbs" }).getByRole("link").click();
  await press("Discard");
  await press(`Disable sizes ${MARKUP}`);
  await expect(page.getByRole("row", { name: /sizes/ })).toContainText("Disabled");
});

test("an admin creates and removes a waiver and an approval rule", async ({ page, unit }) => {
  await unit.workspace();
  const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
  const dialog = page.getByRole("dialog");
  await signIn(page, unit.admin);
  await page.goto(unit.path("policies?tab=waivers"));
  await inspect(page, "policies-waivers-empty", { filled: false });
  await press("New waiver");
  await dialog.getByLabel("Gate", { exact: true }).selectOption("scan");
  await dialog.getByLabel("Rule", { exact: true }).fill("CKV_AWS_26");
  await dialog.getByRole("combobox", { name: "Workspace" }).fill("ap");
  await page.getByRole("option", { name: /app/ }).click();
  await dialog.getByLabel("Reason", { exact: true }).fill(`No secrets ${MARKUP}`);
  await press("Create waiver");
  const waiver = page.getByRole("row", { name: /CKV_AWS_26/ });
  await expect(waiver).toContainText(`No secrets ${MARKUP}`);
  await expect(waiver.getByRole("link", { name: "app", exact: true })).toBeVisible();
  await inspect(page, "policies-waivers");
  await press("Remove scan rule CKV_AWS_26");
  await press("Remove exception");
  await expect(page.getByText("No exceptions")).toBeVisible();

  await page.getByRole("tab", { name: "Approval rules" }).click();
  await inspect(page, "policies-rules-empty", { filled: false });
  await press("New rule");
  await dialog.getByLabel("Name", { exact: true }).fill(MARKUP);
  await dialog.getByLabel("Applies to", { exact: true }).selectOption("stateful_destroy");
  await dialog.getByLabel("All workspaces, including future ones", { exact: true }).uncheck();
  await dialog.getByLabel("Environments", { exact: true }).fill("prod");
  await dialog.getByLabel("Tags", { exact: true }).fill("tier=1");
  await dialog.getByLabel("Approvals needed", { exact: true }).fill("2");
  await dialog.getByLabel("The run's author cannot approve", { exact: true }).check();
  await dialog.getByLabel(unit.admin.name, { exact: true }).check();
  await dialog.getByLabel(unit.reviewer.name, { exact: true }).check();
  await expect(dialog.getByLabel(unit.viewer.name, { exact: true })).toHaveCount(0);
  await dialog.getByLabel("Approve and apply only at certain times", { exact: true }).check();
  await dialog.getByLabel("Fri", { exact: true }).uncheck();
  await dialog.getByLabel("Time zone", { exact: true }).fill("Europe/Nowhere");
  await press("Create rule");
  await expect(dialog.getByLabel("Time zone", { exact: true })).toHaveAccessibleDescription(
    /^Must be an IANA time zone/,
  );
  await inspect(page, "policies-rule-dialog", { filled: false });
  await dialog.getByLabel("Time zone", { exact: true }).fill("Europe/Vienna");
  await press("Create rule");
  const rule = page.getByRole("row", { name: MARKUP });
  await expect(rule).toContainText(
    "with environment prod, tag tier=1, a plan that destroys data needs 2 approvals.",
  );
  await expect(rule).toContainText(/Only Example \w+ and Example \w+ can approve. The run's author cannot/);
  await expect(rule).toContainText("on Mon, Tue, Wed, Thu from 09:00 to 17:00 (Europe/Vienna).");
  await inspect(page, "policies-rules");

  await unit.admin.api.POST("/api/v1/teams", { body: { name: "dba" } });
  await press(`Edit ${MARKUP}`);
  await dialog.getByLabel("dba", { exact: true }).check();
  await dialog.getByLabel(unit.reviewer.name, { exact: true }).uncheck();
  await dialog.getByLabel("Accept early approvals", { exact: true }).check();
  await press("Save rule");
  await expect(rule).toContainText("Approvals are accepted at any time, and applies begin on Mon");
  await expect(rule).toContainText(/Only members of team dba and Example \w+ can approve/);
  await expect(rule).toContainText("cannot be met: it requires 2 approvals, but only 1 eligible user");
  await expect(rule).toContainText("on Mon, Tue, Wed, Thu from 09:00 to 17:00 (Europe/Vienna).");
  await press(`Edit ${MARKUP}`);
  await press("Add other hours");
  const otherHours = dialog.getByRole("group", { name: "Other hours" });
  await otherHours.getByLabel("Fri", { exact: true }).check();
  await otherHours.getByLabel("Until", { exact: true }).fill("12:00");
  await press("Save rule");
  await expect(rule).toContainText("to 17:00 and on Fri from 09:00 to 12:00 (Europe/Vienna).");
  await press(`Delete ${MARKUP}`);
  await press("Delete rule");
  await expect(page.getByText("No approval rules")).toBeVisible();
});

test("the seeded policies and gates are readable, and a viewer can change nothing", async ({
  page,
  pageAs,
  seeded,
}) => {
  await signIn(page, seeded.users.admin);
  await page.goto("/u/default/policies");
  await expect(page.getByText("Bundled policies")).toBeVisible();
  await inspect(page, "policies-list");
  await page.getByRole("tab", { name: "Gates" }).click();
  await expect(page.getByRole("button", { name: /Edit|Set up/ })).toHaveCount(3);
  await inspect(page, "policies-gates");
  await page.goto(`/u/default/policies/${seeded.policies.backups}`);
  await page.getByRole("button", { name: "Run tests" }).click();
  await expect(page.getByText("2 of 2 tests passed.")).toBeVisible();
  await inspect(page, "policies-policy");

  const viewer = await pageAs(seeded.users.viewer);
  const forbidden: string[] = [];
  viewer.on("response", (response) => response.status() === 403 && forbidden.push(response.url()));
  await viewer.goto("/u/default/policies");
  await expect(viewer.getByRole("tab")).toHaveText([
    "Overview",
    "Policies",
    "Approval rules",
    "Auto-apply",
    "Drift repair",
    "Exceptions",
  ]);
  for (const tab of ["Exceptions", "Approval rules", "Policies"]) {
    await viewer.getByRole("tab", { name: tab }).click();
    await expect(viewer.getByRole("table", { name: tab })).toBeVisible();
    await expect(viewer.getByRole("tabpanel").getByRole("button")).toHaveCount(0);
  }
  await viewer.getByRole("link", { name: "backups", exact: true }).click();
  await expect(viewer.getByLabel("Policy", { exact: true })).not.toBeEditable();
  await expect(viewer.getByRole("main").getByRole("button")).toHaveText(["Changes", "Changes"]);
  await inspect(viewer, "policies-policy-viewer", { filled: false });
  expect(forbidden).toEqual([]);
});
