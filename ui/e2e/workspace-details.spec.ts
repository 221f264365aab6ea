import { readFile } from "node:fs/promises";
import type { Page } from "@playwright/test";
import { anyVersion, byId, data, expect, signIn, stacks, test } from "./harness";
import { inspect } from "./inspect";
import { button, dialog, field, MARKUP, openTab, row, submit } from "./page";

async function choose(page: Page, object: string, action: string): Promise<void> {
  await button(page, `Actions for ${object}`).click();
  await page.getByRole("menuitem", { name: action }).click();
}

test("a Helm workspace's tab adds a value, and a Terraform workspace's offers none", async ({
  page,
  unit,
}) => {
  const [chart, stack] = [await unit.workspace({ kind: "helm", name: "chart" }), await unit.workspace()];
  await signIn(page, unit.admin);
  await page.goto(unit.path(`workspaces/${chart.id}`));
  await openTab(page, "Variables");
  await button(page, "Add variable").click();
  await field(page, "Key").fill("replicaCount");
  await field(page, "Value").fill("3");
  await field(page, "JSON").check();
  await submit(page, "Save variable");
  await expect(page.getByRole("table", { name: "Variables" })).toContainText(/helm:replicaCount.*3/);

  await page.goto(unit.path(`workspaces/${stack.id}?tab=variables`));
  await button(page, "Add variable").click();
  await expect(field(page, "Category").getByRole("option")).toHaveText([/Terraform/, /Environment/]);
});

test("a viewer reads every tab and can change nothing", async ({ page, seeded }) => {
  const refused: string[] = [];
  page.on("response", (response) => response.status() === 403 && refused.push(response.url()));
  await signIn(page, seeded.users.viewer);
  const views = [
    ["search-staging", "runs", "Applied"],
    ["search-staging", "resources", "terraform_data"],
    ["search-staging", "outputs", "Sensitive"],
    ["search-staging", "state", "Current"],
    ["orders-prod", "variables", "Overrides production-defaults"],
    ["network-prod", "schedules", "Drift check"],
    ["network-staging", "settings", "Runs from GitOn"],
    ["orders-prod", "rules", "needs 2 approvers"],
    ["storefront-staging", "release", "Revision\\d.*(ConfigMap|Deployment) "],
    ["storefront-staging", "drift", "ConfigMap|Deployment"],
  ] as const;
  for (const [name, tab, text] of views) {
    await page.goto(`/u/default/workspaces/${seeded.workspaces[name]}?tab=${tab}`);
    await expect(page.getByRole("tabpanel")).toContainText(new RegExp(text));
    const changes =
      /^(Start|Lock|Add|Edit|Delete|Actions|Reveal|Roll|Download|Accept|Allow|Share|Pause|Promote|Apply|Remove)/;
    await expect(page.getByRole("main").getByRole("button", { name: changes })).toHaveCount(0);
    await inspect(page, `workspace-${tab}`);
  }
  await expect(page.getByRole("tab")).toHaveText([
    "Runs",
    "Release",
    "Variables",
    "Drift",
    "Schedules",
    "Rules",
    "Settings",
  ]);
  expect(refused).toEqual([]);
});

