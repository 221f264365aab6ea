import { data, expect, signIn, test } from "./harness";
import { startFakeS3 } from "./harness/fake-aws";
import { inspect } from "./inspect";
import { button, dialog, field, row, submit } from "./page";

test("an import uses the states that a check found in the backend", async ({ page, unit, seeded }) => {
  const s3 = await startFakeS3({ states: ["app.tfstate", "env:/dev/app.tfstate", "legacy.tfstate"] });
  try {
    const stack = (name: string, bucket = "states") => `
terraform {
  backend "s3" {
    bucket                      = "${bucket}"
    key                         = "${name}.tfstate"
    region                      = "eu-west-1"
    endpoints                   = { s3 = "${s3.url}", sts = "${s3.url}", iam = "${s3.url}" }
    use_path_style              = true
    skip_credentials_validation = true
    skip_requesting_account_id  = true
    skip_metadata_api_check     = true
  }
}
variable "name" { default = "" }
resource "terraform_data" "db" { input = var.name }
`;
    const repository = unit.repository({
      "app/main.tf": stack("app"),
      "app/dev.tfvars": 'name = "dev"\n',
      "app/prod.tfvars": 'name = "prod"\n',
      "queue/main.tf": stack("queue"),
      "vault/main.tf": stack("vault", "closed"),
    });
    const { api } = unit.admin;
    for (const key of ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]) {
      await api.POST("/api/v1/variables", {
        body: { key, value: "not-a-real-key", category: "env", is_secret: true },
      });
    }
    const candidate = (text: string) => row(page.getByRole("table", { name: "Possible workspaces" }), text);

    await signIn(page, unit.admin);
    await page.goto(unit.path("workspaces/import"));
    await page.getByLabel("Repository URL", { exact: true }).fill(repository.url);
    await button(page, "Scan repository").click();
    await button(candidate("dev.tfvars"), /^Edit/).click();
    await field(page, "Name").fill("sandbox");
    await submit(page, "Save");
    await button(page, "Check states").click();
    await expect(dialog(page)).toContainText("runs this repository’s code with plan credentials");
    await inspect(page, "state-check-offer");
    await submit(page, "Start check");

    await expect(page.getByText(/^States:/)).toHaveText("States: 1 confirmed, 1 absent, 2 unchecked");
    await expect(candidate("sandbox")).toContainText("State confirmed s3://states/env:/dev/app.tfstate");
    await expect(candidate("queue")).toContainText("State absent s3://states/queue.tfstate");
    await expect(candidate("vault")).toContainText(/State unchecked.*AccessDenied/);
    await expect(page.getByRole("table", { name: "Other states" })).toContainText(
      "s3://states/legacy.tfstate",
    );
    await button(page, "Select all 3").click();
    await expect(candidate("queue").getByRole("checkbox")).not.toBeChecked();
    await inspect(page, "state-check-result");

    await candidate("queue").getByRole("checkbox").check();
    await button(page, "Edit 4 selected").click();
    await field(page, "State").selectOption("Keep the backend");
    await field(page, "Tool").selectOption(seeded.tool);
    await submit(page, "Save");

    await test.step("a push requires another check, which keeps the edits", async () => {
      repository.push("Add a readme", { "README.md": "Stacks\n" });
      await button(page, "Import 4 workspaces").click();
      await expect(page.getByRole("alert")).toContainText("check the states again");
      await button(page, "Check again").click();
      await field(page, "AWS account").selectOption("Another account…");
      await field(page, "Account ID").fill("123456789012");
      await submit(page, "Start check");
      await button(page, "Import 4 workspaces").click();
      await expect(page.getByRole("link", { name: "View workspaces" })).toBeVisible();
    });
    const { items } = await data(api.GET("/api/v1/workspaces"));
    expect(items.find(({ name }) => name === "sandbox")).toMatchObject({
      terraform_workspace: "dev",
      aws_account_id: "123456789012",
      state_mode: "external",
    });

    await test.step("the run and Home offer to accept the backend without a state", async () => {
      const queue = items.find(({ tf_working_dir }) => tf_working_dir === "queue");
      if (!queue) throw new Error("queue was not imported");
      const run = await unit.run(queue, "planned");
      const accept = button(page, `Accept backend of ${queue.name}`);
      await page.goto(unit.path(`runs/${run.id}`));
      await expect(accept).toBeVisible();
      await expect(page.getByRole("main")).not.toContainText("accept-backend");
      await page.goto(unit.path());
      await expect(accept).toBeVisible();
      await inspect(page, "home-unaccepted-backend");
      await accept.click();
      await expect(dialog(page)).toContainText("no state");
      await submit(page, "Accept backend");
      await expect(accept).toHaveCount(0);
    });
  } finally {
    s3.stop();
  }
});
