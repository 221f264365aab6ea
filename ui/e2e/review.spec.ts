import { readFile } from "node:fs/promises";
import type { Page } from "@playwright/test";
import {
  anyVersion,
  byId,
  data,
  expect,
  getRun,
  signIn,
  stacks,
  startRun,
  test,
  waitFor,
  waitForRun,
} from "./harness";
import { inspect } from "./inspect";
import { MARKUP, button } from "./page";

const NO_PUBLIC = `package no_public
import rego.v1
deny contains {"msg": "Reachable from the internet", "resource": change.address} if {
  some change in input.resource_changes
  change.change.after.input.public
}`;

const region = (page: Page, name: string) => page.getByRole("region", { name, exact: true });
const row = (page: Page, address: string) =>
  page
    .getByRole("listitem")
    .filter({ has: page.getByRole("link", { name: `Link to ${address}`, exact: true }) });

/** Collects the bodies of the page's approval requests. */
function approvalsSentBy(page: Page): unknown[] {
  const bodies: unknown[] = [];
  page.on("request", (request) => request.url().endsWith("/approve") && bodies.push(request.postDataJSON()));
  return bodies;
}

test("a Terraform plan shows what is dangerous, why, its cost and the missing approval", async ({
  page,
  seeded,
}) => {
  await signIn(page, seeded.users.admin);
  await page.goto(`/u/default/runs/${seeded.runs.flagship}`);
  const verdict = region(page, "Verdict");
  await expect(verdict).toContainText("Destroys 1 resource, replaces 1 and widens access.");
  await expect(verdict).toContainText("+$32.41");
  await expect(verdict).toContainText("Replace terraform_data.database");
  await expect(verdict).toContainText("3 findings");
  await expect(page.getByText(/^Target: AWS account .*eu-west-1$/)).toBeVisible();

  await expect(region(page, "Resources").getByRole("listitem").first()).toContainText("Widens access");
  const database = row(page, "terraform_data.database");
  await expect(database).toContainText('"postgres-15" → "postgres-17" forces replacement');
  await expect(database).toContainText("Backup retention is 7 of the required 14 days");
  await expect(database).toContainText(/\$[\d.]+\/mo/);
  await expect(region(page, "Imports")).toContainText("Imported from orders-invoices");
  await expect(region(page, "Moves")).toContainText("Moved from terraform_data.lb");
  await expect(row(page, "output.database_url")).toContainText("sensitive → known after apply");
  await expect(region(page, "Decision")).toContainText("1 of 2 approvals");
  await expect(region(page, "Decision")).toContainText("not the author (Example Operator)");
  await expect(page.locator("[aria-current=step]")).toContainText("Approval");
  await inspect(page, "review-changes");
  await page.getByRole("button", { name: "Update terraform_data.api", exact: true }).click();
  await expect(row(page, "terraform_data.api")).toContainText('"orders-api:2.14.0" → "orders-api:2.15.0"');

  const download = page.waitForEvent("download");
  await button(page, "Plan text").click();
  expect(await readFile(await (await download).path(), "utf8")).toContain(
    "terraform_data.database must be replaced",
  );

  await verdict.getByRole("link", { name: "+3 create" }).click();
  await expect(page.getByText("3 matching changes")).toBeVisible();
  await page.getByRole("link", { name: "Link to terraform_data.read_replica" }).click();
  await page.reload();
  await expect(page.getByText("1 matching change")).toBeVisible();
  await expect(row(page, "terraform_data.read_replica")).toContainText('"db.t3.medium"');

  await page.getByRole("tab", { name: "Gates" }).click();
  await expect(region(page, "Scan")).toContainText("1 finding, not enforced");
  await expect(region(page, "Policy")).toContainText("Waived: Serves the public orders API");
  await inspect(page, "review-checks");
});