test("an admin sets up, shares, promotes and deletes a new workspace", async ({ page, unit }) => {
  const workspace = await unit.workspace();
  await unit.workspace({ name: "reader" });
  await signIn(page, unit.admin);
  await page.goto(unit.path(`workspaces/${workspace.id}`));
  for (const tab of ["Runs", "Resources", "Outputs", "Variables", "Drift", "Schedules", "State"]) {
    await openTab(page, tab);
    await expect(page.getByRole("tabpanel")).toContainText(`No ${tab.toLowerCase()}`);
    await inspect(page, `workspace-${tab.toLowerCase()}-empty`, { filled: false });
  }

  await page.goBack();
  await expect(page.getByRole("tab", { selected: true })).toHaveText("Schedules");
  await page.goForward();

  await button(page, "Add a description").click();
  await field(page, "Description").fill(`Storefront ${MARKUP}`);
  await submit(page, "Save description");
  await expect(page.getByText(`Storefront ${MARKUP}`)).toBeVisible();

  await button(page, "Share outputs").click();
  await page.getByRole("combobox", { name: "Workspace" }).click();
  await page.getByRole("option", { name: "reader" }).click();
  await button(dialog(page), "Share outputs").click();
  await expect(dialog(page)).toContainText("sensitive outputs");
  await submit(page, "Done");
  await expect(page.getByRole("region", { name: "Shared outputs" }).getByRole("link")).toHaveText("reader");

  await openTab(page, "Rules");
  await button(page, "Accept scan findings").click();
  await expect(page.getByRole("dialog").getByRole("alert")).toContainText("scan");
  await submit(page, "Close");

  await openTab(page, "Settings");
  await expect(page.getByRole("heading", { level: 2 })).toHaveText([
    "General",
    "Triggers",
    "Execution",
    "Deletion",
  ]);
  await inspect(page, "workspace-settings-empty", { filled: false });
  await button(page, "Edit settings").click();
  await field(page, "Tags").fill("team=web");
  await submit(page, "Save settings");
  await expect(page.getByText("team=web")).toBeVisible();
  await button(page, "Edit triggers").click();
  await field(page, "Trigger paths").fill("scripts/**");
  await submit(page, "Save triggers");
  await expect(page.getByRole("region", { name: "Git triggers" })).toContainText("scripts/**");

  await button(page, "Promote to staging").click();
  await button(page, "Promote").click();
  await expect(page.getByRole("alert")).toContainText("no applied run");
  await field(page, "Branch").fill("main");
  await button(page, "Promote").click();
  await expect(page.getByText("Started a run in the new staging workspace.")).toBeVisible();
  await submit(page, "Done");

  await button(page, "Delete workspace").click();
  await field(page, "Type “app” to confirm").fill("app");
  await submit(page, "Delete workspace");
  await expect(page).toHaveURL(unit.path("workspaces"));
  const { items } = await data(unit.admin.api.GET("/api/v1/workspaces"));
  expect(items.map(({ name, environment }) => `${name}@${environment}`).sort()).toEqual([
    "app@staging",
    "reader@dev",
  ]);
});

test("an admin compares, downloads and rolls back the state", async ({ page, unit }) => {
  const workspace = await unit.workspace();
  await unit.run(workspace, "applied");
  workspace.repository.push(`Add a server ${MARKUP}`, stacks.basic({ version: "2", count: 2 }));
  await unit.run(workspace, "applied");
  const { items } = await data(
    unit.admin.api.GET("/api/v1/workspaces/{id}/state-versions", byId(workspace.id)),
  );
  const [newest, first] = [items[0]?.serial, items.at(-1)?.serial];

  await signIn(page, unit.admin);
  await page.goto(unit.path(`workspaces/${workspace.id}?tab=state`));
  await expect(row(page, "Current")).toContainText(`Add a server ${MARKUP}`);
  await expect(row(page, "Current")).toContainText(unit.operator.name);
  await page.getByRole("link", { name: `Version ${newest}` }).click();
  await expect(row(page, "server[1]")).toContainText("Added");
  await button(page, "Show attributes").click();
  await expect(page.getByRole("table", { name: "Changed attributes" })).toContainText('input.version"1""2"');
  await inspect(page, "workspace-state-diff", { filled: false });
  await submit(page, "Close");

  const download = page.waitForEvent("download");
  await button(page, `Download version ${first}`).click();
  expect(JSON.parse(await readFile(await (await download).path(), "utf8"))).toMatchObject({ serial: first });

  await button(page, `Roll back to version ${first}`).click();
  await expect(row(page, "server[1]")).toContainText("Removed");
  await inspect(page, "workspace-rollback");
  await submit(page, "Roll back state");
  await expect(row(page, "Current")).toContainText(`Restores version ${first}`);
  await expect(row(page, "Current")).toContainText(unit.admin.name);

  await openTab(page, "Outputs");
  await expect(row(page, "version")).toContainText('"1"');
  await button(page, "Reveal token").click();
  await expect(row(page, "token")).toContainText("token-1");
  await openTab(page, "Resources");
  await page.getByRole("searchbox").fill("missing");
  await expect(page.getByText("No resources match the search")).toBeVisible();
  await openTab(page, "Outputs");
  await expect(row(page, "token")).toContainText("Sensitive");
  expect(await page.content()).not.toContain("token-1");

  await openTab(page, "Resources");
  await page.getByRole("link", { name: "terraform_data.server[0]" }).click();
  await expect(page.getByRole("heading", { level: 1 })).toHaveText("terraform_data.server[0]");
  await expect(row(page, "input.size")).toContainText("t3.medium");
  await expect(row(page, "Changed by a state rollback")).toContainText(unit.admin.name);
  await expect(row(page, "Created or imported")).toContainText(unit.operator.name);
  await inspect(page, "workspace-resource");
  await button(page, "Replace").click();
  await expect(field(page, "Replace")).toHaveValue("terraform_data.server[0]");
});

