import type { Page } from "@playwright/test";
import { navigationOf } from "../src/app/navigation";
import { expect, signIn, test } from "./harness";
import { inspect } from "./inspect";

/** The entries of a business unit. */
const PAGES = navigationOf(false)
  .flat()
  .filter(({ page }) => !page.startsWith("/"));
/** The verbs of controls that change something. */
const CHANGES =
  /^(accept|add|apply|approve|archive|break|cancel|change|check (all|now)|comment|connect|create|delete|disable|discard|edit|extend|force|freeze|ignore|import|invite|lock|new|order|pause|plan again|promote|reject|release|remove|repair|replay|reset|restore|resume|retry|revoke|roll back|rotate|save|scan|set up|start|sync|unblock|unlock|waive)\b/i;
/** Requests that every viewer can make. Reading declarations is a POST because it starts a task. */
const READ_ONLY_POSTS = /\/(refresh|presence|variables\/check|workspaces\/[\da-f-]{36}\/declarations)$/;

async function settle(page: Page): Promise<void> {
  await expect(page.locator("h1")).toBeVisible();
  await expect(page.getByText("Loading…", { exact: true })).toHaveCount(0);
}

/** Calls `check` on the page as it opens and on each of its tabs. */
async function eachTab(page: Page, check: () => Promise<void>): Promise<void> {
  await settle(page);
  await check();
  for (const tab of await page.getByRole("tab").all()) {
    await tab.click();
    await expect(tab).toHaveAttribute("aria-selected", "true");
    await settle(page);
    await check();
  }
}

test("a viewer is offered no change and is refused no request", async ({ page, seeded }) => {
  const unexpected: string[] = [];
  page.on("response", (response) => {
    const { pathname } = new URL(response.url());
    const isWrite = response.request().method() !== "GET" && !READ_ONLY_POSTS.test(pathname);
    if (isWrite || response.status() === 403) unexpected.push(`${response.status()} ${pathname}`);
  });
  await signIn(page, seeded.users.viewer);
  for (const path of [
    ...PAGES.flatMap(({ page, peers = [] }) => [page, ...peers.map((peer) => peer.page)]),
    "audit",
    "modules/usage",
    `runs/${seeded.runs.flagship}`,
    `runs/${seeded.runs.policyBlocked}`,
    `workspaces/${seeded.workspaces["orders-prod"]}`,
    `workspaces/${seeded.workspaces.dns}`,
    `policies/${Object.values(seeded.policies)[0]}`,
    `services/instances/${Object.values(seeded.instances)[0]}`,
  ]) {
    await page.goto(`/u/default/${path}`);
    await eachTab(page, async () => {
      const offered = page.getByRole("main").getByRole("button", { name: CHANGES, disabled: false });
      expect.soft(await offered.allInnerTexts(), page.url()).toEqual([]);
      for (const menu of await page
        .getByRole("main")
        .getByRole("button", { name: /actions/i })
        .all()) {
        await menu.click();
        await expect(page.getByRole("menu")).toBeVisible();
        expect
          .soft(await page.getByRole("menuitem", { name: CHANGES }).allInnerTexts(), page.url())
          .toEqual([]);
        await page.keyboard.press("Escape");
      }
    });
  }
  await page.goto("/admin");
  await expect(page.getByText("Only superadmins")).toBeVisible();
  expect(unexpected).toEqual([]);
});