test("Helm, failed, applied and drift runs open on what matters", async ({ page, seeded }) => {
  const verdict = region(page, "Verdict");
  await signIn(page, seeded.users.operator);
  await page.goto(`/u/default/runs/${seeded.runs.helm}`);
  await expect(verdict).toContainText(/Destroys 2 resources.* holds? data/);

  await expect(row(page, "ConfigMap shop-prod/storefront")).toContainText(
    /−\s+expires 60s;\+\s+expires 3600s;/,
  );
  await expect(button(page, "Approve")).toBeDisabled();
  await expect(button(page, "Approve")).toHaveAccessibleDescription(/production-destroy/);
  await inspect(page, "review-helm");

  await page.goto(`/u/default/runs/${seeded.runs.failed}`);
  await expect(verdict).toContainText("Terraform Plan failed.");
  await expect(page.getByRole("tabpanel", { name: "Logs" })).toContainText("Error:");
  await expect(page.getByRole("list", { name: "Errors and warnings" })).toContainText(
    /precondition failed.*main\.tf:\d+/,
  );
  await expect(page.getByText("No credentials for")).toHaveCount(0);
  await inspect(page, "review-failed", { filled: false });

  await page.goto(`/u/default/runs/${seeded.runs.applied}`);
  await expect(verdict).toContainText("Created 1 resource and updated 1. Nothing was destroyed.");
  await page
    .getByRole("navigation", { name: "Steps" })
    .getByRole("link", { name: "Apply", exact: true })
    .click();
  await expect(page.getByRole("tabpanel", { name: "Logs" })).toContainText("Apply complete");

  await page.goto(`/u/default/runs/${seeded.runs.drift}`);
  await expect(verdict).toContainText("1 resource changed outside Helm.");
  await expect(region(page, "Drift")).toContainText("2 → 5");
  await inspect(page, "review-drift", { filled: false });
});