test("an admin force-unlocks the state and resolves the late writes", async ({
  page,
  unit,
  installation,
}) => {
  const { id } = await unit.workspace({ state_writes: "runs_and_people" });
  const { email, password } = unit.operator;
  const tokens = await data(unit.operator.api.POST("/api/v1/auth/token", { body: { email, password } }));
  const headers = { Authorization: `Basic ${btoa(`unit/${unit.slug}:${tokens.access_token}`)}` };
  const address = `${installation.url}/api/v1/state/${id}`;
  const lock = { ID: crypto.randomUUID(), Operation: "OperationTypeApply", Who: MARKUP };
  const write = (serial: number) =>
    page.request.put(`${address}?ID=${lock.ID}`, {
      headers,
      data: { version: 4, terraform_version: "1.9.0", serial, lineage: id, outputs: {}, resources: [] },
    });
  await expect(await page.request.post(`${address}/lock`, { headers, data: lock })).toBeOK();
  await expect(await write(1)).toBeOK();

  await signIn(page, unit.admin);
  await page.goto(unit.path(`workspaces/${id}?tab=state`));
  await expect(page.getByRole("region", { name: "State lock" })).toContainText("Held");
  await button(page, "Force-unlock").click();
  await submit(page, "Force-unlock");
  await expect(page.getByText("Not held")).toBeVisible();

  for (const serial of [2, 3]) expect((await write(serial)).status()).toBe(409);
  await page.reload();
  await expect(row(page, "Unresolved")).toHaveCount(2);
  await inspect(page, "workspace-quarantine");
  await button(page, "Promote").first().click();
  await submit(page, "Promote state");
  await expect(row(page, "Current")).toContainText("Version 3");
  await expect(row(page, "Unresolved")).toHaveCount(1);
  await button(page, "Discard").click();
  await submit(page, "Discard state");
  await expect(row(page, "Discarded")).toBeVisible();
});

test("variables keep the input on errors and never show a secret", async ({ page, unit }) => {
  const { id } = await unit.workspace();
  const { api } = unit.admin;
  await api.POST("/api/v1/variables", { body: { key: "region", value: "eu-west-1" } });
  await signIn(page, unit.operator);
  await page.goto(unit.path(`workspaces/${id}?tab=variables`));

  await button(page, "Add variable").click();
  await field(page, "Key").fill("PATH");
  await field(page, "Category").selectOption("Environment variable");
  await field(page, "Value").fill("correct-horse-battery");
  await field(page, "Secret").check();
  await button(page, "Save variable").click();
  await expect(field(page, "Key")).toHaveAttribute("aria-invalid", "true");
  await expect(field(page, "Value")).toHaveValue("correct-horse-battery");
  await inspect(page, "workspace-variable-dialog", { filled: false });
  await field(page, "Key").fill("API_TOKEN");
  await submit(page, "Save variable");

  await choose(page, "API_TOKEN", "Edit");
  await expect(field(page, "Value")).toHaveValue("");
  await field(page, "Description").fill(MARKUP);
  await submit(page, "Save variable");
  await expect(row(page, "API_TOKEN")).toContainText(MARKUP);
  await expect(row(page, "API_TOKEN")).toContainText("Secret …tery");
  expect(await page.content()).not.toContain("correct-horse");

  await choose(page, "region", "Override");
  await field(page, "Value").fill("us-east-1");
  await submit(page, "Save variable");
  await expect(row(page, "us-east-1")).toContainText("Overrides Business unit");

  await choose(page, "region", "Edit");
  await field(page, "Value").fill("mine");
  const { items } = await data(api.GET("/api/v1/workspaces/{id}/variables", byId(id)));
  const path = { id, variable_id: items.find(({ key }) => key === "region")?.id ?? "" };
  await api.PATCH("/api/v1/workspaces/{id}/variables/{variable_id}", {
    params: { path, header: anyVersion },
    body: { value: "theirs" },
  });
  await button(page, "Save variable").click();
  await expect(page.getByRole("alert")).toContainText("Another user changed this");
  await expect(field(page, "Value")).toHaveValue("mine");
  await submit(page, "Save variable");
  await expect(row(page, "mine")).toBeVisible();

  await choose(page, "region", "Delete");
  await submit(page, "Delete variable");
  await expect(row(page, "region")).toContainText("eu-west-1");

  await button(page, "Import file").click();
  await field(page, "Content").fill("A=1\nB=${A}");
  await button(page, "Preview").click();
  await expect(page.getByRole("alert")).toContainText("Line 2: variables and commands are not expanded");
  await field(page, "Source").selectOption("File");
  const buffer = Buffer.from("\ufeffexport API_TOKEN=staple-staple\r\nSALT='pepper'\r\n", "utf16le");
  await field(page, "File").setInputFiles({ name: ".env", mimeType: "text/plain", buffer });
  await button(page, "Preview").click();
  await expect(page.getByRole("dialog")).toContainText("1 new, 1 replaced");
  expect(await page.content()).not.toContain("staple");
  await field(page, "Store SALT as a secret").check();
  await inspect(page, "workspace-variable-import", { filled: false });
  await submit(page, "Import variables");
  await expect(row(page, "API_TOKEN")).toContainText("Secret …aple");
  await expect(row(page, "SALT")).toContainText("Secret");
});

