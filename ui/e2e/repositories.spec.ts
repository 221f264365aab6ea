import { createHmac, randomUUID } from "node:crypto";
import type { Page } from "@playwright/test";
import { byId, data, expect, signIn, stacks, test, waitFor } from "./harness";
import { withGitea } from "./harness/gitea";
import { inspect } from "./inspect";
import { MARKUP } from "./page";

async function choose(page: Page, action: string): Promise<void> {
  await page
    .getByRole("table", { name: "Repositories" })
    .getByRole("button", { name: "Actions for" })
    .click();
  await page.getByRole("menuitem", { name: action, exact: true }).click();
}

test("an admin connects a repository, and a delivery signed with the secret starts a run", async ({
  page,
  unit,
}) => {
  const dialog = page.getByRole("dialog");
  await signIn(page, unit.admin);
  await page.goto(unit.path("repositories"));
  for (const [tab, text] of [
    ["Webhook", "Manual setup"],
    ["Deliveries", "No webhook deliveries"],
    ["Pull requests", "No pull requests"],
    ["Repositories", "No repositories"],
  ] as const) {
    await page.getByRole("tab", { name: tab }).click();
    await expect(page.getByRole("tabpanel", { name: tab })).toContainText(text);
    await inspect(page, `repositories-${tab.toLowerCase().replace(" ", "-")}-empty`, {
      filled: tab === "Webhook",
    });
  }

  const { repository } = await unit.workspace({ kind: "helm" });
  const other = await unit.workspace({ kind: "helm", name: "other", environment: "prod", repository });
  await page.getByRole("button", { name: "Connect repository" }).click();
  await dialog.getByLabel("Repository URL", { exact: true }).fill(repository.url);
  await dialog.getByLabel("Runs from Git", { exact: true }).selectOption("Only those that I select");
  await dialog.getByLabel("app (dev)", { exact: true }).check();
  await dialog.getByRole("button", { name: "Connect", exact: true }).click();
  await expect(dialog.getByLabel("Git host", { exact: true })).toHaveAccessibleDescription(
    /required for this host/,
  );
  await dialog.getByLabel("Git host", { exact: true }).selectOption("Forgejo or Gitea");
  await inspect(page, "repositories-connect", { filled: false });
  await dialog.getByRole("button", { name: "Connect", exact: true }).click();

  // This Git server has no forge API.
  await expect(dialog).toContainText("The webhook could not be registered");
  const [webhookUrl = "", secret = ""] = await dialog.locator("pre").allTextContents();
  expect(webhookUrl).toContain(`/api/v1/webhooks/forgejo/${unit.slug}`);
  await inspect(page, "repositories-connected");
  await dialog.getByRole("button", { name: "Done", exact: true }).click();
  await expect(page.getByRole("row", { name: "Sync error" })).toBeVisible();
  await inspect(page, "repositories-list");

  await choose(page, "Connect again");
  await expect(dialog).toContainText("already on for 1 workspace");
  await dialog.getByRole("button", { name: "Connect", exact: true }).click();
  await expect(dialog).toContainText("existing webhook secret");
  await expect(page.getByText(secret)).toHaveCount(0);
  await dialog.getByRole("button", { name: "Done", exact: true }).click();
  expect((await data(unit.admin.api.GET("/api/v1/workspaces/{id}", byId(other.id)))).webhook_enabled).toBe(
    false,
  );

  await choose(page, "Settings");
  await dialog.getByLabel("Git host", { exact: true }).selectOption("Plain Git");
  await dialog.getByLabel("Trusted bots", { exact: true }).fill("renovate\ndependabot");
  await dialog.getByRole("button", { name: "Save", exact: true }).click();
  await expect(page.getByRole("row", { name: "Plain Git" })).toContainText("2 trusted bots");
  await choose(page, "Sync now");
  await dialog.getByRole("button", { name: "Sync now" }).click();
  await expect(dialog).toContainText("Synced. No run was started.");
  await dialog.getByRole("button", { name: "Done", exact: true }).click();
  await expect(page.getByRole("row", { name: "Plain Git" })).toContainText("Connected");

  const after = repository.push("Release version 2", stacks.chart({ version: "2" }));
  for (const branch of ["main", MARKUP.replaceAll(" ", "/")]) {
    const body = JSON.stringify({
      ref: `refs/heads/${branch}`,
      after,
      repository: { clone_url: repository.url },
    });
    const signature = createHmac("sha256", secret).update(body).digest("hex");
    const headers = {
      "X-Gitea-Event": "push",
      "X-Gitea-Delivery": randomUUID(),
      "X-Gitea-Signature": signature,
    };
    expect((await fetch(webhookUrl, { method: "POST", headers, body })).ok).toBe(true);
  }
  await choose(page, "Deliveries");
  await expect(page.getByRole("row", { name: `main @ ${after.slice(0, 7)}` })).toContainText("Started 1 run");
  await expect(page.getByRole("row", { name: "onerror" })).toContainText(/Ignored.*tracks the branch/);
  await inspect(page, "repositories-deliveries");
});

