import { expect, signIn, startRun, test } from "./harness";
import { inspect } from "./inspect";
import { button, dialog, field, MARKUP, row, submit } from "./page";

test("a run waits for its pool, whose token admits an agent until it is revoked", async ({
  page,
  pageAs,
  unit,
  installation,
}) => {
  const workspace = await unit.workspace();
  await signIn(page, unit.admin);
  await page.goto(unit.path("settings/pools"));
  await expect(page.getByText("No agent pools")).toBeVisible();
  await button(page, "Create pool").click();
  await field(page, "Name").fill("datacenter");
  await button(dialog(page), "Create pool").click();
  await expect(dialog(page)).toContainText("plumbline-server agent --server");
  const token = await dialog(page).locator("pre").first().innerText();
  await submit(page, "Done");
  await expect(page.getByText(token)).toHaveCount(0);

  await page.goto(unit.path(`workspaces/${workspace.id}?tab=settings`));
  await button(page, "Change pool").click();
  await field(page, "Pool").selectOption("datacenter");
  await submit(page, "Save pool");
  await expect(page.getByRole("link", { name: "datacenter", exact: true })).toBeVisible();

  const run = await startRun(unit.operator.api, workspace.id, { command: "plan" });
  await page.goto(unit.path(`runs/${run.id}`));
  await expect(page.getByText("· Agent pool datacenter")).toBeVisible();
  await page.getByRole("link", { name: "Open agent pools" }).click();
  const pool = page.getByRole("region", { name: "datacenter" });
  await expect(pool.getByRole("link", { name: "app", exact: true })).toHaveAttribute(
    "href",
    unit.path(`runs/${run.id}`),
  );

  const platform = { architecture: "x86_64", user: "root", tmpdir: "/tmp" };
  const register = () =>
    page.request.post(`${installation.url}/executor/v1/agents`, {
      headers: { Authorization: `Bearer ${token}` },
      data: { name: MARKUP, version: "1.0.0", protocol: 2, platform, profiles: [], slots: 2 },
    });
  await expect(await register()).toBeOK();
  await page.reload();
  await expect(row(pool, MARKUP)).toContainText("Online");
  await inspect(page, "settings-pools");

  const viewer = await pageAs(unit.viewer);
  await viewer.goto(unit.path("settings/pools"));
  await expect(row(viewer, MARKUP)).toContainText("0 of 2");
  await expect(viewer.getByRole("main").getByRole("button")).toHaveCount(0);

  await button(pool, "Revoke").click();
  await expect(dialog(page)).toContainText("1 online agent");
  await submit(page, "Revoke token");
  await expect(pool).toContainText("The pool has no token");
  expect((await register()).status()).toBe(401);
});
