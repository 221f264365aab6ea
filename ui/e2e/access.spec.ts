import type { Page } from "@playwright/test";
import { expect, signIn, test, waitForRun } from "./harness";
import { inspect } from "./inspect";
import { button, dialog, field, openTab, row, submit } from "./page";

const link = (page: Page, name: string) => page.getByRole("link", { name, exact: true });

test("a viewer in a team plans only where its grant applies", async ({ page, pageAs, unit }) => {
  const dev = await unit.workspace({ name: "web-dev" });
  const prod = await unit.workspace({ name: "web-prod", environment: "prod" });
  const [prodRun] = await Promise.all([unit.run(prod, "awaiting_approval"), unit.run(dev, "applied")]);
  await signIn(page, unit.admin);

  await test.step("an admin creates a team and a grant", async () => {
    await page.goto(unit.path("settings/teams"));
    await button(page, "Create team").click();
    await field(page, "Name").fill("web");
    await field(page, "Members").fill(unit.viewer.email);
    await submit(page, "Create team");
    await expect(row(page, unit.viewer.email)).toContainText("Direct");
    await inspect(page, "access-team");

    await link(page, "Grants").click();
    await button(page, "New grant").click();
    await field(page, "Team or user").selectOption({ label: "Team web" });
    await field(page, "Plan").check();
    await field(page, "Environments").fill("dev");
    await expect(dialog(page)).toContainText("1 workspace matches now: web-dev");
    await inspect(page, "access-grant-dialog");
    await button(dialog(page), "Create grant").click();
    await submit(page, "Done");
    await expect(row(page, "Team web")).toContainText("environment dev");
    await inspect(page, "access-grants");
    await link(page, "Teams").click();
    await expect(link(page, "web")).toBeVisible();
    await inspect(page, "access-teams");
  });

  await test.step("the admin previews and creates automation rules", async () => {
    await link(page, "Rules").click();
    await openTab(page, "Auto-apply");
    await button(page, "New rule").click();
    await field(page, "Name").fill("small-changes");
    await field(page, "Environments").fill("dev");
    await button(dialog(page), "Preview").click();
    await expect(dialog(page)).toContainText("would have applied 1 of 1 recent run");
    await expect(row(dialog(page), "web-dev")).toContainText("Would apply");
    await inspect(page, "auto-apply-preview");
    await submit(page, "Create rule");
    await expect(row(page, "small-changes")).toContainText("environment dev");
    await button(page, "Edit small-changes").click();
    await field(page, "Only these types and attributes").fill("terraform_*");
    await field(page, "Waived commands and cautions").fill("plumbline_hook");
    await expect(field(page, "Allowed types and attributes")).toHaveCount(0);
    await submit(page, "Save rule");
    await expect(row(page, "small-changes")).toContainText(/Only terraform_\*.*Waives plumbline_hook/);
    await inspect(page, "auto-apply");

    await page.goto(unit.path("drift?tab=repair"));
    await button(page, "New rule").click();
    await field(page, "Name").fill("restore-tags");
    await field(page, "Environments").fill("dev");
    await field(page, "Resource types").fill("aws_*");
    await field(page, "Attributes").fill("tags");
    await submit(page, "Create rule");
    await expect(row(page, "restore-tags")).toContainText("aws_*");
    await inspect(page, "drift-repair-rules");
  });

  const viewer = await pageAs(unit.viewer);
  const refused: string[] = [];
  viewer.on("response", (response) => response.status() === 403 && refused.push(response.url()));
  const logs = viewer.getByRole("tab", { name: "Logs" });

  await test.step("in dev, the viewer reads logs and plans, but neither applies nor approves", async () => {
    const destroy = await unit.run(dev, "awaiting_approval", { command: "destroy" });
    await viewer.goto(unit.path(`runs/${destroy.id}`));
    await expect(logs).toBeVisible();
    await expect(viewer.getByText("You cannot approve runs in this workspace")).toBeVisible();
    await expect(button(viewer, /^(Approve|Reject|Cancel run)$/)).toHaveCount(0);

    await link(viewer, "Drift").click();
    await expect(button(viewer, "Check web-dev")).toBeVisible();
    await expect(button(viewer, /^Check (web-prod|all workspaces)$/)).toHaveCount(0);

    await link(viewer, "Workspaces").click();
    await expect(row(viewer, "web-dev")).toContainText("Awaiting approval");
    await expect(button(viewer, / in web-prod$/)).toHaveCount(0);
    await link(viewer, "web-dev").click();
    await button(viewer, "Start run").click();
    await expect(dialog(viewer)).toContainText("You cannot start an apply or a destroy");
    await expect(dialog(viewer).getByRole("radio", { name: /Apply|Destroy/ })).toHaveCount(0);
    await submit(viewer, "Start plan");
    await viewer.waitForURL(/runs\/[\da-f-]{36}/);
    await waitForRun(unit.viewer.api, new URL(viewer.url()).pathname.split("/").at(-1) ?? "", "planned");
    await expect(button(viewer, "Plan again")).toBeEnabled();
    await expect(button(viewer, "Start an apply")).toHaveCount(0);
  });

  await test.step("in prod, the viewer only reads, and learns why", async () => {
    await viewer.goto(unit.path(`runs/${prodRun.id}`));
    await expect(viewer.getByText("only users who can plan or approve here see them")).toBeVisible();
    await expect(logs).toHaveCount(0);

    await link(viewer, "Runs").first().click();
    await button(viewer, "Start run").click();
    await dialog(viewer).getByRole("combobox", { name: "Workspace" }).fill("web");
    await expect(viewer.getByRole("option", { name: "web-dev" })).toBeEnabled();
    await expect(viewer.getByRole("option", { name: "web-prod" })).toBeDisabled();

    await viewer.goto(unit.path(`workspaces/${prod.id}`));
    await openTab(viewer, "Schedules");
    await expect(viewer.getByText("No schedules")).toBeVisible();
    await expect(button(viewer, /^(Start run|Lock|Add schedule)$/)).toHaveCount(0);
    await link(viewer, "Why can’t I start a run?").click();
    await expect(row(viewer, /^Plan/)).toContainText(/No.*team web/i);
    await inspect(viewer, "workspace-access");
  });
  expect(refused).toEqual([]);
});
