import { expect, signIn, test } from "./harness";
import { inspect } from "./inspect";
import { button, openTab, row, submit } from "./page";

test("a workspace's action leads from Not applied to In sync, and its list follows", async ({
  page,
  pageAs,
  unit,
}) => {
  const workspace = await unit.workspace();
  await signIn(page, unit.operator);
  await page.goto(unit.path(`workspaces/${workspace.id}`));
  const status = page.getByRole("region", { name: "Status" });
  await expect(status).toContainText(/Not applied\s*Nothing is deployed/);
  await button(status, "Apply in app").click();
  await submit(page, "Start apply");
  await expect(button(page, "Approve")).toBeVisible();

  const list = await pageAs(unit.viewer);
  await list.goto(unit.path("workspaces"));
  await expect(row(list, "app")).toContainText(/Awaiting approval.*1 to add/);
  await page.getByRole("link", { name: "app", exact: true }).click();
  await status.getByRole("link", { name: "Review", exact: true }).click();
  await button(page, "Approve").click();
  await submit(page, "Approve and apply");
  await expect(row(list, "app")).toContainText("In sync");

  await list.keyboard.press("Control+k");
  await list.getByLabel("Page, workspace, resource or commit", { exact: true }).fill("app");
  await expect(list.getByRole("menuitem", { name: /Workspace · dev · In sync/ })).toBeVisible();
});

test("the list sorts by status, filters by lock, and keeps the released filters", async ({
  page,
  seeded,
}) => {
  await signIn(page, seeded.users.viewer);
  await page.goto("/u/default/workspaces");
  const rows = page.getByRole("table", { name: "Workspaces" }).locator("tbody tr");
  await button(page, "Status").click();
  await expect(page.getByRole("columnheader", { name: "Status" })).toHaveAttribute("aria-sort", "ascending");
  await expect(rows.first()).toContainText("Awaiting approval");
  await page.getByLabel("Locked", { exact: true }).click();
  await expect(rows).toHaveText([/global\/dns.*Locked by/]);

  await page.goto("/u/default/workspaces?drift=drifted");
  await expect(rows).toHaveText([/storefront-staging/]);
  await page.getByLabel("Drift", { exact: true }).selectOption("Any drift");
  await rows.getByRole("link", { name: "cdn-prod", exact: true }).click();
  await expect(page.getByText(/precondition/)).toHaveCount(1);
  await inspect(page, "workspace-failed");
  await page.getByRole("link", { name: "Read the error" }).click();
  await openTab(page, "Changes");
  await expect(page.getByText(/Resource precondition failed/)).toHaveCount(1);
});

test("the review says that a run applies another branch than the tracked one", async ({ page, unit }) => {
  const workspace = await unit.workspace({ repo_ref: "release" });
  const run = await unit.run(workspace, "awaiting_approval", { branch: "main" });
  await signIn(page, unit.reviewer);
  await page.goto(unit.path(`runs/${run.id}`));
  await expect(page.getByRole("region", { name: "Verdict" })).toContainText(
    "This run applies main, not the tracked branch release.",
  );
});
