import { byId, data, expect, signIn, test, waitFor } from "./harness";
import { withGitea } from "./harness/gitea";
import { inspect } from "./inspect";
import { MARKUP } from "./page";

const CODE = 'resource "terraform_data" "main" {}\n';
const ATLANTIS = `version: 3
projects:
  - name: network
    dir: network
  - name: billing
    dir: billing
    autoplan:
      enabled: false
`;

test("an admin imports Atlantis projects, opts them in and sets directory rules", async ({
  page,
  pageAs,
  unit,
}) => {
  const { api } = unit.admin;
  const dialog = page.getByRole("dialog");
  await signIn(page, unit.admin);
  await page.goto(unit.path("repositories?tab=rules"));
  await expect(page.getByText("No repositories")).toBeVisible();

  const { url } = unit.repository({
    "atlantis.yaml": ATLANTIS,
    "network/main.tf": CODE,
    "billing/main.tf": CODE,
  });
  const { repository } = await data(
    api.POST("/api/v1/repositories", { body: { url, forge: "none", poll_only: true } }),
  );
  await api.PUT("/api/v1/integrations/infra-repo", {
    params: { header: { "If-Match": "*" } },
    body: { repo_url: url },
  });
  await page.goto(unit.path("workspaces/import"));
  await expect(page.getByLabel("Repository URL", { exact: true })).toHaveValue(url);
  await page.getByRole("button", { name: "Scan repository" }).click();
  await expect(page.getByText("Project settings are from atlantis.yaml")).toBeVisible();
  await page.getByRole("button", { name: "Import 2 workspaces" }).click();
  await expect(page.getByText("This leaves out 1 workspace with autoplan disabled.")).toBeVisible();
  await expect(page.getByText("Accept Atlantis comments")).toBeVisible();
  await inspect(page, "import-opt-in");
  await page.getByRole("button", { name: "Turn on for 1 workspace" }).click();
  await expect(page.getByText("Runs from Git are on for 1 workspace")).toBeVisible();
  const { items } = await data(api.GET("/api/v1/workspaces"));
  const optedIn = items.filter((workspace) => workspace.webhook_enabled);
  expect(optedIn).toMatchObject([{ name: "network" }]);
  const environment = optedIn[0]?.environment ?? "";

  await api.POST("/api/v1/variable-sets", { body: { name: "shared" } });
  await page.goto(unit.path("repositories?tab=rules"));
  await page.getByRole("button", { name: "Set rule" }).click();
  await dialog.getByLabel("Pattern", { exact: true }).fill("apps/*");
  await dialog.getByLabel("Environment", { exact: true }).fill("misspelled");
  await dialog.getByLabel("Tool", { exact: true }).selectOption("OpenTofu");
  await dialog.getByLabel("Attach variable set shared", { exact: true }).check();
  await dialog.getByLabel("Tags", { exact: true }).fill(`team=${MARKUP}`);
  await dialog.getByRole("button", { name: "Set rule" }).click();
  await expect(dialog.getByLabel("Environment", { exact: true })).toHaveAccessibleDescription(
    /Must be used by a workspace/,
  );
  await inspect(page, "repositories-rule-dialog", { filled: false });
  await dialog.getByLabel("Environment", { exact: true }).fill(environment);
  await dialog.getByRole("button", { name: "Set rule" }).click();
  const rule = page.getByRole("row", { name: "apps/*" });
  await expect(rule).toContainText(
    ["Branch main", `Environment ${environment}`, "OpenTofu", "Variable set shared", `team=${MARKUP}`].join(
      "",
    ),
  );

  await page.getByRole("button", { name: "Set rule" }).click();
  await dialog.getByLabel("Pattern", { exact: true }).fill("examples");
  await dialog.getByLabel("Ignore these directories", { exact: true }).check();
  await dialog.getByRole("button", { name: "Set rule" }).click();
  await expect(page.getByRole("row", { name: "examples" })).toContainText("Ignored");
  await inspect(page, "repositories-rules");

  await page.getByRole("button", { name: "Delete apps/*" }).click();
  await dialog.getByRole("button", { name: "Delete rule" }).click();
  await expect(dialog).toHaveCount(0);
  await expect(rule).toHaveCount(0);

  await api.POST("/api/v1/repositories", {
    body: { url: unit.repository().url, forge: "none", poll_only: true },
  });
  const viewer = await pageAs(unit.viewer);
  await viewer.goto(page.url());
  await expect(viewer.getByText("No repository chosen")).toBeVisible();
  await viewer.getByLabel("Repository", { exact: true }).selectOption(repository.key);
  await expect(viewer.getByRole("row", { name: "examples" })).toContainText("Ignored");
  await expect(viewer.getByRole("button", { name: /Set rule|Delete/ })).toHaveCount(0);
});

