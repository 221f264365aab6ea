import { randomUUID } from "node:crypto";
import { createRepository } from "../seed/lib/git";
import { expect, stacks, submitSignIn, test } from "./harness";
import { inspect } from "./inspect";
import { button, dialog, field, MARKUP, openTab, row, submit } from "./page";

const backend = (key: string) => `terraform {\n  backend "s3" { key = "${key}" }\n}\n`;
const VARIABLES = `
variable "zones" {
  type        = list(string)
  description = "${MARKUP}"
}
variable "password" { sensitive = true }
variable "size" { default = "small" }
resource "terraform_data" "zone" { for_each = toset(var.zones) }
`;
const instances = [{ schema_version: 0, attributes: { id: "a" } }];
const provider = 'provider["terraform.io/builtin/terraform"]';
const STATE = {
  version: 4,
  serial: 12,
  lineage: "old-dns",
  outputs: {},
  resources: [{ mode: "managed", type: "terraform_data", name: "zone", provider, instances }],
};

test("code with a backend and required variables gets from import to applied with default settings", async ({
  page,
  installation,
  seeded,
  startEmpty,
}) => {
  // A module source without a commit ID is a scan finding that needs no provider.
  const shared = createRepository(installation, randomUUID(), stacks.basic());
  const repository = createRepository(installation, randomUUID(), {
    "dev/web/main.tf": `${backend("web")}${VARIABLES}module "server" { source = "git::${shared.url}" }\n`,
    "dev/dns/main.tf": `${backend("dns")}resource "terraform_data" "zone" {}\n`,
  });
  const empty = await startEmpty({ env: { PLUMBLINE_INSTALL_TOOLS: "on" }, scans: true });
  const group = (name: string) => dialog(page).getByRole("group", { name: `Variable ${name}` });

  await page.goto(empty.url);
  await submitSignIn(page, empty.superadmin);
  await page.getByRole("link", { name: "Import from Git" }).first().click();
  await page.getByLabel("Repository URL", { exact: true }).fill(repository.url);
  await button(page, "Scan repository").click();
  await button(page, "Edit web").click();
  await dialog(page).getByLabel("Tool", { exact: true }).selectOption(seeded.tool);
  await submit(page, "Save");
  await button(page, "Import 2 workspaces").click();

  await test.step("the import result asks for variables and takes a state file", async () => {
    await expect(row(page, "dev/dns")).toContainText("State not adopted");
    await button(page, "Set variables of web").click();
    await expect(group("zones")).toContainText(MARKUP);
    await expect(group("zones").getByLabel("HCL expression", { exact: true })).toBeChecked();
    await expect(group("password").getByLabel("Secret", { exact: true })).toBeChecked();
    await field(page, "zones").fill('["a", "b"]');
    await field(page, "password").fill("correct-horse-battery");
    await expect(field(page, "password")).toHaveCSS("-webkit-text-security", "disc");
    await expect(field(page, "zones")).toHaveCSS("-webkit-text-security", "none");
    await inspect(page, "variables-missing");
    await submit(page, "Save variables");

    await button(page, "Adopt state of dns").click();
    const choose = (state: object) =>
      field(page, "State file").setInputFiles({
        name: `${randomUUID()}.tfstate`,
        mimeType: "application/json",
        buffer: Buffer.from(JSON.stringify(state)),
      });
    await choose({ serial: 12, lineage: "old-dns", encrypted_data: "x" });
    await expect(dialog(page).getByRole("alert")).toContainText("This state is encrypted");
    await choose(STATE);
    await expect(dialog(page)).toContainText(/Resources\s*1\s*Serial\s*12\s*Lineage\s*old-dns/);
    await inspect(page, "state-adopt");
    await submit(page, "Adopt state");
    await expect(row(page, "dev/dns")).not.toContainText("State not adopted");
  });

  await test.step("the list knows before any run which state is not adopted", async () => {
    await page.getByRole("link", { name: "View workspaces" }).click();
    // The import result has the same rows, and stays on screen while the list's code loads.
    const list = page.getByRole("table", { name: "Workspaces", exact: true });
    await expect(row(list, "dev/web")).toContainText(/Blocked.*The state has not been adopted/);
    await expect(row(list, "dev/dns")).not.toContainText("Blocked");
    await page.getByRole("link", { name: "web", exact: true }).click();
    await expect(page.getByRole("heading", { name: "web", level: 1 })).toBeVisible();
    await button(page, "Start run").click();
    await expect(button(dialog(page), "Adopt state of web")).toBeVisible();
    await dialog(page).getByRole("radio", { name: "Apply", exact: true }).check();
    await button(page, "Start apply").click();
    await expect(dialog(page).getByRole("alert")).toContainText("the state is not adopted");
    await submit(page, "Cancel");

    await button(page, "Adopt state of web").click();
    await dialog(page).getByRole("radio", { name: "Keep the backend" }).check();
    await expect(dialog(page)).toContainText("The backend block does not set bucket");
    await button(page, "Keep the backend").click();
    await expect(dialog(page)).toContainText("Runs would fail without bucket.");
    await dialog(page).getByRole("radio", { name: "Start empty" }).check();
    await expect(dialog(page)).toContainText("The next apply creates every resource");
    await submit(page, "Start empty");
    await expect(page.getByRole("region", { name: "Status" })).not.toContainText("Blocked");
  });

  await test.step("a variable of a new commit is asked for before the run starts", async () => {
    await openTab(page, "Variables");
    const declared = page.getByRole("table", { name: "Declarations" });
    await expect(row(declared, "zones")).toContainText("This workspace");
    await expect(row(declared, "size")).toContainText(/"small"\s*Default/);
    await expect(button(page, "Read again")).toBeEnabled();
    repository.push("Require an owner", { "dev/web/owner.tf": 'variable "owner" {}\n' });
    await button(page, "Read again").click();
    await expect(row(declared, "owner")).toContainText("No value");
    await inspect(page, "variables-declared");

    await button(page, "Start run").click();
    await button(dialog(page), "Set variables of web").click();
    await field(page, "owner").fill("platform");
    await button(page, "Save variables").click();
    await expect(page.getByText("1 required variable has no value")).toHaveCount(0);
    await dialog(page).getByRole("radio", { name: "Apply", exact: true }).check();
    await button(page, "Start apply").click();
    await page.waitForURL(/runs\/[\da-f-]{36}/);
  });

  await test.step("the scan's findings are accepted, and the change is applied", async () => {
    await openTab(page, "Gates");
    await button(page, "Accept as baseline").click();
    await field(page, "Reason").fill("Existing code");
    await button(dialog(page), "Accept findings").click();
    await submit(page, "Done");
    await expect(page.getByText("The baseline now contains these scan findings.")).toBeVisible();
    await expect(button(page, "Accept as baseline")).toHaveCount(0);
    await page.getByRole("link", { name: "web", exact: true }).first().click();
    const runLink = page.getByRole("link", { name: "Read the error" }).first();
    await expect(runLink).toBeVisible();
    await expect(page.getByText("Resolved; plan again")).toBeVisible();
    await expect(button(page, "Accept as baseline")).toHaveCount(0);
    await page.goBack();
    await button(page, "Plan again").click();
    await submit(page, "Start run");
    await button(page, "Approve").click();
    await button(page, "Approve and apply").click();
    await expect(page.getByText("Applied", { exact: true }).first()).toBeVisible();
    await expect(page.getByText('terraform_data.zone["b"]').first()).toBeVisible();
  });
});
