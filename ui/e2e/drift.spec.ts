import { anyVersion, expect, patchObject, signIn, test } from "./harness";
import { inspect } from "./inspect";
import { MARKUP } from "./page";

test("an operator finds a manual change, and sees when the result becomes stale", async ({
  page,
  unit,
  installation,
}) => {
  await signIn(page, unit.operator);
  await page.goto(unit.path("drift"));
  await expect(page.getByText("No workspaces to check")).toBeVisible();
  await inspect(page, "drift-summary-empty", { filled: false });

  const app = await unit.workspace({ kind: "helm" });
  await unit.workspace({ name: "never-applied" });
  await unit.run(app, "applied");
  await page.reload();
  const table = page.getByRole("table", { name: "Drift by workspace" });
  const row = table.getByRole("row").filter({ has: page.getByRole("link", { name: "app", exact: true }) });
  await table.getByRole("link", { name: "never-applied" }).click();
  await expect(page.getByText("No drift report yet")).toBeVisible();
  await inspect(page, "drift-report-empty", { filled: false });
  await page.goBack();

  await page.getByRole("button", { name: "Check all workspaces" }).click();
  await page.getByRole("button", { name: "Start checks" }).click();
  await expect(page.getByRole("dialog")).toContainText("1 workspace will be checked. Skipped 1 workspace");
  await expect(page.getByRole("dialog")).toContainText(/never-applied\s*It has no applied resources/);
  await page.getByRole("button", { name: "Done", exact: true }).click();
  await expect(row).toContainText("No drift");

  await patchObject(installation, `/api/v1/namespaces/${unit.slug}/configmaps/app`, {
    data: { version: MARKUP },
  });
  await row.getByRole("link", { name: "app", exact: true }).click();
  await page.getByRole("button", { name: "Check now" }).click();
  const modified = page.getByRole("region", { name: "Modified" });
  await expect(modified).toContainText("data.version");
  await expect(modified).toContainText(MARKUP);
  await expect(page.getByText("No drift", { exact: true })).toHaveCount(0);
  await inspect(page, "drift-report");
  await page.getByRole("tabpanel").getByRole("status").getByRole("link").click();
  await expect(page).toHaveURL(/\/runs\/[\da-f-]{36}/);

  await unit.admin.api.PUT("/api/v1/workspaces/{id}", {
    params: { path: { id: app.id }, header: anyVersion },
    body: { repo_ref: "release" },
  });
  await page.goto(unit.path("drift"));
  await expect(row).toContainText(/Drifted.*The result may be outdated/);
  await inspect(page, "drift-summary");
  for (const [link, name] of [
    ["1 Not checked", "never-applied"],
    ["1 Drifted", "app"],
    ["1 Modified", "app"],
  ] as const) {
    await page.getByRole("link", { name: link }).click();
    await expect(table.getByRole("row").locator("td:first-child")).toHaveText([name]);
  }
  await page.getByRole("link", { name: "0 Deleted" }).click();
  await expect(page.getByText("No matching workspaces")).toBeVisible();

  await page.getByRole("tab", { name: "Settings" }).click();
  await expect(page.getByText("Hours between checks")).toBeVisible();
  await inspect(page, "drift-settings", { filled: false });
});

test("a viewer sees the attributes that drifted, without values or actions", async ({ page, seeded }) => {
  await signIn(page, seeded.users.viewer);
  await page.goto("/u/default/drift?status=drifted");
  const workspace = page.getByRole("link", { name: "storefront-staging" });
  await expect(workspace).toBeVisible();
  await expect(page.getByRole("button", { name: /^Check/ })).toHaveCount(0);
  await expect(page.getByRole("tab", { name: "Settings" })).toHaveCount(0);
  await workspace.click();
  await expect(page.getByRole("region", { name: "Modified" })).toContainText("Attributes:");
  await expect(page.getByText("Values are hidden")).toBeVisible();
  await expect(page.getByRole("button", { name: /Check now|Repair/ })).toHaveCount(0);
});
