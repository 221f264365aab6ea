import { byId, data, expect, getRun, signIn, stacks, test, waitForRun } from "./harness";
import { inspect } from "./inspect";
import { MARKUP } from "./page";

test("a viewer finds workspaces by filter and by location", async ({ page, seeded }) => {
  await signIn(page, seeded.users.viewer);
  await page.goto("/u/default/workspaces");
  const rows = page.getByRole("table", { name: "Workspaces" }).locator("tbody tr");
  await expect(rows.filter({ hasText: "global/dns" })).toContainText("Locked");
  await expect(rows.filter({ hasText: "cdn-prod" })).toContainText("Failed");
  await expect(page.getByRole("button", { name: "Start run" })).toHaveCount(0);
  await expect(page.getByRole("link", { name: "Import from Git" })).toHaveCount(0);
  await inspect(page, "workspaces");

  await expect(page.getByRole("group", { name: "Bulk actions" })).toHaveCount(0);
  await page.getByLabel("Status", { exact: true }).selectOption("Failed");
  await expect(rows.filter({ hasText: "global/dns" })).toHaveCount(0);
  await expect(rows.filter({ hasText: "cdn-prod" })).toBeVisible();
  await page.getByRole("button", { name: "Clear filters" }).click();
  await page.getByLabel("Kind", { exact: true }).selectOption("Helm");
  await expect(rows).toHaveText([/storefront-prod/, /storefront-staging/]);
  await page.getByLabel("Status", { exact: true }).selectOption("Drifted");
  await expect(rows).toHaveText([/storefront-staging/]);
  await page.getByLabel("Locked", { exact: true }).click();
  await expect(page.getByText("No workspace matches these filters")).toBeVisible();
  await page.getByRole("button", { name: "Clear filters" }).click();
  await page.getByLabel("Search by name", { exact: true }).fill("NETWORK");
  await page.getByLabel("Environment", { exact: true }).selectOption("prod");
  await expect(rows).toHaveText([/network-prod/]);
  await page.getByRole("button", { name: "Clear filters" }).click();

  await page.getByRole("button", { name: "Tree", exact: true }).click();
  await page.getByRole("link", { name: "aws/prod/eu-west-1 2" }).click();
  await page.reload();
  await expect(rows).toHaveText([/network-prod/, /orders-prod/]);
  await inspect(page, "workspaces-tree");

  await page.keyboard.press("Control+k");
  await page.getByLabel("Page, workspace, resource or commit", { exact: true }).fill("terraform_data");
  await page
    .getByRole("menuitem", { name: /Resource ·/ })
    .first()
    .click();
  await expect(page).toHaveURL(/workspaces\/[\da-f-]{36}\/resource\?address=/);

  await page.goto("/u/default/workspaces/import");
  await expect(page.getByText("Only an admin of this business unit can add workspaces.")).toBeVisible();
});

