import type { Page } from "@playwright/test";
import {
  anyVersion,
  approve,
  byId,
  data,
  expect,
  signIn,
  stacks,
  startRun,
  test,
  waitForRun,
} from "./harness";
import { inspect } from "./inspect";
import { button, dialog, field, MARKUP, openTab, row, submit } from "./page";

const PARTIAL = `
resource "terraform_data" "created" {}
resource "terraform_data" "failed" {
  depends_on = [terraform_data.created]
  provisioner "local-exec" { command = "echo 'quota exceeded ${MARKUP}' >&2; exit 1" }
}
resource "terraform_data" "not_started" { depends_on = [terraform_data.failed] }`;

const ZONES = `
variable "zones" { type = list(string) }
variable "owner" { default = "platform" }
resource "terraform_data" "subnet" {
  for_each = toset(var.zones)
  input    = each.key
}
check "redundancy" {
  assert {
    condition     = length(var.zones) >= 2
    error_message = "Production needs at least two zones."
  }
}
output "zones" { value = var.zones }`;

const HOOK_CLAIM = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data, annotations: { helm.sh/hook: "pre-install,pre-upgrade" } }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }`;

const verdict = (page: Page) => page.getByRole("region", { name: "Verdict" });
const effects = (page: Page) => page.getByRole("list", { name: "Effects of the plan" });
const notices = (page: Page) => page.getByRole("list", { name: "Errors and warnings" });
const change = (page: Page, address: string) =>
  page
    .getByRole("listitem")
    .filter({ has: page.getByRole("link", { name: `Link to ${address}`, exact: true }) });

test("a partial apply shows each result, and needs attention even after a later plan", async ({
  page,
  pageAs,
  unit,
}) => {
  const workspace = await unit.workspace({ name: "partial", files: { "main.tf": PARTIAL } });
  const run = await startRun(unit.operator.api, workspace.id);
  await Promise.all([unit.run(await unit.workspace(), "applied"), approve(unit.reviewer.api, run.id)]);
  await signIn(page, unit.operator);
  await page.goto(unit.path(`runs/${run.id}`));
  await expect(verdict(page)).toContainText("1 done 1 failed 1 not started");
  await expect(notices(page)).toContainText(/main\.tf:5, terraform_data\.failed/);
  await expect(notices(page)).toContainText(`quota exceeded ${MARKUP}`);
  await expect(change(page, "terraform_data.created")).toContainText(/Done\s*ID [\da-f-]{36}/);
  await expect(change(page, "terraform_data.created")).not.toContainText("known after apply");
  await expect(change(page, "terraform_data.failed")).toContainText(/Failed\s*local-exec provisioner error/);
  await expect(change(page, "terraform_data.not_started")).toContainText("Not started");
  await expect(effects(page)).toContainText(/Commands that the apply runs.*terraform_data\.failed/);
  await expect(effects(page)).toContainText(`echo 'quota exceeded ${MARKUP}'`);
  await inspect(page, "review-partial-apply");

  const viewer = await pageAs(unit.viewer);
  await viewer.goto(unit.path(`runs/${run.id}`));
  await expect(notices(viewer)).toContainText("local-exec provisioner error");
  await expect(effects(viewer)).toContainText("terraform_data.failed");
  await expect(viewer.getByText("only users who can plan or approve here see them")).toBeVisible();
  await expect(viewer.getByRole("main")).not.toContainText("quota exceeded");

  await unit.run(workspace, "planned");
  await page.goto(unit.path());
  await expect(row(page, "partial")).toContainText(/Failed.*An apply failed.*local-exec provisioner error/);
  await expect(page.getByText("Nothing needs attention")).toHaveCount(0);
  await page.getByRole("link", { name: "All that need attention" }).click();
  const rows = page.getByRole("table", { name: "Workspaces", exact: true }).locator("tbody tr");
  await expect(rows).toHaveText([/partial.*Failed.*An apply failed/]);
  await rows.getByRole("link", { name: "partial", exact: true }).click();
  await expect(page.getByText("An apply failed and may be incomplete")).toBeVisible();
  await openTab(page, "Resources");
  await expect(row(page, "Tainted")).toContainText("terraform_data.failed");
  await inspect(page, "workspace-attention");
});

test("a running apply shows which change is running", async ({ page, unit }) => {
  const run = await unit.run(await unit.workspace({ files: stacks.slowApply() }), "applying");
  await signIn(page, unit.operator);
  await page.goto(unit.path(`runs/${run.id}`));
  await expect(change(page, "terraform_data.migration")).toContainText("Running");
  await expect(verdict(page)).toContainText("1 running");
});

test("the approval dialog repeats warnings and options, and offers a new plan when variables change", async ({
  page,
  unit,
}) => {
  const { api } = unit.admin;
  const workspace = await unit.workspace({ files: { "main.tf": ZONES } });
  const add = (key: string, value: string) =>
    data(
      api.POST("/api/v1/workspaces/{id}/variables", {
        ...byId(workspace.id),
        body: { key, value, is_hcl: true },
      }),
    );
  const zones = await add("zones", '["c"]');
  await add("misspelled", "1");
  const run = await unit.run(workspace, "awaiting_approval", {
    variables: [{ key: "owner", value: "payments" }],
    options: { refresh: false },
  });
  await signIn(page, unit.reviewer);
  await page.goto(unit.path(`runs/${run.id}`));
  await expect(verdict(page)).toContainText(/2 warnings\s*1 one-off variable/);
  await expect(verdict(page)).toHaveAttribute("data-tone", "warning");
  await expect(notices(page)).toContainText("Production needs at least two zones.");
  await expect(notices(page)).toContainText("misspelled has no effect");
  await expect(page.getByRole("navigation", { name: "Steps" })).toContainText(
    /Plan\s*succeeded with warnings/,
  );
  await expect(page.getByRole("region", { name: "Decision" })).toContainText("No gates ran");
  await expect(button(page, "Plan again")).toHaveCount(0);
  await inspect(page, "review-warnings");
  await openTab(page, "Gates");
  await expect(page.getByRole("tabpanel").getByRole("link", { name: "Open Gates" })).toBeVisible();

  await api.PATCH("/api/v1/workspaces/{id}/variables/{variable_id}", {
    params: { path: { id: workspace.id, variable_id: zones.id }, header: anyVersion },
    body: { value: '["a", "b"]' },
  });
  await expect(notices(page)).toContainText("Variables changed since the plan: zones");
  await button(page, "Approve").click();
  for (const text of [
    "since the plan: zones",
    "at least two zones",
    "One-off variables: owner",
    "No refresh",
  ]) {
    await expect(dialog(page)).toContainText(text);
  }
  await inspect(page, "review-approve-warnings");
  await button(dialog(page), "Plan again").click();
  await submit(page, "Start run");
  await waitForRun(api, run.id, "cancelled");
  await expect(verdict(page)).toContainText("Creates 2 resources.");
  await button(page, "Approve").click();
  await submit(page, "Approve and apply");
  await expect(verdict(page)).toContainText("2 done");
  await openTab(page, "Changes");
  await expect(page.getByRole("table", { name: "Resulting outputs" })).toContainText(/zones\s*\["a", ?"b"\]/);
  await inspect(page, "review-applied");
});

test("a hook that replaces a volume claim is shown as a loss of data", async ({ page, unit }) => {
  const workspace = await unit.workspace({
    kind: "helm",
    files: { ...stacks.chart(), "templates/claim.yaml": HOOK_CLAIM },
  });
  await unit.run(workspace, "applied");
  const run = await unit.run(workspace, "planned");
  await signIn(page, unit.operator);
  await page.goto(unit.path(`runs/${run.id}`));
  await expect(verdict(page)).toContainText(/Replaces 1 resource that holds data\..*by a Helm hook/);
  await expect(change(page, `PersistentVolumeClaim ${unit.slug}/data`)).toContainText(
    "A Helm hook can delete",
  );
  await inspect(page, "review-helm-hook", { filled: false });
});

test("an apply is no drift check, and an admin accepts added access", async ({ page, unit }) => {
  const { api } = unit.admin;
  await api.PUT("/api/v1/integrations/drift", {
    params: { header: anyVersion },
    body: { interval_hours: 0 },
  });
  const workspace = await unit.workspace();
  await unit.run(workspace, "applied");
  await signIn(page, unit.admin);
  await page.goto(unit.path("drift"));
  await expect(row(page, /^app/)).toContainText(/Not checked.*last apply.*—{5}/);
  await expect(page.getByRole("link", { name: "— Unmanaged" })).toBeVisible();
  await expect(page.getByRole("link", { name: "0 No drift" })).toBeVisible();
  await inspect(page, "drift-checks-off");
  await button(page, "Turn on daily checks").click();
  await expect(page.getByText("Scheduled drift checks are off")).toHaveCount(0);

  // A real addition needs a cloud provider, so one is put into the report. The acceptance is real.
  const value = `tcp 22 from ${MARKUP}`;
  const addition = { id: workspace.id, address: "aws_security_group.web", attribute: "ingress", value };
  await page.route(`**/api/v1/drift/${workspace.id}`, async (route) => {
    const json = await data(api.GET("/api/v1/drift/{id}", byId(workspace.id)));
    const acceptance_id = json.additions.acceptances[0]?.id;
    json.additions.items = [
      { ...addition, type: "aws_security_group", detected_at: workspace.created_at, acceptance_id },
    ];
    await route.fulfill({ json });
  });
  await page.getByRole("link", { name: "app", exact: true }).click();
  await button(page, `Accept ${value}`).click();
  await field(page, "Reason").fill("Vendor access");
  await dialog(page).getByRole("checkbox").check();
  await field(page, "Value").fill("tcp 22 from *");
  await inspect(page, "drift-accept", { filled: false });
  await submit(page, "Accept");
  await expect(row(page, value)).toContainText("Accepted");
  await expect(row(page, "Vendor access")).toContainText(/tcp 22 from \*.*Pattern\s*1/);
  await inspect(page, "drift-additions");
  await button(page, "Revoke the acceptance of tcp 22 from *").click();
  await submit(page, "Revoke acceptance");
  await expect(row(page, value)).toContainText("Drift");
  await page.unrouteAll({ behavior: "ignoreErrors" });
});
