import { readFileSync } from "node:fs";
import { type Api, apiAs, data, expect, signIn, test as base } from "./harness";
import { startFakeAws } from "./harness/fake-aws";
import { inspect } from "./inspect";
import { MARKUP } from "./page";

const ACCOUNT = "123456789012";
const queue = (name: string) => `arn:aws:sqs:eu-west-1:${ACCOUNT}:${name}`;
const DEBUG_LOGS = `arn:aws:logs:eu-west-1:${ACCOUNT}:log-group:/shop/debug`;
const DATABASE = `arn:aws:rds:eu-west-1:${ACCOUNT}:db:reports`;
const TOPIC = `arn:aws:sns:us-east-1:${ACCOUNT}:billing`;

const LISTINGS = {
  "eu-west-1": {
    [queue("orders")]: { team: "shop" },
    [queue("refunds")]: { team: "shop" },
    [queue("scratch-1")]: { team: "sandbox" },
    [queue("scratch-2")]: { team: "sandbox" },
    [queue("stack-events")]: { "aws:cloudformation:stack-name": "events" },
    [DEBUG_LOGS]: { Name: MARKUP, team: "shop" },
    [DATABASE]: { Name: "Reports" },
  },
  "us-east-1": { [TOPIC]: { team: "finance" } },
};

const test = base.extend<{ aws: Awaited<ReturnType<typeof startFakeAws>> }>({
  // eslint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from its first parameter.
  aws: async ({}, provide) => {
    const aws = await startFakeAws(ACCOUNT, LISTINGS);
    await provide(aws);
    aws.stop();
  },
});

/** Creates the workspace `shop`, whose state contains two of the queues. */
async function createShop(url: string, api: Api, repositoryUrl: string): Promise<void> {
  const place = { aws_account_id: ACCOUNT, region: "eu-west-1" };
  const body = { name: "shop", environment: "dev", repo_url: repositoryUrl, ...place };
  const { id } = await data(
    api.POST("/api/v1/workspaces", { body: { ...body, state_writes: "runs_and_people" } }),
  );
  const key = await data(api.POST("/api/v1/api-keys", { body: { name: "state", capability: "admin" } }));
  const resources = ["orders", "refunds"].map((name) => ({
    mode: "managed",
    type: "aws_sqs_queue",
    name,
    provider: 'provider["registry.terraform.io/hashicorp/aws"]',
    instances: [{ schema_version: 0, attributes: { id: name, arn: queue(name) } }],
  }));
  const response = await fetch(`${url}/api/v1/state/${id}`, {
    method: "POST",
    headers: { Authorization: `Basic ${btoa(`terraform:${key.token}`)}` },
    body: JSON.stringify({
      version: 4,
      terraform_version: "1.11.4",
      serial: 1,
      lineage: "shop",
      outputs: {},
      resources,
    }),
  });
  expect(response.status, await response.text()).toBe(200);
}