test("two units never show each other's data", async ({ page, pageAs, seeded }) => {
  await signIn(page, seeded.users.admin);
  await page.goto("/u/default/workspaces");
  await expect(page.getByRole("link", { name: "orders-prod" })).toBeVisible();
  const visit = (label: string) =>
    page.getByRole("navigation", { name: "Main" }).getByRole("link", { name: label, exact: true }).click();
  async function visitAll() {
    for (const { label, peers = [] } of PAGES) {
      await visit(label);
      await settle(page);
      for (const peer of peers) {
        await page.getByRole("main").getByRole("link", { name: peer.label, exact: true }).click();
        await settle(page);
      }
    }
  }
  // Fills the cache with this unit's data.
  await visitAll();

  // Records any moment at which a page of one unit shows a name of the other.
  await page.evaluate(() => {
    const main = document.querySelector("main") as HTMLElement;
    new MutationObserver(() => {
      const foreign = location.pathname.startsWith("/u/payments") ? /orders-prod|storefront/ : /ledger-prod/;
      if (foreign.test(main.textContent ?? "")) document.body.dataset.leak = location.pathname;
    }).observe(main, { childList: true, subtree: true });
  });
  await page.getByRole("button", { name: /^Business unit:/ }).click();
  await page.getByRole("menuitem", { name: /payments/ }).click();
  await visitAll();
  await visit("Workspaces");
  await expect(page.getByRole("link", { name: "ledger-prod" })).toBeVisible();
  expect(await page.locator("body").getAttribute("data-leak")).toBeNull();

  await page.goto(`/u/payments/runs/${seeded.runs.flagship}`);
  await expect(page.getByText("This run does not exist in this business unit")).toBeVisible();
  await page.goto(`/workspaces/${seeded.payments.workspace}`);
  await expect(page).toHaveURL(`/u/payments/workspaces/${seeded.payments.workspace}`);

  const outsider = await pageAs(seeded.users.viewer);
  for (const path of [
    "/u/payments/workspaces",
    `/workspaces/${seeded.payments.workspace}`,
    "/no/such/page",
  ]) {
    await outsider.goto(path);
    await expect(outsider.getByRole("heading", { name: "Not found" })).toBeVisible();
  }
  await inspect(outsider, "not-found", { filled: false });
});

test("the page says when the API is down, and recovers", async ({ page, seeded }) => {
  await signIn(page, seeded.users.viewer);
  await page.goto("/u/default/runs");
  await settle(page);

  await page.route("**/api/**", (route) => route.abort("connectionrefused"));
  await page.getByRole("link", { name: "Workspaces", exact: true }).click();
  await expect(page.getByText("Plumbline is unavailable")).toBeVisible();
  await inspect(page, "outage", { filled: false });

  // A proxy's error page, with the API down from the start of the page load.
  await page.route("**/api/**", (route) => route.fulfill({ status: 502, body: "<h1>Bad Gateway</h1>" }));
  await page.reload();
  await expect(page.getByText("Plumbline is unavailable")).toBeVisible();

  await page.unrouteAll();
  await expect(page.getByRole("link", { name: "orders-prod" })).toBeVisible();
  await expect(page.getByText("Plumbline is unavailable")).toBeHidden();
});

test("a tab that misses a file after a deployment reloads", async ({ page, seeded }) => {
  await signIn(page, seeded.users.viewer);
  await page.goto("/u/default/runs");
  await settle(page);
  await page.route("**/assets/AccountPage-*.js", (route) => route.fulfill({ status: 404 }), { times: 1 });
  await page.getByRole("button", { name: /^Signed in as/ }).click();
  await page.getByRole("menuitem", { name: "Account" }).click();
  await expect(page.getByRole("heading", { name: "Account", level: 1 })).toBeVisible();
});

test("Ctrl-K jumps to a workspace, and presence shows who else is here", async ({ page, pageAs, unit }) => {
  const workspace = await unit.workspace({ name: "edge-router" });
  await unit.admin.api.POST("/api/v1/presence", { body: { bu_slug: unit.slug } });
  await signIn(page, unit.operator);
  await page.goto(unit.path("runs"));
  await expect(page.getByRole("img", { name: "Also here: Example Admin" })).toBeVisible();
  const colleague = await pageAs(unit.viewer);
  await colleague.goto(unit.path("runs"));
  await expect(colleague.getByRole("img", { name: /Also here:.*Example Operator/ })).toBeVisible();

  await page.keyboard.press("Control+k");
  await page.getByLabel("Page, workspace, resource or commit", { exact: true }).pressSequentially("edge");
  await expect(page.getByRole("menuitem", { name: /edge-router/ })).toBeVisible();
  await inspect(page, "jump");
  await page.keyboard.press("Enter");
  await expect(page).toHaveURL(unit.path(`workspaces/${workspace.id}`));
});
