import { createWorkspace } from "../seed/lib/workspaces";
import { anyVersion, byId, data, expect, signIn, stacks, test } from "./harness";
import { inspect } from "./inspect";
import { button } from "./page";

const WORKSPACES = 200;
const WRITERS = 10;

test("bulk actions on 200 workspaces show progress and the result for each", async ({ page, unit }) => {
  const { api } = unit.admin;
  const { url } = unit.repository();
  const ids: string[] = [];
  for (let first = 0; first < WORKSPACES; first += WRITERS) {
    const names = Array.from({ length: WRITERS }, (_, n) => `app-${String(first + n).padStart(3, "0")}`);
    const created = names.map((name) =>
      createWorkspace(api, { name, environment: "dev", repo_url: url, tf_working_dir: name }),
    );
    ids.push(...(await Promise.all(created)).map(({ id }) => id));
  }
  const [edited = "", limited = "", held = ""] = ids;
  const list = async (query: { tag?: string } = {}) =>
    (await data(api.GET("/api/v1/workspaces", { params: { query: { ...query, limit: WORKSPACES } } }))).items;

  await signIn(page, unit.admin);
  await page.goto(unit.path("runs"));
  await page
    .getByRole("navigation", { name: "Main" })
    .getByRole("link", { name: "Workspaces", exact: true })
    .click();
  const bar = page.getByRole("group", { name: "Bulk actions" });
  const dialog = page.getByRole("dialog", { name: /200 workspaces/ });
  const results = dialog.getByRole("table", { name: "Results" }).locator("tbody tr");
  const press = (name: string) => dialog.getByRole("button", { name, exact: true }).click();

  await test.step("select by keyboard, by page and by filter", async () => {
    await bar.getByLabel("Select the 50 shown", { exact: true }).focus();
    for (const key of ["ArrowDown", "Space", "ArrowDown", "Space", "Home"]) await page.keyboard.press(key);
    await expect(bar).toContainText("2 selected");
    await page.keyboard.press("Space");
    await expect(bar).toContainText("50 selected");
    await page.getByLabel("Status", { exact: true }).selectOption("Not applied");
    await expect(bar.getByLabel("Select the 50 shown", { exact: true })).not.toBeChecked();
    await bar.getByRole("button", { name: "Select all that match (up to 1,000)" }).click();
    await expect(bar).toContainText("200 selected, 150 not shown");
  });

  await test.step("tags survive a concurrent edit and the rate limit", async () => {
    const disturbed = new Set<string>();
    await page.route(new RegExp(`/workspaces/(${edited}|${limited})$`), async (route) => {
      const request = route.request();
      if (request.method() !== "PUT" || disturbed.has(request.url())) return route.continue();
      disturbed.add(request.url());
      if (request.url().endsWith(limited)) {
        return route.fulfill({ status: 429, headers: { "Retry-After": "1" }, json: {} });
      }
      const params = { path: { id: edited }, header: anyVersion };
      await api.PUT("/api/v1/workspaces/{id}", { params, body: { tags: { owner: "ada" } } });
      return route.continue();
    });
    await bar.getByRole("button", { name: "Edit tags" }).click();
    await dialog.getByLabel("Add or replace", { exact: true }).fill("team=core");
    await press("Edit the tags of 200 workspaces");
    await expect(dialog.getByRole("status")).toHaveText("200 done");
    const tagged = await list({ tag: "team:core" });
    expect([tagged.length, disturbed.size]).toEqual([WORKSPACES, 2]);
    expect(tagged.find(({ id }) => id === edited)?.tags).toEqual({ owner: "ada", team: "core" });
    await press("Done");
  });

  await test.step("locking warns before leaving, and can be cancelled and retried", async () => {
    await unit.operator.api.POST("/api/v1/workspaces/{id}/lock", { ...byId(held), body: { reason: "Mine" } });
    let release = () => {};
    const released = new Promise<void>((resolve) => (release = resolve));
    await page.route("**/lock", (route) => released.then(() => route.continue()));
    await bar.getByRole("button", { name: "Lock", exact: true }).click();
    await dialog.getByLabel("Reason", { exact: true }).fill("Migration");
    await press("Lock 200 workspaces");
    await expect(dialog.getByText("0 of 200", { exact: true })).toBeVisible();
    await expect(results.filter({ hasText: "In progress" })).toHaveCount(4);
    await page.evaluate(() => history.back());
    await page.getByRole("button", { name: "Stay", exact: true }).click();
    await press("Cancel the rest");
    release();
    await expect(dialog.getByRole("status")).toHaveText("1 failed, 196 cancelled, 3 done");
    await press("Retry 197 workspaces");
    await expect(dialog.getByRole("status")).toHaveText("1 failed, 199 done");
    await expect(results.first()).toContainText(/app-002.*Failed.*Mine/);
    await inspect(page, "workspaces-bulk");
    await press("Show more");
    await press("Show more");
    await expect(results).toHaveCount(WORKSPACES);
    expect((await list()).filter(({ locked }) => locked?.reason === "Migration")).toHaveLength(199);
  });
});

test("a bulk plan counts the runs that fail after their start, and lists them first", async ({
  page,
  unit,
}) => {
  await unit.workspace({ name: "app" });
  await unit.workspace({ name: "broken", files: stacks.broken() });
  await signIn(page, unit.operator);
  await page.goto(unit.path("workspaces"));
  await page.getByLabel("Select the 2 shown", { exact: true }).check();
  await button(page, "Plan").click();
  await button(page, "Plan 2 workspaces").click();
  const dialog = page.getByRole("dialog");
  await expect(dialog.getByRole("status")).toHaveText("2 started, 1 run failed since");
  await expect(dialog.locator("tbody tr").first()).toContainText(/broken.*Failed/);
});
