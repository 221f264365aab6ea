import { data, expect, signIn, test } from "./harness";
import { inspect } from "./inspect";
import { button, dialog, row } from "./page";

test("an admin follows a rehearsal from the usage page to a run's logs", async ({ page, unit }) => {
  const code = 'resource "terraform_data" "it" {}\n';
  const files = { "main.tf": code, "main.tofu": code.replace("{}", "{ triggers_replace = 1 }") };
  await unit.run(await unit.workspace({ files, tool: "terraform" }), "applied");
  await unit.workspace({ name: "new" });
  const upgrade = { kind: "tool", name: "tofu", version: "1.11.5" } as const;
  await data(unit.admin.api.POST("/api/v1/rehearsals", { body: { upgrade } }));

  await signIn(page, unit.admin);
  await page.goto(unit.path("modules/usage"));
  await page.getByRole("link", { name: "tofu 1.11.5" }).click();
  await expect(page.getByText("Compared 1 of 2 workspaces with tofu 1.11.5.")).toBeVisible();
  await expect(row(page, "Not compared")).toContainText("the state has no resources");
  await inspect(page, "rehearsal");
  await button(row(page, "triggers_replace"), "1 workspace").click();
  await expect(row(dialog(page), "app")).toContainText("terraform_data.it");
  await inspect(page, "rehearsal-workspaces");
  await page.getByRole("link", { name: "View logs" }).click();
  await expect(page.getByText("This run keeps no plan.")).toBeVisible();
  await inspect(page, "rehearsal-run");
});
