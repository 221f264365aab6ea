import { data, expect, signIn, test } from "./harness";
import { inspect } from "./inspect";
import { MARKUP } from "./page";

test("home lists what needs attention, and a viewer can filter the runs", async ({ page, seeded }) => {
  await signIn(page, seeded.users.viewer);
  await page.goto("/u/default");
  const rowOf = (table: string, text: string) =>
    page.getByRole("table", { name: table }).getByRole("row").filter({ hasText: text });
  await expect(page.getByRole("table").first()).toHaveAccessibleName("Awaiting approval");
  const orders = rowOf("Awaiting approval", "orders-prod");
  await expect(orders).toContainText("+$32.41");
  await expect(orders).toContainText("±1 replace");
  await expect(orders.getByRole("link").first()).toHaveAttribute(
    "href",
    `/u/default/runs/${seeded.runs.flagship}`,
  );
  await expect(rowOf("Workspaces that need attention", "cdn-prod")).toContainText(
    /Failed.*precondition.*Read the error/,
  );
  await expect(rowOf("Workspaces that need attention", "storefront-staging")).toContainText("Drifted");
  await expect(page.getByRole("main").getByRole("button")).toHaveCount(0);
  await inspect(page, "home");

  const heading = await page.getByRole("heading", { name: /^Awaiting approval/ }).innerText();
  await page.getByRole("link", { name: "All runs awaiting approval" }).click();
  await expect(
    page.getByText(new RegExp(`^${/\d+/.exec(heading)?.[0]} runs? awaiting approval`)),
  ).toBeVisible();

  await page.goto("/u/default/runs?status=awaiting_approval");
  await expect(rowOf("Runs", "orders-prod")).toHaveCount(1);
  await expect(rowOf("Runs", "cdn-prod")).toHaveCount(0);
  await page.getByRole("button", { name: "Status: Awaiting approval" }).click();
  await page.getByRole("menuitemcheckbox", { name: "Failed" }).click();
  await page.keyboard.press("Escape");
  await page.reload();
  await expect(rowOf("Runs", "cdn-prod")).toContainText("Failed");
  await expect(rowOf("Runs", "orders-prod")).toHaveCount(1);

  const workspace = page.getByRole("combobox", { name: "Workspace" });
  await workspace.fill("cdn");
  await page.getByRole("option", { name: "cdn-prod" }).click();
  await expect(workspace).toHaveValue("cdn-prod");
  await expect(rowOf("Runs", "orders-prod")).toHaveCount(0);
  await page.getByLabel("Started by me", { exact: true }).click();
  await expect(page.getByText("No run matches these filters")).toBeVisible();

  await page.getByRole("button", { name: "Clear filters" }).click();
  await expect(workspace).toHaveValue("");
  await expect(rowOf("Runs", "search-staging").first()).toBeVisible();
  await inspect(page, "runs");
  await page.getByLabel("Environment", { exact: true }).selectOption("prod");
  await expect(rowOf("Runs", "search-staging")).toHaveCount(0);
  await expect(rowOf("Runs", "orders-prod").first()).toBeVisible();
  await page.getByLabel("Search text or commit", { exact: true }).fill("nonexistent");
  await expect(page.getByText("No run matches these filters")).toBeVisible();
  await page.getByRole("button", { name: "Clear filters" }).click();
  await page.getByLabel("Trigger", { exact: true }).selectOption("Push");
  await expect(rowOf("Runs", "search-staging")).toHaveCount(0);
  await expect(rowOf("Runs", "network-staging")).toHaveCount(1);
  await page.getByLabel("Command", { exact: true }).selectOption("Destroy");
  await expect(page.getByText("No run matches these filters")).toBeVisible();

  await page.getByRole("button", { name: "Clear filters" }).click();
  await page.setViewportSize({ width: 375, height: 740 });
  await page.reload();
  await expect(page.getByLabel("Search text or commit", { exact: true })).toBeVisible();
  await expect(page.getByLabel("Trigger", { exact: true })).toBeHidden();
  await page.getByRole("button", { name: "Filters", exact: true }).click();
  await page.getByLabel("Trigger", { exact: true }).selectOption("Push");
  await expect(page.getByRole("button", { name: "Filters (1)" })).toBeVisible();
});