test("an admin scans an account, ignores some assets and imports others", async ({
  page,
  aws,
  startEmpty,
}) => {
  const own = await startEmpty({ args: ["--sts-endpoint", aws.url, "--aws-inventory-endpoint", aws.url] });
  const api = await apiAs(own.url, own.superadmin, "default");
  const keys = { access_key_id: "AKIAIOSFODNN7EXAMPLE", secret_access_key: "not-a-secret-access-key" };
  await api.POST("/api/v1/aws-accounts", {
    body: { account_id: ACCOUNT, name: "shop", default_region: "eu-west-1", ...keys },
  });
  await createShop(own.url, api, `${aws.url}/shop.git`);
  const openTab = (name: string) => page.getByRole("tab", { name }).click();
  const dialog = page.getByRole("dialog");
  const assets = page.getByRole("table", { name: "Assets" }).locator("tbody tr");

  await signIn(page, own.superadmin, own.url);
  await page.goto(`${own.url}/u/default/inventory`);
  await page.getByRole("button", { name: "Scan now" }).click();
  await expect(page.getByRole("heading", { name: "28% codified" })).toBeVisible();
  await expect(page.getByTitle(/^Unmanaged: /).first()).toHaveCSS("background-color", "rgba(0, 0, 0, 0)");

  await test.step("a rule is created after a dry run of its final pattern", async () => {
    await page.getByRole("link", { name: "Ignore rules" }).click();
    await page.getByRole("button", { name: "New ignore rule" }).click();
    await dialog.getByLabel("Match by", { exact: true }).selectOption("Tag");
    const preview = async (pattern: string) => {
      await dialog.getByLabel("Pattern", { exact: true }).fill(pattern);
      await dialog.getByRole("button", { name: "Preview matches" }).click();
    };
    await preview("*");
    await expect(dialog.getByLabel("Pattern", { exact: true })).toHaveAccessibleDescription(
      /more than wildcards/,
    );
    await preview("team=nobody");
    await expect(dialog).toContainText("would ignore no asset");
    await preview("team=sand*");
    await expect(dialog).toContainText("would ignore 2 assets");
    await expect(dialog).toContainText(queue("scratch-1"));
    await dialog.getByLabel("Note", { exact: true }).fill(MARKUP);
    await inspect(page, "inventory-rule-dialog", { filled: false });
    await dialog.getByRole("button", { name: "Create rule" }).click();
    await expect(page.getByRole("row", { name: "team=sand*" })).toContainText(MARKUP);
    await inspect(page, "inventory-rules");
    await page.goBack();
  });

  await test.step("the charts show its effect and lead to the assets", async () => {
    await openTab("Coverage");
    await expect(page.getByRole("heading", { name: "40% codified" })).toBeVisible();
    await expect(page.getByRole("row", { name: "sqs:queue" })).toContainText("100%");
    await inspect(page, "inventory-coverage");
    await page.getByLabel("Group by", { exact: true }).selectOption("By account");
    await expect(page.getByRole("row", { name: ACCOUNT })).toContainText("40%");
    await page.getByLabel("Group by", { exact: true }).selectOption("By region");
    await page.getByRole("link", { name: "us-east-1" }).click();
    await expect(assets).toHaveText([new RegExp(TOPIC)]);
  });

  await test.step("one asset is ignored", async () => {
    await page.getByRole("button", { name: `Actions for ${TOPIC}` }).click();
    await page.getByRole("menuitem", { name: "Ignore" }).click();
    await dialog.getByRole("button", { name: "Preview matches" }).click();
    await expect(dialog).toContainText("would ignore 1 asset");
    await dialog.getByRole("button", { name: "Create rule" }).click();
    await expect(assets).toContainText(["Ignored"]);
    await page.getByRole("button", { name: "Clear filters" }).click();
    await expect(assets).toHaveCount(8);
  });

  await test.step("the unmanaged assets become import blocks", async () => {
    await page.getByLabel("Select the 2 unmanaged assets shown", { exact: true }).check();
    await inspect(page, "inventory-assets");
    await page.getByRole("button", { name: "Import blocks (2)" }).click();
    await expect(dialog).toContainText("No block for 1 asset");
    await inspect(page, "inventory-import-dialog");
    const download = page.waitForEvent("download");
    await dialog.getByRole("button", { name: "Download imports.tf" }).click();
    const file = readFileSync(await (await download).path(), "utf8");
    expect(file).toMatch(/import \{\s+to = aws_cloudwatch_log_group\.\w+\s+id = "\/shop\/debug"/);
    await dialog.getByRole("button", { name: "Close", exact: true }).click();

    await page.getByLabel("Search ID, name or address", { exact: true }).fill("debug");
    await expect(page.getByRole("button", { name: "Import blocks (1)" })).toBeVisible();
    await page.getByRole("button", { name: `Actions for ${DEBUG_LOGS}` }).click();
    await page.getByRole("menuitem", { name: "Details" }).click();
    await expect(page.getByRole("dialog", { name: MARKUP })).toContainText("team=shop");
    await dialog.getByRole("button", { name: "Close", exact: true }).click();
  });

  await test.step("a deleted rule no longer applies", async () => {
    await page.goto(`${own.url}/u/default/inventory?tab=rules`);
    await page.getByRole("button", { name: "Remove tag team=sand*" }).click();
    await dialog.getByRole("button", { name: "Remove exception" }).click();
    await expect(dialog).toHaveCount(0);
    await page.goBack();
    await openTab("Coverage");
    await page.getByRole("link", { name: "4 Unmanaged" }).click();
    await expect(assets).toHaveCount(4);
  });

  await test.step("a denied scan keeps the listing and says why it is stale", async () => {
    aws.deniedRegions.add("us-east-1");
    await page.getByRole("button", { name: "Scan now" }).click();
    await page.getByRole("link", { name: "View the scans" }).click();
    await expect(page.getByRole("row", { name: "us-east-1" })).toContainText(/Stale.*AccessDenied/);
    await expect(page.getByRole("row", { name: "eu-west-1" })).toContainText("Current");
    await inspect(page, "inventory-scans");
  });
});

test("without a cloud account, every tab says what to do", async ({ page, unit }) => {
  await signIn(page, unit.operator);
  await page.goto(unit.path("inventory"));
  for (const [tab, text] of [
    ["Coverage", "No cloud account has been scanned"],
    ["Assets", "No cloud account has been scanned"],
    ["State resources", "No resources in any state"],
    ["Scans", "No cloud account has been scanned"],
    ["Settings", "Minutes between scans"],
  ] as const) {
    await page.getByRole("tab", { name: tab }).click();
    await expect(page.getByRole("tabpanel", { name: tab })).toContainText(text);
    await inspect(page, `inventory-${tab.toLowerCase().replace(" ", "-")}-empty`, { filled: false });
  }
  await page.getByRole("button", { name: "Scan now" }).click();
  await expect(page.getByRole("dialog")).toContainText("There is no cloud account to scan");
});

test("a viewer finds the workspace that manages a resource", async ({ page, seeded }) => {
  await signIn(page, seeded.users.viewer);
  await page.goto("/u/default/inventory?tab=resources");
  const rows = page.getByRole("table", { name: "State resources" }).locator("tbody tr");
  await expect(rows.filter({ hasText: "orders-prod" })).not.toHaveCount(0);
  await expect(page.getByRole("button", { name: "Scan now" })).toHaveCount(0);
  await inspect(page, "inventory-resources");
  await page.getByLabel("Search address, ID or name", { exact: true }).fill("module.network");
  await expect(rows.filter({ hasNotText: "module.network" })).toHaveCount(0);
  await page.getByRole("link", { name: "network-staging" }).first().click();
  await expect(page).toHaveURL(new RegExp(`${seeded.workspaces["network-staging"]}\\?tab=resources`));
});