test("an admin creates workspaces and starts a run with a secret variable", async ({
  page,
  unit,
  seeded,
}) => {
  const { url } = unit.repository({
    "main.tf": `variable "key" {}\n${stacks.basic({ count: 2 })["main.tf"]}`,
  });
  const cluster = await unit.cluster();
  await signIn(page, unit.admin);
  await page.goto(unit.path("workspaces"));
  await expect(page.getByText("No workspaces yet")).toBeVisible();
  await inspect(page, "workspaces-empty", { filled: false });

  async function describe(name: string) {
    await page.getByRole("link", { name: "New workspace" }).click();
    await page.getByLabel("Name", { exact: true }).fill(name);
    await page.getByLabel("Environment", { exact: true }).fill("dev");
    await page.getByLabel("Repository URL", { exact: true }).fill(url);
  }
  async function create() {
    await page.getByRole("button", { name: "Create workspace" }).click();
    await page.waitForURL(/workspaces\/[\da-f-]{36}/);
    const id = new URL(page.url()).pathname.split("/").at(-1) ?? "";
    await page
      .getByRole("navigation", { name: "Main" })
      .getByRole("link", { name: "Workspaces", exact: true })
      .click();
    return data(unit.admin.api.GET("/api/v1/workspaces/{id}", byId(id)));
  }

  await describe("app");
  await page.getByLabel("Tags", { exact: true }).fill(`team=${MARKUP}`);
  const fold = page.getByText("Tool and var files");
  await fold.click();
  await page.getByLabel("Tool", { exact: true }).selectOption(seeded.tool);
  await page.getByLabel("Var files", { exact: true }).fill("../outside.tfvars");
  await fold.click();
  await page.getByRole("button", { name: "Create workspace" }).click();
  await expect(page.getByLabel("Var files", { exact: true })).toBeFocused();
  await expect(page.getByRole("alert")).toContainText("outside.tfvars");
  await inspect(page, "workspaces-new");
  await page.getByLabel("Var files", { exact: true }).clear();
  expect(await create()).toMatchObject({ name: "app", kind: "terraform", tags: { team: MARKUP } });

  await describe("chart");
  await page.getByLabel("Kind", { exact: true }).selectOption("helm");
  await page.getByLabel("Directory", { exact: true }).fill("chart");
  await page.getByLabel("Kubernetes cluster", { exact: true }).selectOption("local");
  expect(await create()).toMatchObject({ name: "chart", kind: "helm", cluster_id: cluster.id });

  await page.getByLabel("Tag", { exact: true }).selectOption(`team:${MARKUP}`);
  await expect(page.getByRole("link", { name: /chart/i })).toHaveCount(0);
  await expect(page.getByRole("cell", { name: `team=${MARKUP}` })).toBeVisible();
  await page.getByRole("button", { name: "Apply in app" }).click();
  const dialog = page.getByRole("dialog");
  // The notice moves the fields below it, and would make a click miss.
  await expect(dialog).toContainText("1 required variable has no value");
  await dialog.getByRole("radio", { name: "Plan", exact: true }).check();
  await dialog.getByLabel("Message", { exact: true }).fill(MARKUP);
  await dialog.getByRole("button", { name: "Add variable" }).click();
  await dialog.getByLabel("Name", { exact: true }).fill("not a name");
  await dialog.getByLabel("Value", { exact: true }).fill("first line\nsecond line");
  await dialog.getByLabel("Secret", { exact: true }).check();
  await dialog.getByText("More options").click();
  await dialog.getByLabel("Targets", { exact: true }).fill("terraform_data.server[0]");
  await dialog.getByRole("button", { name: "Start plan" }).click();
  await expect(
    dialog.getByRole("group", { name: "Variables for this run" }).getByRole("alert"),
  ).toBeVisible();
  await inspect(page, "runs-start");
  await dialog.getByLabel("Name", { exact: true }).fill("key");
  await dialog.getByRole("button", { name: "Start plan" }).click();
  await page.waitForURL(/runs\/[\da-f-]{36}/);

  const id = new URL(page.url()).pathname.split("/").at(-1) ?? "";
  await waitForRun(unit.admin.api, id, "planned");
  expect(await getRun(unit.admin.api, id)).toMatchObject({ message: MARKUP, plan_summary: { add: 1 } });
  const variables = await data(unit.admin.api.GET("/api/v1/runs/{id}/variables", byId(id)));
  expect(variables.items).toMatchObject([{ key: "key", is_secret: true }]);

  const jump = async (text: string, item: RegExp) => {
    await page.keyboard.press("Control+k");
    await page.getByLabel("Page, workspace, resource or commit", { exact: true }).fill(text);
    await page.getByRole("menuitem", { name: item }).click();
  };
  await jump("slack", /Integrations/);
  await expect(page).toHaveURL(unit.path("settings/integrations"));
  await jump((await getRun(unit.admin.api, id)).commit_sha?.slice(0, 7) ?? "", /Plan of app/);
  await expect(page).toHaveURL(unit.path(`runs/${id}`));
});