test("the workspace picker keeps a choice that its unfiltered list lacks", async ({ page, seeded }) => {
  // As with many workspaces, only a search finds this one.
  await page.route(
    ({ pathname, searchParams }) =>
      pathname === "/api/v1/workspaces" && searchParams.has("order") && !searchParams.has("q"),
    (route) => route.fulfill({ json: { items: [] } }),
  );
  await signIn(page, seeded.users.viewer);
  await page.goto("/u/default/runs");
  const workspace = page.getByRole("combobox", { name: "Workspace" });
  await workspace.fill("cdn");
  await page.getByRole("option", { name: "cdn-prod" }).click({ delay: 200 });
  await page.getByLabel("Started by me", { exact: true }).click();
  await expect(page.getByText("No run matches these filters")).toBeVisible();
  await expect(workspace).toHaveValue("cdn-prod");
  await expect(page).toHaveURL(/workspace=/);
});

test("a new business unit shows a checklist until its first apply", async ({ page, pageAs, unit }) => {
  await signIn(page, unit.admin);
  await page.goto(unit.path("runs"));
  await expect(page.getByText("No runs yet")).toBeVisible();
  await inspect(page, "runs-empty", { filled: false });
  await page.getByRole("link", { name: "Home", exact: true }).click();
  await expect(page.getByRole("link", { name: "Import from Git" })).toBeVisible();
  await inspect(page, "home-empty");

  const viewer = await pageAs(unit.viewer);
  await viewer.goto(unit.path());
  await expect(viewer.getByRole("listitem").filter({ hasText: "Add a workspace" })).toContainText(
    "Needs the admin role",
  );
  await expect(viewer.getByRole("main").getByRole("link")).toHaveCount(0);

  const workspace = await unit.workspace();
  const run = await unit.run(workspace, "applied", { message: MARKUP });
  await page.reload();
  await expect(page.getByRole("heading", { name: "Nothing needs attention" })).toBeVisible();
  await expect(
    page.getByRole("table", { name: "Recently applied" }).getByRole("link", { name: MARKUP }),
  ).toBeVisible();
  await expect(page.getByText("Apply your first change")).toHaveCount(0);
  const remaining = page.getByRole("region", { name: "When you need it" });
  await expect(remaining).toContainText("Register a cloud account");
  await expect(remaining).not.toContainText("Invite your team");
  await inspect(page, "home-clear", { filled: false });
  await remaining.getByRole("button", { name: "Dismiss", exact: true }).click();
  await expect(remaining).toHaveCount(0);

  // A real block needs a killed executor, and a real halt changes the catalog that all tests share.
  const overview = await data(unit.admin.api.GET("/api/v1/overview"));
  const status = { code: "blocked", reason: MARKUP, run_id: run.id, action: { kind: "unblock" }, others: [] };
  const blocked = { reason: MARKUP, at: run.created_at, run_id: run.id };
  const json = {
    ...overview,
    statuses: [{ code: "blocked", count: 12 }],
    active: { total: 1, items: [{ ...run, status: "applying", status_reason: null }] },
    halted_rollouts: [{ service: "web" }],
  };
  async function fake(target: typeof page) {
    await target.route("**/api/v1/overview", (route) => route.fulfill({ json }));
    await target.route("**/api/v1/workspaces?*", (route) =>
      route.fulfill({ json: { items: [{ ...workspace, status, blocked }] } }),
    );
  }
  await fake(page);
  await page.reload();
  await expect(page.getByText("The rollout of web has halted")).toBeVisible();
  await expect(remaining).toHaveCount(0);
  await expect(page.getByRole("table", { name: "Workspaces that need attention" })).toContainText(MARKUP);
  await expect(page.getByText("Showing 10 of 12.")).toBeVisible();
  await expect(page.getByRole("table", { name: "In progress" })).toContainText("Applying");
  await expect(page.getByText("Nothing needs attention")).toHaveCount(0);
  await inspect(page, "home-blocked", { filled: false });
  await page.getByRole("button", { name: "Unblock", exact: true }).click();
  await expect(page.getByRole("dialog")).toContainText(`Unblock ${workspace.name}?`);

  await fake(viewer);
  await viewer.reload();
  await expect(viewer.getByText("Showing 10 of 12.")).toBeVisible();
  await expect(viewer.getByRole("button", { name: /unblock/i })).toHaveCount(0);
});