test("rare plans are explained: unreadable, provider actions and carry-over", async ({ page, seeded }) => {
  const url = `/api/v1/runs/${seeded.runs.flagship}`;
  let edits: object = { plan_summary: null, risk: null };
  await page.route(`**${url}`, async (route) => {
    const response = await route.fetch();
    await route.fulfill({ json: { ...(await response.json()), ...edits } });
  });
  await page.route(`**${url}/plan/changes*`, (route) => route.fulfill({ status: 404 }));
  await signIn(page, seeded.users.admin);
  await page.goto(`/u/default/runs/${seeded.runs.flagship}`);
  await expect(region(page, "Verdict")).toContainText("The plan could not be read. It may destroy data.");
  await expect(button(page, "Approve")).toHaveAccessibleDescription(/could not be loaded/);
  await expect(button(page, "Break glass")).toBeDisabled();

  edits = { carry_over: { from_run_id: seeded.runs.applied, is_approved: false, differences: ["state"] } };
  const items = [
    { address: "action.aws_lambda_invoke.migrate", kind: "invocation", action: "unknown", risk: ["destroy"] },
    { address: "aws_instance.later", kind: "deferred", action: "create", risk: ["additive"] },
  ];
  await page.route(`**${url}/plan/changes*`, (route) => route.fulfill({ json: { items, total: 2 } }));
  await page.reload();
  await expect(region(page, "Provider actions")).toContainText("Effect unknown");
  await expect(region(page, "Deferred")).toContainText("aws_instance.later");
  await expect(page.getByText("The plans differ in: state.")).toBeVisible();
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("a run with expired details says so, and does not request them", async ({ page, seeded }) => {
  // Retention takes at least a day, so its result is simulated.
  const expired = { artifacts: true, logs: true, steps: true, message: "Its summary is kept." };
  await page.route(`**/api/v1/runs/${seeded.runs.applied}`, async (route) => {
    const response = await route.fetch();
    await route.fulfill({ json: { ...(await response.json()), expired } });
  });
  const requested: string[] = [];
  page.on("request", (request) => requested.push(request.url()));
  await signIn(page, seeded.users.admin);
  await page.goto(`/u/default/runs/${seeded.runs.applied}?tab=changes`);
  await expect(page.getByText(expired.message)).toBeVisible();
  await expect(page.getByText("The planned changes have expired")).toBeVisible();
  await expect(page.getByRole("tab", { name: "Graph" })).toBeHidden();
  await page.getByRole("tab", { name: "Logs" }).click();
  await expect(page.getByText("The logs have expired")).toBeVisible();
  expect(requested.filter((url) => /\/api\/v1\/runs\/.*\/(plan|progress|costs|logs)/.test(url))).toEqual([]);
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("a viewer sees the changes without values, and no control", async ({ page, seeded }) => {
  const refused: string[] = [];
  page.on("response", (response) => response.status() === 403 && refused.push(response.url()));
  await signIn(page, seeded.users.viewer);
  await page.goto(`/u/default/runs/${seeded.runs.flagship}`);
  await expect(row(page, "terraform_data.database")).toContainText("Replace");
  await expect(page.getByText("only users who can plan or approve here see them")).toBeVisible();
  await expect(region(page, "Comments")).toContainText("Is there a recent snapshot?");
  await expect(page.getByRole("main")).not.toContainText("postgres-17");
  await expect(page.getByRole("main").getByRole("button")).toHaveCount(0);
  await inspect(page, "review-viewer", { filled: false });
  await page.getByRole("tab", { name: "Gates" }).click();
  await expect(region(page, "Policy")).toContainText("2 findings, not blocking");
  expect(refused).toEqual([]);
});

test("deletions that a policy blocked are allowed by a button, and again for the apply", async ({
  page,
  unit,
}) => {
  const workspace = await unit.workspace({ files: { "main.tf": 'resource "terraform_data" "site" {}' } });
  await unit.run(workspace, "applied");
  const body = { mode: "enforce" } as const;
  await unit.admin.api.PUT("/api/v1/integrations/opa", { params: { header: anyVersion }, body });
  const options = { replace: ["terraform_data.site"] };
  const run = await unit.run(workspace, "failed", { command: "plan", options });

  await signIn(page, unit.admin);
  await page.goto(unit.path(`runs/${run.id}`));
  await button(page, "Plan again with deletions").click();
  await button(page, "Start run").click();
  await button(page, "Start an apply").click();
  await expect(page.getByLabel("Deletions are intended", { exact: true })).toBeChecked();
  await button(page, "Start run").click();
  await expect(region(page, "Decision")).toContainText("0 of 1 approval");
});

test("a blocked plan is waived, planned again and applied; markup stays text", async ({ page, unit }) => {
  const { api } = unit.admin;
  const body = { name: "no-public", severity: "block", rego: NO_PUBLIC } as const;
  const policy = await data(api.POST("/api/v1/policies", { body }));
  await waitFor("the policy's validation", async () => {
    return (await data(api.GET("/api/v1/policies/{id}", byId(policy.id)))).check.status === "passed";
  });
  await api.PUT("/api/v1/integrations/opa", { params: { header: anyVersion }, body: { mode: "enforce" } });
  const input = `{ public = true, note = "${MARKUP}", policy = jsonencode({ Sid = "Site", Days = [1] }) }`;
  const files = { "main.tf": `resource "terraform_data" "site" { input = ${input} }` };
  const run = await unit.run(await unit.workspace({ files }), "failed", { message: MARKUP });

  await signIn(page, unit.admin);
  await page.goto(unit.path(`runs/${run.id}`));
  await expect(region(page, "Verdict")).toContainText("The policy gate failed.");
  await expect(region(page, "Policy")).toContainText("Reachable from the internet");
  await inspect(page, "review-blocked", { filled: false });

  await button(page, "Break glass").click();
  await page.getByLabel("Reason", { exact: true }).fill("The site is down");
  await button(page, "Override and plan again").click();
  await expect(page.getByText(/An admin overrode policies.*The site is down/)).toBeVisible();
  await button(page, "Reject").click();
  await button(page, "Reject plan").click();
  await expect(region(page, "Verdict")).toContainText("The plan was rejected.");

  await page.goto(unit.path(`runs/${run.id}`));
  await page.getByRole("button", { name: "Waive no-public" }).click();
  await page.getByLabel("Reason", { exact: true }).fill("A public website");
  await button(page, "Create waiver").click();
  await expect(page.getByText("Waived from the next plan")).toBeVisible();
  await button(page, "Plan again").click();
  await button(page, "Start run").click();

  const site = row(page, "terraform_data.site");
  await expect(region(page, "Decision")).toContainText("0 of 1 approval");
  await expect(site).toContainText("A public website");
  await expect(site).toContainText(`input.note "${MARKUP}"`);
  await expect(site).toContainText('+ "Sid": "Site"');
  await page.getByLabel("Add a comment", { exact: true }).fill(MARKUP);
  await button(page, "Comment").click();
  await expect(region(page, "Comments").getByRole("listitem")).toContainText(MARKUP);
  await expect(page.locator("main img")).toHaveCount(0);
  await inspect(page, "review-document", { filled: false });
  await button(page, "Delete comment").click();
  await button(page.getByRole("dialog"), "Delete comment").click();
  await expect(page.getByText("No comments.")).toBeVisible();

  const sent = approvalsSentBy(page);
  await button(page, "Approve").click();
  await button(page, "Approve and apply").dblclick();
  await expect(region(page, "Verdict")).toContainText("Created 1 resource.");
  expect(sent).toHaveLength(1);
});

test("two users approve, one by keyboard and one on a phone", async ({ page, pageAs, unit }) => {
  const rule = { name: "two", risk_min: "additive", approvers_min: 2 } as const;
  const approvers = [unit.reviewer.id, unit.admin.id];
  await unit.admin.api.POST("/api/v1/approval-rules", { body: { ...rule, approvers } });
  const run = await unit.run(await unit.workspace(), "awaiting_approval");

  await signIn(page, unit.reviewer);
  await page.goto(unit.path(`runs/${run.id}`));
  await expect(button(page, "Approve")).toBeEnabled();
  await waitFor("the focus to reach Approve", async () => {
    await page.keyboard.press("Tab");
    return button(page, "Approve").evaluate((element) => element === document.activeElement);
  });
  await page.keyboard.press("Enter");
  await expect(page.getByRole("dialog")).toContainText("The apply starts after 1 more approval.");
  await page.keyboard.type("Looks right");
  await page.keyboard.press("Tab");
  await page.keyboard.press("Enter");
  await expect(region(page, "Decision")).toContainText("1 of 2 approvals");
  await expect(region(page, "Comments")).toContainText("Looks right");
  await expect(button(page, "Approve")).toHaveAccessibleDescription(/already/);

  const phone = await pageAs(unit.admin);
  await phone.setViewportSize({ width: 375, height: 667 });
  await phone.goto(unit.path(`runs/${run.id}`));
  await expect(region(phone, "Verdict")).toBeInViewport({ ratio: 1 });
  await expect(button(phone, "Approve")).toBeInViewport({ ratio: 1 });
  await phone.getByLabel("Add a comment", { exact: true }).scrollIntoViewIfNeeded();
  await expect(button(phone, "Approve")).toBeInViewport({ ratio: 1 });
  await button(phone, "Approve").click();
  await data(unit.admin.api.PUT("/api/v1/freeze", { body: { reason: "Quarter close" } }));
  await button(phone, "Approve and apply").click();
  await expect(region(phone, "Verdict")).toContainText("The apply is waiting for an executor.");
  await expect(phone.getByRole("main")).toContainText(/The business unit was frozen by \S+: Quarter close/);
  await expect(phone.getByRole("link", { name: "Open the workspace" })).toBeHidden();
  await data(unit.admin.api.DELETE("/api/v1/freeze"));
  await expect(region(page, "Verdict")).toContainText("Created 1 resource.");
});

test("a plan that did not load, changed or went stale cannot be approved unseen", async ({ page, unit }) => {
  const workspace = await unit.workspace();
  await unit.run(workspace, "applied");
  workspace.repository.push("Upgrade", stacks.basic({ version: "2" }));
  const earlierState = (await unit.run(workspace, "applied")).base_state_version_id ?? "";
  workspace.repository.push("Upgrade again", stacks.basic({ version: "3" }));
  const run = await unit.run(workspace, "awaiting_approval");
  const approve = button(region(page, "Decision"), "Approve");
  const sent = approvalsSentBy(page);
  await page.route("**/plan/changes*", (route) => route.fulfill({ status: 500 }));
  await signIn(page, unit.reviewer);
  await page.goto(unit.path(`runs/${run.id}`));
  await expect(page.getByRole("alert")).toContainText("This does not mean that the plan is empty.");
  await expect(approve).toBeDisabled();
  await page.unrouteAll();
  await button(page, "Try again").click();
  await approve.click();

  // The server replaces a plan only when it retries a lost executor's work, so the response is edited instead.
  const digest = "0".repeat(64);
  const reloaded = page.waitForRequest("**/plan/changes*");
  await page.route(`**/api/v1/runs/${run.id}`, async (route) =>
    route.fulfill({ json: { ...(await getRun(unit.reviewer.api, run.id)), approval_digest: digest } }),
  );
  await reloaded;
  await expect(page.getByText("The plan changed while this page was open")).toBeAttached();
  await button(page, "Approve and apply").click();
  await expect(page.getByRole("dialog")).toContainText("Nothing was approved.");
  await page.keyboard.press("Escape");
  await expect(approve).toHaveAccessibleDescription(/The plan has changed/);
  await inspect(page, "review-changed", { filled: false });
  expect(sent).toEqual([]);
  await button(page, "Acknowledge the new plan").click();
  await approve.click();
  await button(page, "Approve and apply").click();
  await expect(page.getByRole("dialog").getByRole("alert")).toContainText(/digest/i);
  expect(sent).toEqual([{ digest }]);
  await page.unrouteAll({ behavior: "wait" });

  await page.reload();
  await expect(approve).toBeEnabled();
  await unit.admin.api.POST("/api/v1/state-versions/{id}/rollback", byId(earlierState));
  await expect(page.getByText("This plan is stale")).toBeVisible();
  await expect(approve).toBeDisabled();
  await button(page, "Plan again").click();
  await button(page, "Start run").click();
  await expect(page).not.toHaveURL(new RegExp(run.id));
  await expect(approve).toBeEnabled();
  await waitForRun(unit.admin.api, run.id, "cancelled");
});

test("destroying data needs the workspace's name, also with break-glass", async ({ page, unit }) => {
  const workspace = await unit.workspace({ name: "shop", kind: "helm", files: stacks.chart({ crd: true }) });
  await unit.run(workspace, "applied");
  const body = { name: "two", risk_min: "destroy", approvers_min: 2 } as const;
  await unit.admin.api.POST("/api/v1/approval-rules", { body });
  workspace.repository.push("Drop the records", stacks.chart());
  const run = await unit.run(workspace, "awaiting_approval");
  const dialog = page.getByRole("dialog");
  const name = page.getByLabel("Type “shop” to confirm", { exact: true });

  await signIn(page, unit.admin);
  await page.goto(unit.path(`runs/${run.id}`));
  await expect(page.getByText("Drop the records")).toBeVisible();
  await button(page, "Approve").click();
  await expect(dialog).toContainText("Destroys 1 resource that holds data.");
  await expect(dialog.getByRole("list", { name: "Most dangerous changes" })).toContainText("Destroy");
  await name.fill("shop-prod");
  await button(dialog, "Approve").click();
  await expect(dialog).toContainText("The text does not match.");
  await inspect(page, "review-approve", { filled: false });
  await name.fill("shop");
  await button(dialog, "Approve").click();
  await expect(region(page, "Decision")).toContainText("1 of 2 approvals");

  await button(page, "Break glass").click();
  await page.getByLabel("Reason", { exact: true }).fill("The shop is down");
  await name.fill("shop");
  await button(page, "Override and apply").click();
  await expect(region(page, "Verdict")).toContainText("Destroyed 1 resource that held data.");
  await expect(page.getByText("The shop is down")).toBeVisible();
  await expect(region(page, "Decision")).toContainText("Not met at the approval, with 1 of 2");
});

test("an early approval waits for its time window", async ({ page, unit }) => {
  // A day that is neither today nor tomorrow.
  const day = new Date().getUTCDay() < 3 ? "fri" : "tue";
  await data(
    unit.admin.api.POST("/api/v1/approval-rules", {
      body: {
        name: "nights",
        risk_min: "tag_only",
        early_votes: true,
        window: { days: [day], from: "22:00", to: "23:00", zone: "UTC" },
      },
    }),
  );
  const run = await unit.run(await unit.workspace(), "awaiting_approval");
  const dialog = page.getByRole("dialog");

  await signIn(page, unit.reviewer);
  await page.goto(unit.path(`runs/${run.id}`));
  await button(page, "Approve").click();
  await expect(dialog).toContainText(/You can approve now.*holds the apply until \S+ 22:00 UTC/);
  await button(dialog, "Approve").click();
  await expect(region(page, "Verdict")).toContainText("The apply is waiting for its time window.");
  await expect(page.getByText("Waiting to apply")).toBeVisible();
  await expect(region(page, "Decision")).toContainText(/Met at the approval.*The approval expires/);
  await inspect(page, "review-held");

  await button(page, "Cancel run").click();
  await expect(dialog).toContainText("Nothing is applied.");
  await button(dialog, "Cancel run").click();
  await expect(region(page, "Verdict")).toContainText("The run was cancelled.");
});

test("a long plan is paged, promoted and rejected; a queued run links to its blocker", async ({
  page,
  unit,
}) => {
  const workspace = await unit.workspace({ files: stacks.basic({ count: 70 }) });
  const planned = await unit.run(workspace, "planned");
  await signIn(page, unit.operator);
  await page.goto(unit.path(`runs/${planned.id}`));
  const rows = region(page, "Resources").getByRole("listitem");
  await expect(page.getByText("Showing 50 of 72 changes")).toBeVisible();
  await rows.last().scrollIntoViewIfNeeded();
  await expect(rows).toHaveCount(70);
  await expect(button(page, "Start an apply")).toBeInViewport();
  await page.getByLabel("Search addresses", { exact: true }).fill("[69]");
  await expect(rows).toHaveCount(1);
  await button(page, "Start an apply").click();
  await button(page, "Start run").click();
  await expect(button(page, "Reject")).toBeVisible();

  const queued = await startRun(unit.operator.api, workspace.id);
  await page.goto(unit.path(`runs/${queued.id}`));
  await expect(page.getByText("No plan yet")).toBeVisible();
  await inspect(page, "review-queued-empty", { filled: false });
  const blocker = await page.getByRole("link", { name: "Open the blocking run" }).getAttribute("href");
  await button(page, "Cancel run").click();
  await button(page.getByRole("dialog"), "Cancel run").click();
  await expect(region(page, "Verdict")).toContainText("The run was cancelled.");

  await page.goto(blocker ?? "");
  await button(page, "Reject").click();
  await page.getByRole("dialog").getByLabel("Comment", { exact: true }).fill("Too many servers");
  await button(page, "Reject plan").click();
  await expect(region(page, "Verdict")).toContainText("The plan was rejected.Too many servers");
});

test("values that differ never look equal", async ({ page, unit }) => {
  const stack = (id: string, space: string) => ({
    "main.tf": `resource "terraform_data" "disguised" {
      input = { id = ${id}, script = "${"x".repeat(3000)}${id}", user = "site${space}admin" }
    }`,
  });
  const workspace = await unit.workspace({ files: stack("9007199254740992", " ") });
  await unit.run(workspace, "applied");
  workspace.repository.push("Disguise three changes", stack("9007199254740993", "\u00a0"));
  const run = await unit.run(workspace, "awaiting_approval");

  await signIn(page, unit.reviewer);
  await page.goto(unit.path(`runs/${run.id}`));
  const added = row(page, "terraform_data.disguised").getByRole("insertion");
  await page.getByText("1 commit since the last apply").click();
  const commits = page.getByRole("list", { name: "Commits since the last apply" });
  await expect(commits).toContainText("Disguise three changes");
  await expect(added).toHaveText(["9007199254740993", /x9007199254740993"$/, '"site\\u{a0}admin"']);
});
