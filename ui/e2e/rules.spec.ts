import { expect, signIn, test } from "./harness";
import { inspect } from "./inspect";
import { button, field, MARKUP, openTab, row, submit } from "./page";

test("a rule lists its workspaces, and a workspace its rules", async ({ page, seeded }) => {
  await signIn(page, seeded.users.viewer);
  await page.goto("/u/default/rules");
  const rule = page.getByRole("listitem").filter({ hasText: "production-destroy" });
  await expect(rule).toContainText(/needs 2 approvers.*orders-prod/);
  await inspect(page, "rules");
  await rule.getByRole("link", { name: /^all \d+ workspaces/ }).click();
  await expect(row(page, "orders-prod")).toBeVisible();
  await expect(row(page, "network-staging")).toHaveCount(0);

  await page.getByRole("link", { name: "orders-prod", exact: true }).click();
  await openTab(page, "Rules");
  await expect(page.getByRole("tabpanel")).toContainText(/Who must approve\?.*needs 2 approvers/);
  await expect(row(page, "public-access/*")).toContainText("Serves the public orders API");

  for (const [old, tab] of [
    ["policies", "Policies"],
    ["policies?tab=approval-rules", "Approval rules"],
    ["policies?tab=waivers", "Exceptions"],
    ["auto-apply", "Auto-apply"],
    ["drift?tab=repair", "Drift repair"],
    ["inventory?tab=rules", "Exceptions"],
    [`workspaces/${seeded.workspaces.dns}?tab=access`, "Rules"],
  ] as const) {
    await page.goto(`/u/default/${old}`);
    await expect(page.getByRole("tab", { selected: true })).toHaveText(tab);
  }
});

test("an admin changes a gate's mode, and removes an exception that ends soon", async ({ page, unit }) => {
  const { id } = await unit.workspace();
  await unit.admin.api.POST("/api/v1/gate-waivers", {
    body: { gate: "scan", rule: "CKV_AWS_26", workspace_id: id, reason: MARKUP, days: 2 },
  });
  await signIn(page, unit.admin);
  await page.goto(unit.path("rules"));
  await expect(page.getByText("The security scan is off.")).toBeVisible();
  await button(page, "Change mode: Security scan").click();
  await field(page, "Mode").selectOption("warn");
  await submit(page, "Save");
  await expect(page.getByText("Findings of the security scan only warn.")).toBeVisible();

  await page.goto(unit.path());
  await expect(page.getByText(/app: scan rule CKV_AWS_26 ends/)).toBeVisible();
  await page.getByRole("link", { name: "Open exceptions" }).click();
  for (const text of [MARKUP, unit.admin.name, "Ends soon"])
    await expect(row(page, "CKV_AWS_26")).toContainText(text);
  await inspect(page, "rules-exceptions");
  await button(page, "Remove scan rule CKV_AWS_26").click();
  await submit(page, "Remove exception");
  await expect(page.getByText("No exceptions")).toBeVisible();
});