test("a failed variable check is shown until a check succeeds", async ({ page, unit }) => {
  const { id } = await unit.workspace();
  await signIn(page, unit.operator);
  await page.route("**/variables/check", (route) => route.fulfill({ status: 404 }));
  await page.goto(unit.path(`workspaces/${id}?tab=variables`));
  await button(page, "Add variable").click();
  await field(page, "Key").fill("db");
  const failure = page.getByRole("dialog").getByText("The variable check failed");
  await expect(failure).toBeVisible();

  await page.unroute("**/variables/check");
  await field(page, "Key").fill("db_password");
  await expect(failure).toBeHidden();
});

test("an admin shares a variable through a set", async ({ page, unit }) => {
  await unit.workspace();
  await signIn(page, unit.admin);
  await page.goto(unit.path("settings/variables"));
  await button(page, "Create variable set").click();
  await field(page, "Name").fill(MARKUP);
  await submit(page, "Save variable set");
  await button(page.getByRole("region", { name: "Variables in this set" }), "Add variable").click();
  await field(page, "Key").fill("zones");
  await field(page, "Value").fill('["a", "b"]');
  await field(page, "HCL expression").check();
  await submit(page, "Save variable");
  await button(page, "Attach workspace").click();
  await page.getByRole("combobox", { name: "Workspace" }).click();
  await page.getByRole("option", { name: "app" }).click();
  await submit(page, "Attach");
  await expect(button(page, "Detach app")).toBeVisible();
  await inspect(page, "variable-set");
  await page.getByRole("link", { name: "app", exact: true }).click();
  await expect(row(page, "zones")).toContainText(`${MARKUP} (set)`);
});

test("an operator schedules a run, and locks and unlocks the workspace", async ({ page, pageAs, unit }) => {
  const { id } = await unit.workspace();
  await signIn(page, unit.operator);
  await page.goto(unit.path(`workspaces/${id}?tab=schedules`));
  await button(page, "Add schedule").click();
  await field(page, "Name").fill("yearly");
  await field(page, "Cron expression").fill("0 25 1 1 *");
  await field(page, "Time zone").fill("Asia/Tokyo");
  await button(page, "Save schedule").click();
  await expect(field(page, "Cron expression")).toHaveAttribute("aria-invalid", "true");
  await field(page, "Cron expression").fill("0 3 1 1 *");
  await submit(page, "Save schedule");
  await expect(row(page, "yearly")).toContainText(/Jan 1, \d{4}, 03:00\sAM GMT\+9/);

  await button(page, "Lock").click();
  await field(page, "Reason").fill(`Moving records ${MARKUP}`);
  await submit(page, "Lock workspace");
  await expect(page.getByText(`Moving records ${MARKUP}`)).toBeVisible();
  await inspect(page, "workspace-locked");
  const other = await pageAs(unit.reviewer);
  await other.goto(page.url());
  await expect(other.getByText("Locked by")).toBeVisible();
  await expect(button(other, "Unlock")).toHaveCount(0);
  await button(page, "Unlock").click();
  await submit(page, "Unlock workspace");
  await expect(button(page, "Lock")).toBeVisible();

  const admin = await pageAs(unit.admin);
  await admin.goto(page.url());
  await choose(admin, "yearly", "Edit");
  await field(admin, "Run").selectOption("apply");
  await field(admin, "Approve automatically").check();
  await submit(admin, "Save schedule");
  await page.reload();
  await expect(row(page, "yearly")).toContainText("Approves automatically");

  await button(page, "Pause yearly").click();
  await submit(page, "Pause schedule");
  await expect(row(page, "yearly")).toContainText("Paused");
  await choose(page, "yearly", "Delete");
  await submit(page, "Delete schedule");
  await expect(page.getByText("No schedules")).toBeVisible();
});