test("an admin enables reviews and merging, and links an account in a pull request without a plan", async ({
  page,
  unit,
}) => {
  const program = process.env.PLUMBLINE_TEST_GITEA ?? "";
  test.skip(!program, "PLUMBLINE_TEST_GITEA is not set");
  await withGitea(program, async (gitea) => {
    const { api } = unit.admin;
    const dialog = page.getByRole("dialog");
    const repo = "repos/acme/infra";
    const url = `${gitea.url}/acme/infra.git`;
    await gitea.call("user/repos", { name: "infra", private: true, auto_init: true, default_branch: "main" });
    await gitea.call(`${repo}/contents/app/main.tf`, { content: btoa(CODE), branch: "main" });
    await api.POST("/api/v1/git-credentials", {
      body: { name: "gitea", kind: "token", host: new URL(url).host, token: gitea.token },
    });
    const app = await unit.workspace({ repo_url: url, tf_working_dir: "app" });
    // Deliveries are ignored once no workspace is opted in.
    await gitea.call(`${repo}/contents/db/main.tf`, { content: btoa(CODE), branch: "main" });
    await unit.workspace({ name: "db", repo_url: url, tf_working_dir: "db" });

    await signIn(page, unit.admin);
    await page.goto(unit.path("repositories"));
    await page.getByRole("button", { name: "Connect repository" }).click();
    await dialog.getByLabel("Repository URL", { exact: true }).fill(url);
    await dialog.getByLabel("Git host", { exact: true }).selectOption("Forgejo or Gitea");
    await dialog.getByRole("button", { name: "Connect", exact: true }).click();
    await expect(dialog).toContainText("Comments show attribute diffs");
    await dialog.getByRole("button", { name: "Done", exact: true }).click();

    await page.getByRole("button", { name: "Actions for" }).click();
    await page.getByRole("menuitem", { name: "Settings" }).click();
    await dialog.getByLabel("Count reviews as approvals", { exact: true }).check();
    await dialog.getByLabel("Merge once everything is applied", { exact: true }).check();
    await dialog.getByLabel("Wait for required checks only", { exact: true }).check();
    await dialog.getByLabel("Accept Atlantis comments", { exact: true }).check();
    await dialog.getByLabel("Non-approving bots", { exact: true }).fill("renovate");
    await inspect(page, "repositories-settings", { filled: false });
    await dialog.getByRole("button", { name: "Save", exact: true }).click();
    await expect(page.getByRole("row", { name: "acme/infra" })).toContainText(
      /Diffs in comments.*Reviews count.*Auto-merge/,
    );
    await inspect(page, "repositories-list-settings");
    expect((await data(api.GET("/api/v1/repositories"))).items).toMatchObject([
      { required_checks_only: true, atlantis_commands: true, non_approving_bots: ["renovate"] },
    ]);

    await gitea.call(`${repo}/contents/cache/main.tf`, {
      content: btoa('resource "terraform_data" "cache" {}\n'),
      branch: "main",
      new_branch: "cache",
    });
    await gitea.call(`${repo}/pulls`, { title: "Add a cache", head: "cache", base: "main" });
    const link = await waitFor("Plumbline's commit status", async () => {
      const statuses = await gitea.call<{ target_url: string }[]>(`${repo}/commits/cache/statuses`);
      return statuses.find((status) => status.target_url.includes("/pull-requests/"))?.target_url;
    });
    await page.goto(new URL(link).pathname);
    await expect(page.getByRole("table", { name: "Stack changes" })).toContainText(
      /cache.*Added.*until an admin confirms/,
    );
    await inspect(page, "repositories-pull-request-proposals");

    await page.goto("/account");
    await page.getByRole("button", { name: "Link account" }).click();
    await expect(dialog.getByLabel("Host", { exact: true })).toHaveValue("127.0.0.1");
    await dialog.getByLabel("Login", { exact: true }).fill("acme");
    await inspect(page, "account-link", { filled: false });
    await dialog.getByRole("button", { name: "Get code" }).click();
    const body = await dialog.locator("pre").textContent();
    await dialog.getByRole("button", { name: "Done", exact: true }).click();
    await expect(page.getByRole("row", { name: "acme" })).toContainText("Awaiting your comment");
    await gitea.call(`${repo}/issues/1/comments`, { body });
    await expect(page.getByRole("row", { name: "acme" })).toContainText("Confirmed");

    const GIT = "/api/v1/workspaces/{id}/git";
    await data(api.PATCH(GIT, { ...byId(app.id), body: { webhook_enabled: false } }));
    await gitea.call(`${repo}/contents/app/more.tf`, { content: btoa("# more\n"), branch: "cache" });
    await waitFor("the directory without a plan", async () => {
      const { items } = await data(api.GET("/api/v1/pull-requests"));
      return items[0]?.unplanned_directories.find(({ workspace_id }) => workspace_id === app.id);
    });
    await page.goto(new URL(link).pathname);
    await page.getByRole("button", { name: `Run app@${app.environment} from Git` }).click();
    await dialog.getByRole("button", { name: "Turn on" }).click();
    await expect(dialog).toHaveCount(0);
    expect((await data(api.GET(GIT, byId(app.id)))).webhook_enabled).toBe(true);
  });
});
