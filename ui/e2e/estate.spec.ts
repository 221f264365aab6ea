import { expect, signIn, test } from "./harness";
import { inspect } from "./inspect";

test("an admin surveys the estate and finds approvals in every business unit", async ({ page, seeded }) => {
  await signIn(page, seeded.users.admin);
  await page.goto("/u/default/estate");
  const graph = page.getByRole("group", { name: "Workspace dependencies" });
  await expect(graph.getByRole("link", { name: "cdn-prod (prod): Failed" })).toBeVisible();
  await inspect(page, "estate-graph");
  await graph.getByRole("link", { name: /^search-staging/ }).focus();
  await page.keyboard.press("Enter");
  await expect(graph.getByRole("link")).toHaveCount(3);
  await page.getByLabel("View", { exact: true }).selectOption("Table");
  await expect(page.getByRole("row", { name: /^storefront-staging/ })).toContainText(
    /Drifted.*search-staging/,
  );
  await expect(page.getByRole("row", { name: /^network-staging/ })).toContainText("1 dependency not shown");
  await inspect(page, "estate-table");

  await page.getByRole("tab", { name: "Trends" }).click();
  await page.getByLabel("Period", { exact: true }).selectOption("Last 7 days");
  await expect(page.getByRole("img", { name: /^Chart:/ })).toHaveCount(4);
  const failures = page.getByRole("region", { name: "Failures" });
  await expect(failures).toContainText(/[1-9]\d* of \d+ runs failed/);
  await failures.getByText("Table", { exact: true }).click();
  await expect(failures.locator("tbody tr")).toHaveCount(7);
  await expect(failures.locator("tbody tr").last()).toContainText("No data");
  await inspect(page, "estate-trends");

  await page.getByRole("link", { name: /^Approvals \d+ waiting for you/ }).click();
  const run = (workspace: string) => page.getByRole("row").filter({ hasText: workspace });
  await expect(run("orders-prod")).toHaveCount(1);
  await inspect(page, "approvals");
  await page.getByLabel("Business unit", { exact: true }).selectOption("Payments");
  await expect(run("orders-prod")).toHaveCount(0);
  await run("ledger-prod").getByRole("link").click();
  await expect(page).toHaveURL(`/u/payments/runs/${seeded.payments.waiting}`);
});