test("an admin chooses among hundreds of directories and imports them", async ({ page, unit }) => {
  const code = 'resource "terraform_data" "main" {}\n';
  const teams = Array.from({ length: 300 }, (_, n) => [`teams/team-${n}/dev/main.tf`, code]);
  const repository = unit.repository({
    ...Object.fromEntries(teams),
    "account-123456789012/eu-west-1/prod/network/main.tf": `terraform {\n backend "s3" { bucket = "${MARKUP}" }\n}\n${code}`,
    "billing/main.tf": `variable "owner" {}\nprovider "aws" { region = "eu-north-1" }\n${code}`,
    "dns/main.tf": code,
    "modules/queue/main.tf": code,
  });
  await unit.workspace({ name: "old-dns", repository, tf_working_dir: "dns" });
  await signIn(page, unit.admin);
  await page.goto(unit.path("workspaces/import"));
  await page.getByLabel("Repository URL", { exact: true }).fill(repository.url);
  await page.getByLabel("Branch or tag", { exact: true }).fill("missing");
  await page.getByRole("button", { name: "Scan repository" }).click();
  await expect(page.getByRole("alert")).toContainText("no such branch");
  await inspect(page, "import-source", { filled: false });
  await page.getByLabel("Branch or tag", { exact: true }).clear();
  await page.getByRole("button", { name: "Scan repository" }).click();

  await expect(page.getByText("Showing 50 of 303.")).toBeVisible();
  await page.reload();
  const row = (text: string) => page.getByRole("row").filter({ hasText: text });
  await expect(row("old-dns")).toContainText("Already imported");
  await expect(page.getByRole("checkbox", { name: "old-dns" })).toBeDisabled();
  await expect(row("prod/network")).toContainText(MARKUP);
  await expect(row("billing")).toContainText("Guess");
  await expect(row("billing")).toContainText("Proposed: eu-north-1");
  await row("billing").getByText("Needs: variable, account").click();
  await expect(page.getByText("plumb var set owner VALUE --workspace billing")).toBeVisible();
  await inspect(page, "import-choose");
  await page.getByRole("button", { name: "Accept 1 proposed location" }).click();

  await page.getByLabel("Search by name or path", { exact: true }).fill("teams/");
  await expect(page.getByText("Includes 2 that the filters hide.")).toBeVisible();
  await page.getByRole("button", { name: "Deselect all" }).click();
  await page.getByLabel("Search by name or path", { exact: true }).fill("team-29");
  await page.getByRole("button", { name: "Select all 11" }).click();
  await page.getByRole("button", { name: "Edit 11 selected" }).click();
  await page.getByRole("dialog").getByLabel("Region", { exact: true }).fill("us-east-2");
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await page.getByLabel("Search by name or path", { exact: true }).clear();

  async function importBillingAs(environment: string) {
    await page.getByRole("button", { name: "Edit billing" }).click();
    await page.getByRole("dialog").getByLabel("Environment", { exact: true }).fill(environment);
    await page.getByRole("button", { name: "Save", exact: true }).click();
    await page.getByRole("button", { name: "Import 13 workspaces" }).click();
  }
  await importBillingAs("not valid!");
  await expect(page.getByRole("alert")).toContainText("Correct billing (billing), environment");
  await importBillingAs("staging");

  await expect(page.getByText("Imported 13 workspaces")).toBeVisible();
  await expect(page.getByText(`plumb workspace adopt network --business-unit ${unit.slug}`)).toBeVisible();
  await expect(row("billing")).toContainText("staging");
  const link = (name: string) => row("billing").getByRole("link", { name });
  await expect(link("billing")).toHaveAttribute("href", /workspaces\/[\da-f-]{36}$/);
  await row("billing").getByRole("button", { name: "Select an account" }).click();
  await page.getByRole("button", { name: "Register account" }).click();
  const registering = page.getByRole("dialog", { name: "Register AWS account" });
  await registering.getByRole("button", { name: "Cancel", exact: true }).click();
  const selecting = page.getByRole("dialog", { name: "Select the AWS account" });
  await expect(selecting.getByRole("combobox", { name: "AWS account" })).toBeVisible();
  await selecting.getByRole("button", { name: "Close", exact: true }).click();
  await inspect(page, "import-result");
  await page.getByRole("button", { name: "Plan all" }).click();
  await expect(page.getByRole("dialog", { name: "Plan 13 workspaces" })).toContainText("unfinished setup");
  await page.keyboard.press("Escape");
  await page.getByRole("link", { name: "View workspaces" }).click();
  await expect(row("us-east-2")).toHaveCount(11);
  await expect(row("prod/network")).toContainText("123456789012");
  await expect(row("billing")).toContainText("eu-north-1");
});

test("an admin keeps a backend at import, and confirms a guessed environment later", async ({
  page,
  unit,
}) => {
  const { url } = unit.repository({ "billing/main.tf": 'terraform {\n backend "s3" { key = "a" }\n}\n' });
  await signIn(page, unit.admin);
  await page.goto(unit.path("workspaces/import"));
  await page.getByLabel("Repository URL", { exact: true }).fill(url);
  await page.getByRole("button", { name: "Scan repository" }).click();
  await page.getByRole("button", { name: "Edit billing" }).click();
  await page.getByRole("dialog").getByLabel("State", { exact: true }).selectOption("Keep the backend");
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await page.getByRole("button", { name: "Import 1 workspace" }).click();
  await expect(page.getByText("Imported 1 workspace")).toBeVisible();
  await expect(page.getByText("Keeps its backend")).toBeVisible();

  await page.getByRole("link", { name: "billing", exact: true }).click();
  await expect(page.getByText("The backend has no bucket")).toBeVisible();
  await expect(page.getByText("No credentials for the AWS account")).toBeVisible();
  await expect(page.getByText("The environment dev is a guess")).toBeVisible();
  await page.getByRole("button", { name: "Confirm or correct" }).click();
  await page.getByRole("button", { name: "Confirm environment" }).click();
  await expect(page.getByText("The environment dev is a guess")).toBeHidden();
});

test("the tree and an export do not present a partial load as complete", async ({ page, unit }) => {
  await unit.workspace();
  await page.route("**/workspaces/facets", async (route) => {
    const facets = (await (await route.fetch()).json()) as object;
    await route.fulfill({ json: { ...facets, total: 4, truncated: true } });
  });
  await page.route("**/user-names?*", (route) => route.fulfill({ status: 400, json: {} }));
  await signIn(page, unit.admin);
  await page.goto(unit.path("workspaces?view=tree"));
  const tree = page.getByRole("navigation", { name: "Locations" });
  await expect(tree).toContainText(/No AWS account 1\+.*leaves out the folders of 3 workspaces/);

  await page.goto(unit.path("audit"));
  await page.getByRole("button", { name: "Export CSV" }).click();
  await expect(page.getByRole("dialog")).toContainText("The export failed, and no file was saved.");
  await page.unrouteAll({ behavior: "ignoreErrors" });
});