test("a viewer follows a real pull request from its commit status to its runs", async ({
  page,
  pageAs,
  unit,
}) => {
  const program = process.env.PLUMBLINE_TEST_GITEA ?? "";
  test.skip(!program, "PLUMBLINE_TEST_GITEA is not set");
  await withGitea(program, async (gitea) => {
    const repo = "repos/acme/infra";
    const url = `${gitea.url}/acme/infra.git`;
    const addFile = (name: string, branch: object) =>
      gitea.call(`${repo}/contents/${name}.tf`, {
        content: btoa(`resource "terraform_data" "${name}" {}\n`),
        ...branch,
      });
    await gitea.call("user/repos", { name: "infra", private: true, auto_init: true, default_branch: "main" });
    await addFile("web", { branch: "main" });
    await unit.admin.api.POST("/api/v1/git-credentials", {
      body: { name: "gitea", kind: "token", host: new URL(url).host, token: gitea.token },
    });
    await unit.workspace({ repo_url: url });

    const admin = await pageAs(unit.admin);
    await waitFor(
      "the workspace's repository to be recorded",
      async () => (await data(unit.admin.api.GET("/api/v1/repositories"))).items[0],
    );
    await admin.goto(unit.path("repositories"));
    await choose(admin, "Connect");
    const dialog = admin.getByRole("dialog");
    await dialog.getByLabel("Git host", { exact: true }).selectOption("Forgejo or Gitea");
    await dialog.getByRole("button", { name: "Connect", exact: true }).click();
    await expect(dialog).toContainText("The webhook is registered");
    await expect(dialog).toContainText("Synced.");
    await expect(dialog).toContainText("Copy the webhook secret now");

    await addFile("cache", { branch: "main", new_branch: "cache" });
    const title = `Add a cache ${MARKUP}`;
    await gitea.call(`${repo}/pulls`, { title, head: "cache", base: "main" });
    const link = await waitFor("Plumbline's commit status", async () => {
      const statuses = await gitea.call<{ target_url: string }[]>(`${repo}/commits/cache/statuses`);
      return statuses.find((status) => status.target_url.includes("/pull-requests/"))?.target_url;
    });

    await signIn(page, unit.viewer);
    await page.goto(new URL(link).pathname);
    await expect(page.getByRole("heading", { level: 1 })).toHaveText(`#1 ${title}`);
    const row = page.getByRole("row", { name: "app dev" });
    await expect(row).toContainText(/Planned.*\+2 create.*After the merge/);
    await expect(page.getByRole("link", { name: `${gitea.url}/acme/infra/pulls/1` })).toBeVisible();
    const runs = page.getByRole("table", { name: "Runs of the pull request" });
    await expect(runs).toContainText(/Plan.*app.*Planned/);
    await inspect(page, "repositories-pull-request");
    await row.getByRole("link", { name: "View run" }).click();
    await expect(page).toHaveURL(/\/runs\/[\da-f-]{36}/);

    await admin.goto(page.url());
    await expect(admin.getByRole("link", { name: `#1 ${title}` })).toBeVisible();
    await expect(admin.getByText(/^#1@[\da-f]+ .* into main$/)).toBeVisible();
    await admin.getByRole("button", { name: /^Approve/ }).click();
    await dialog.getByRole("button", { name: /^Approve/ }).click();
    await expect(dialog).toHaveCount(0);
    await expect(admin.getByRole("region", { name: "Decision" })).toContainText("Example Admin");
    await inspect(admin, "review-pull-request");

    await page.goto(unit.path("repositories?tab=pull-requests"));
    await expect(page.getByRole("row", { name: title })).toContainText(/Open.*app.*acme/);
    await expect(page.getByRole("button", { name: "Connect repository" })).toHaveCount(0);
    await inspect(page, "repositories-pull-requests");
    await page.getByLabel("Status", { exact: true }).selectOption("Merged");
    await expect(page.getByText("No matching pull requests")).toBeVisible();
    await page.getByRole("tab", { name: "Deliveries" }).click();
    await expect(page.getByRole("row", { name: "pull_request #1" }).first()).toBeVisible();
  });
});
