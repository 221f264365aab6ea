import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Page } from "@playwright/test";
import { byId, data, expect, signIn, submitSignIn, test, type Unit } from "./harness";
import { inspect } from "./inspect";
import { button, dialog, field, MARKUP, openTab, row, submit } from "./page";

/** Does what `terraform login` does, as the operator, and returns the API key. */
async function logIn(page: Page, unit: Unit): Promise<string> {
  const client = { client_id: "terraform-cli", redirect_uri: "http://localhost:10000/login" };
  const code_verifier = "v".repeat(43);
  const code_challenge = createHash("sha256").update(code_verifier).digest("base64url");
  const request = { response_type: "code", state: "state", code_challenge, code_challenge_method: "S256" };
  await page.route(`${client.redirect_uri}?*`, (route) => route.fulfill({ body: "Logged in" }));
  await page.goto(`/terraform-login?${new URLSearchParams({ ...client, ...request }).toString()}`);
  await submitSignIn(page, unit.operator);
  await expect(page.getByRole("main")).toContainText(unit.operator.email);
  await inspect(page, "terraform-login");
  await button(page, "Allow").click();
  await page.waitForURL(`${client.redirect_uri}?*`);
  const code = new URL(page.url()).searchParams.get("code") ?? "";
  const form = { ...client, grant_type: "authorization_code", code, code_verifier };
  const response = await page.request.post("/api/oauth/token", { form });
  return ((await response.json()) as { access_token: string }).access_token;
}

test("an approver sees who uploaded a saved plan's code, downloads it and applies it", async ({
  page,
  pageAs,
  unit,
}) => {
  const workspace = await unit.workspace();
  const admin = await pageAs(unit.admin);
  await admin.goto(unit.path(`workspaces/${workspace.id}?tab=settings`));
  await button(admin, "Change uploads").click();
  await field(admin, "Uploads").selectOption("apply");
  await submit(admin, "Save setting");
  await expect(admin.getByText("Can be planned, and applied after approval")).toBeVisible();

  // The requests of `terraform plan -out`.
  const headers = { Authorization: `Bearer ${await logIn(page, unit)}` };
  const { api } = unit.operator;
  const archive = execFileSync("tar", ["-czf", "-", "-C", workspace.repository.dir, "main.tf"]);
  const upload = await data(api.POST("/api/v1/workspaces/{id}/uploads", { ...byId(workspace.id), body: {} }));
  await expect(await page.request.put(upload.put.url, { data: archive })).toBeOK();
  const params = { path: { id: workspace.id, upload_id: upload.id } };
  await api.POST("/api/v1/workspaces/{id}/uploads/{upload_id}/finish", { params, body: {} });
  const related = (prefix: string, id: string) => ({ data: { id: `${prefix}-${id.replaceAll("-", "")}` } });
  const relationships = {
    workspace: related("ws", workspace.id),
    "configuration-version": related("cv", upload.id),
  };
  const run = { type: "runs", attributes: { "save-plan": true }, relationships };
  const created = await page.request.post("/api/v2/runs", { headers, data: { data: run } });
  await expect(created).toBeOK();
  const { id } = ((await created.json()) as { data: { id: string } }).data;

  const reviewer = await pageAs(unit.reviewer);
  await reviewer.goto(`/app/${unit.slug}/app/runs/${id}`);
  await expect(reviewer.getByText("Saved plan", { exact: true })).toBeVisible();
  await expect(button(reviewer, "Approve")).toBeEnabled();
  await inspect(reviewer, "saved-plan");
  await button(reviewer, "Approve").click();
  await expect(dialog(reviewer)).toContainText(/Uncommitted code.*Uploaded by Example Operator/);
  await expect(dialog(reviewer)).toContainText("The apply starts immediately.");
  await inspect(reviewer, "saved-plan-approval");
  const download = reviewer.waitForEvent("download");
  await button(dialog(reviewer), "Download code").click();
  expect(readFileSync(await (await download).path())).toEqual(archive);
  await submit(reviewer, "Approve and apply");
  await expect(reviewer.getByText("Applied", { exact: true }).first()).toBeVisible();

  await page.goto("/account");
  await button(row(page.getByRole("table", { name: "Terraform logins" }), unit.slug), "Revoke").click();
  await expect(page.getByText("No active logins")).toBeVisible();
  expect((await page.request.get(`/api/v2/runs/${id}`, { headers })).status()).toBe(401);
});

test("a workspace without a repository offers only the runs that need no upload", async ({ page, unit }) => {
  const { id } = await unit.workspace({ repo_url: "" });
  await signIn(page, unit.operator);
  await page.goto(unit.path(`workspaces/${id}`));
  await expect(page.getByText("plumb run plan app@dev --local-dir .")).toBeVisible();
  await button(page, "Start run").click();
  await expect(dialog(page).getByRole("radio")).toHaveCount(2);
  await expect(button(dialog(page), "Start drift check")).toBeVisible();
});

test("an admin publishes a module, whose README stays text, and finds the workspace that uses it", async ({
  page,
  unit,
}) => {
  const repository = unit.repository({
    "main.tf": `variable "cidr" { description = "${MARKUP}" }\n`,
    "README.md": `# Network\n\n<script>alert(1)</script> ${MARKUP} [Link](javascript:alert) ![](/favicon.svg)\n`,
  });
  repository.git("tag", "v1.0.0");
  repository.git("push", "origin", "v1.0.0");
  await signIn(page, unit.admin);
  await page.goto(unit.path("modules"));
  await button(page, "Add module").click();
  await field(page, "Name").fill("network");
  await field(page, "Provider").fill("aws");
  await field(page, "Repository URL").fill(repository.url);
  await submit(page, "Add module");
  await expect(row(page, "network/aws")).toContainText("1.0.0");
  await inspect(page, "modules");

  await page.getByRole("link", { name: "network/aws" }).click();
  const panel = page.getByRole("tabpanel");
  await expect(panel).toContainText("<script>alert(1)</script>");
  await expect(panel.locator("script, img, a")).toHaveCount(0);
  await inspect(page, "module");
  await openTab(page, "Inputs");
  await expect(row(page, "cidr")).toContainText(MARKUP);

  const source = `${new URL(page.url()).host}/${unit.slug}/network/aws`;
  const files = {
    "main.tf": `module "network" {\nsource = "${source}"\ncidr = ""\n}\noutput "a" { value = 1 }\n`,
  };
  await unit.run(await unit.workspace({ name: "consumer", files }), "applied");
  await button(page, "Edit").click();
  await dialog(page).getByText("Let every business unit download it").click();
  await submit(page, "Save module");
  await expect(page.getByText("Every business unit", { exact: true })).toBeVisible();
  await page.goto(unit.path("modules/usage"));
  await expect(row(page, "network/aws")).toContainText(/1\.0\.0.*consumer/);
  await inspect(page, "module-usage");
});
