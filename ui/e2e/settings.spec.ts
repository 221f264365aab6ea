import { once } from "node:events";
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { Page } from "@playwright/test";
import { byId, data, expect, signIn, startRun, test as base } from "./harness";
import { inspect } from "./inspect";
import { dialog, field, MARKUP, row, submit } from "./page";

type Received = { headers: IncomingHttpHeaders; body: string };
type Endpoint = {
  url: string;
  received: Received[];
  respond(request: Received): [status: number, body?: string];
};

/** `endpoint` is a loopback server in the place of a webhook receiver, a Git host or AWS. */
const test = base.extend<{ endpoint: Endpoint }>({
  // eslint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from this parameter.
  endpoint: async ({}, provide) => {
    const endpoint: Endpoint = { url: "", received: [], respond: () => [200] };
    const server = createServer(async (request, response) => {
      const received = { headers: request.headers, body: await text(request) };
      endpoint.received.push(received);
      const [status, body] = endpoint.respond(received);
      response.writeHead(status).end(body);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    endpoint.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    await provide(endpoint);
    server.close().closeAllConnections();
  },
});

const press = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).last().click();
const sections = (page: Page) => page.getByRole("navigation", { name: "Settings" }).getByRole("link");

async function open(page: Page, section: string) {
  await sections(page).getByText(section, { exact: true }).click();
  await expect(page.getByRole("heading", { level: 1, name: section })).toBeVisible();
}

async function fill(page: Page, values: Record<string, string>) {
  for (const [label, value] of Object.entries(values)) await field(page, label).fill(value);
}

async function choose(page: Page, subject: string, action: string) {
  await press(page, `Actions for ${subject}`);
  await page.getByRole("menuitem", { name: action, exact: true }).click();
}

async function oneTimeSecret(page: Page): Promise<string> {
  await expect(dialog(page)).toContainText("It is not shown again");
  const secret = await dialog(page).locator("pre").innerText();
  await submit(page, "Done");
  await expect(page.getByText(secret)).toHaveCount(0);
  return secret;
}

// Its name, GMT+5:45, makes an exact time wider than its column on a phone at any hour.
test.use({ timezoneId: "Asia/Kathmandu" });

test("a new unit's sections are empty, and each role sees only its own", async ({ page, pageAs, unit }) => {
  await signIn(page, unit.admin);
  await page.goto(unit.path("settings"));
  await expect(page).toHaveURL(unit.path("settings/accounts"));
  for (const [section, message] of Object.entries({
    "Cloud accounts": "No GCP projects",
    Clusters: "No clusters",
    "Git credentials": "No Git credentials",
    Integrations: "dev,staging,prod",
    Teams: "No teams",
    Grants: "No grants",
    "API keys": "No API keys",
    "Setup files": "No managed objects",
    Tasks: "No tasks",
    Changelog: "No changelog entries",
  })) {
    await open(page, section);
    await expect(page.getByText(message)).toBeVisible();
    await inspect(page, `settings-${page.url().split("/").at(-1)}-empty`, { filled: false });
  }

  const viewer = await pageAs(unit.viewer);
  const refused: string[] = [];
  viewer.on("response", (response) => response.status() === 403 && refused.push(response.url()));
  await viewer.goto(unit.path("settings/api-keys"));
  await expect(viewer.getByText("Your role does not give access")).toBeVisible();
  const visible = [
    "Cloud accounts",
    "Clusters",
    "Agent pools",
    "Variables",
    "Setup files",
    "Change freeze",
    "Changelog",
  ];
  await expect(sections(viewer)).toHaveText([...visible, "Audit log"]);
  for (const section of visible) {
    await open(viewer, section);
    await expect(viewer.getByText("Loading…")).toHaveCount(0);
    await expect(viewer.getByRole("main").getByRole("button", { name: /^(?!Copy)/ })).toHaveCount(0);
  }
  expect(refused).toEqual([]);
});

test("an API key works within its scope until it is replaced or revoked", async ({
  page,
  unit,
  endpoint,
}) => {
  await Promise.all([unit.workspace({ name: "network" }), unit.workspace({ name: "orders" })]);
  const list = (token: string) =>
    page.request.get("/api/v1/workspaces", { headers: { Authorization: `Bearer ${token}` } });
  const statuses = (...tokens: string[]) =>
    Promise.all(tokens.map(async (token) => (await list(token)).status()));
  await signIn(page, unit.admin);
  await page.goto(unit.path("settings/api-keys"));

  await press(page, "Create API key");
  await fill(page, { Name: MARKUP });
  await field(page, "Scope").selectOption("selected");
  await press(page, "Create key");
  await expect(dialog(page)).toContainText("Select at least one workspace.");
  await field(page, "orders").check();
  await fill(page, { "Find workspaces": "net" });
  await inspect(page, "settings-api-key-dialog", { filled: false });
  await press(page, "Create key");
  const first = await oneTimeSecret(page);
  expect(await (await list(first)).json()).toMatchObject({ items: [{ name: "orders" }] });

  await choose(page, MARKUP, "Regenerate");
  await press(page, "Regenerate");
  const second = await oneTimeSecret(page);
  await choose(page, MARKUP, "Rotate");
  await press(page, "Rotate");
  const third = await oneTimeSecret(page);
  expect(await statuses(first, second, third)).toEqual([401, 200, 200]);
  await expect(row(page, "Rotated")).toBeVisible();

  await choose(page, MARKUP, "Revoke");
  await submit(page, "Revoke");
  await expect(row(page, "Revoked")).toBeVisible();
  expect(await statuses(second, third)).toEqual([401, 200]);
  await inspect(page, "settings-api-keys");

  await page.getByRole("tab", { name: "CI trust rules" }).click();
  await expect(page.getByText("No CI trust rules")).toBeVisible();
  await press(page, "Create trust rule");
  await fill(page, {
    Name: "main",
    Issuer: endpoint.url,
    Subject: "repo:acme/infra:ref:refs/heads/main",
    "Other required claims": "environment=prod",
  });
  await press(page, "Create rule");
  await expect(dialog(page)).toContainText("/api/v1/auth/ci-token");
  await submit(page, "Done");
  await expect(row(page, "environment=prod")).toBeVisible();
  await inspect(page, "settings-ci-trust");
  await choose(page, "main", "Delete");
  await submit(page, "Delete");
  await expect(page.getByText("No CI trust rules")).toBeVisible();
});

test("a webhook is set up and tested, and a failed delivery is replayed", async ({
  page,
  unit,
  endpoint,
}) => {
  await signIn(page, unit.admin);
  await page.goto(unit.path("settings/integrations"));
  const webhook = page.getByRole("region", { name: "Notification webhook" });
  await webhook.getByRole("button", { name: "Set up" }).click();
  await fill(page, { "Endpoint URL": `${endpoint.url}/hook`, "Signing secret": "short" });
  await press(page, "Save");
  await expect(field(page, "Signing secret")).toHaveAccessibleDescription(/Must be at least 16/);
  await fill(page, { "Signing secret": "a-signing-secret-1234" });
  await submit(page, "Save");

  // An edit that leaves the secrets empty keeps them.
  await webhook.getByRole("button", { name: "Edit", exact: true }).click();
  await field(page, "Applied").uncheck();
  await inspect(page, "settings-integration-dialog", { filled: false });
  await submit(page, "Save");
  await expect(webhook).toContainText("••••••••1234");
  await expect(webhook).not.toContainText("Applied");
  await expect(webhook).toContainText("Instance failed or down");
  await webhook.getByRole("button", { name: "Test", exact: true }).click();
  await expect(dialog(page)).toContainText("Test passed");
  await submit(page, "Done");
  expect(endpoint.received).toMatchObject([
    { headers: { "x-plumbline-signature": expect.stringMatching(/^v1=/) } },
  ]);
  await inspect(page, "settings-integrations");

  await webhook.getByRole("button", { name: "Edit", exact: true }).click();
  await field(page, "Remove the stored signing secret").check();
  await submit(page, "Save");
  await choose(page, "Notification webhook", "History");
  await expect(row(page, "Secret deleted")).toContainText("Example Admin");
  await submit(page, "Close");

  endpoint.respond = () => [410];
  const run = await startRun(unit.operator.api, (await unit.workspace()).id, { command: "plan" });
  await unit.operator.api.POST("/api/v1/runs/{id}/cancel", { ...byId(run.id), body: {} });
  const deadLetters = async () =>
    (await data(unit.admin.api.GET("/api/v1/tasks", { params: { query: { status: "dead" } } }))).items;
  await expect.poll(deadLetters).toHaveLength(1);
  await open(page, "Tasks");
  await expect(row(page, "Dead letter")).toContainText(/\b410(?!\d)/);
  await inspect(page, "settings-tasks");
  await page.getByLabel("Status", { exact: true }).selectOption("dead");
  await expect(page.getByRole("row")).toHaveCount(2);
  endpoint.respond = () => [200];
  await press(page, "Replay");
  await expect(dialog(page)).toContainText("Done");
  await inspect(page, "settings-task-dialog", { filled: false });
  expect(JSON.parse(endpoint.received.at(-1)?.body ?? "")).toMatchObject({ event: "cancelled" });
  await submit(page, "Close");

  await open(page, "Integrations");
  await choose(page, "Notification webhook", "Reset");
  await submit(page, "Reset");
  await expect(webhook).toContainText("Not configured");
});

test("an invited member sets a password, signs in and is managed", async ({
  page,
  browser,
  unit,
  seeded,
}) => {
  const member = { email: `new@${unit.slug}.example.com`, password: "a-long-enough-password" };
  await signIn(page, unit.admin);
  await page.goto(unit.path("settings/members"));
  await press(page, "Add member");
  await fill(page, { Email: seeded.users.viewer.email, Name: MARKUP });
  await press(page, "Add");
  await expect(field(page, "Email")).toHaveAccessibleDescription(/Ask a superadmin/);
  await fill(page, { Email: member.email });
  await press(page, "Add");
  const link = new URL(await oneTimeSecret(page));
  await expect(row(page, MARKUP)).toContainText("Invited");
  await expect(row(page, MARKUP)).toContainText("in 7 d");
  await inspect(page, "settings-members");

  const invited = await (await browser.newContext()).newPage();
  await invited.goto(link.pathname + link.hash);
  await expect(invited.getByLabel("Account", { exact: true })).toHaveValue(member.email);
  await expect(invited.getByText(/^You have access to .+ as viewer\.$/)).toBeVisible();
  await invited.getByLabel("New password", { exact: true }).fill(member.password);
  await invited.getByLabel("Repeat the new password", { exact: true }).fill(member.password);
  await inspect(invited, "signin-invitation", { filled: false });
  await press(invited, "Set password and sign in");
  await expect(invited).toHaveURL(new RegExp(`/u/${unit.slug}`));

  await choose(page, member.email, "Change role");
  await field(page, "Role").selectOption("operator");
  await submit(page, "Save");
  await invited.goto(unit.path("settings/integrations"));
  await expect(invited.getByText("dev,staging,prod")).toBeVisible();
  await expect(invited.getByRole("button", { name: /Edit|Set up/ })).toHaveCount(0);

  await choose(page, member.email, "End sessions");
  await press(page, "End sessions");
  await submit(page, "Done");
  await invited.reload();
  await expect(invited.getByRole("button", { name: "Sign in", exact: true })).toBeVisible();
  await invited.context().close();

  await choose(page, member.email, "Disable");
  await submit(page, "Disable");
  await expect(row(page, MARKUP)).toContainText("Disabled");
  await choose(page, member.email, "Remove from business unit");
  await submit(page, "Remove");
  await expect(row(page, MARKUP)).toHaveCount(0);
});

test("a cluster and a Git credential are added, tested and removed", async ({
  page,
  unit,
  installation,
  endpoint,
}) => {
  await signIn(page, unit.admin);
  await page.goto(unit.path("settings/clusters"));
  await press(page, "Register cluster");
  await fill(page, { Name: MARKUP, Kubeconfig: installation.kubeconfig });
  await press(page, "Register");
  await submit(page, "Done");
  await choose(page, MARKUP, "Edit");
  await fill(page, { Name: "production", Description: MARKUP });
  await submit(page, "Save");
  await inspect(page, "settings-clusters");
  await press(page, "Test production");
  await expect(dialog(page)).toContainText(/Test passed.*Kubernetes version/);
  await inspect(page, "settings-test-dialog", { filled: false });
  await submit(page, "Done");
  await choose(page, "production", "Remove");
  await submit(page, "Remove");
  await expect(page.getByText("No clusters")).toBeVisible();

  const repository = `${endpoint.url}/acme/infra.git`;
  endpoint.respond = () => [401];
  await open(page, "Git credentials");
  await press(page, "Add credential");
  await fill(page, {
    Name: "forge",
    Host: new URL(endpoint.url).host,
    "Path prefix": "other",
    "Token or password": "an-example-token-5678",
  });
  await submit(page, "Add credential");
  await choose(page, "forge", "Edit");
  await fill(page, { "Path prefix": "" });
  await submit(page, "Save");
  await press(page, "Test forge");
  await fill(page, { "Repository URL": repository });
  await press(page, "Test");
  await expect(dialog(page)).toContainText("Test failed");
  await submit(page, "Done");
  await inspect(page, "settings-git");

  await unit.workspace({ name: "network", repo_url: repository });
  await page.getByRole("link", { name: "forge", exact: true }).click();
  await expect(dialog(page)).toContainText(/••••••••5678.*Used by 1 workspace/);
  await submit(page, "Close");
  await choose(page, "forge", "Delete");
  await dialog(page).getByRole("checkbox").check();
  await submit(page, "Delete");
  await expect(page.getByText("No Git credentials")).toBeVisible();
});

test("an admin freezes changes and records that in the changelog", async ({ page, unit }) => {
  await signIn(page, unit.admin);
  await page.goto(unit.path("settings/freeze"));
  await press(page, "Freeze changes");
  await fill(page, { Reason: `Quarter close ${MARKUP}` });
  await submit(page, "Freeze");
  await expect(page.getByRole("region", { name: "Current freeze" })).toContainText(MARKUP);
  await expect(page.getByText("Changes are frozen")).toBeVisible();
  await inspect(page, "settings-freeze");
  await press(page, "End freeze");
  await submit(page, "End freeze");
  await expect(page.getByText("Not frozen")).toBeVisible();

  await open(page, "Changelog");
  await press(page, "Add entry");
  await fill(page, {
    Title: MARKUP,
    Description: "Changes were frozen\nfor the quarter close.",
    Date: "2026-03-31",
  });
  await submit(page, "Add entry");
  await row(page, "2026-03-31").getByText("Description", { exact: true }).click();
  await inspect(page, "settings-changelog");
  await press(page, "Sync pull requests");
  await expect(dialog(page)).toContainText("No repository is connected");
  await submit(page, "Close");
  await choose(page, MARKUP, "Delete");
  await submit(page, "Delete");
  await expect(page.getByText("No changelog entries")).toBeVisible();
});

// Registering an account starts a scan, so this needs an installation whose AWS endpoints are local. The account always
// has keys: without them, an executor would look for the machine's own credentials.
test("an AWS account is registered, tested and edited", async ({ page, startEmpty, endpoint }) => {
  const user = "arn:aws:iam::123456789012:user/plumbline";
  const identity = `<GetCallerIdentityResponse><GetCallerIdentityResult><Arn>${user}</Arn><UserId>x</UserId><Account>123456789012</Account></GetCallerIdentityResult></GetCallerIdentityResponse>`;
  const denied =
    "<ErrorResponse><Error><Code>AccessDenied</Code><Message>not authorized</Message></Error></ErrorResponse>";
  endpoint.respond = ({ body }) => (body.includes("GetCallerIdentity") ? [200, identity] : [403, denied]);
  const own = await startEmpty({
    args: ["--sts-endpoint", endpoint.url, "--aws-inventory-endpoint", endpoint.url],
  });
  await signIn(page, own.superadmin, own.url);
  await page.goto(`${own.url}/u/default/settings/accounts`);

  await press(page, "Register AWS account");
  await field(page, "Authentication").selectOption("Access keys and IAM roles");
  await fill(page, {
    "Account ID": "123456789012",
    Name: "payments",
    "Access key ID": "AKIAIOSFODNN7EXAMPLE",
    "Secret access key": "an-example-secret-access-key",
    "Plan role ARN": "arn:aws:iam::123456789012:role/plan",
    "Apply role ARN": "arn:aws:iam::123456789012:role/apply",
  });
  await press(page, "Register");
  await expect(dialog(page)).toContainText("sts:ExternalId");
  await inspect(page, "settings-account-dialog", { filled: false });
  await submit(page, "Done");
  await press(page, "Test payments");
  await expect(dialog(page)).toContainText(/Test failed.*not authorized/);
  await submit(page, "Done");

  await choose(page, "payments", "Edit");
  await field(page, "Authentication").selectOption("Access keys");
  await expect(dialog(page)).toContainText("Saving removes the plan role ARN");
  await dialog(page).getByText("State bucket").click();
  await fill(page, { "S3 bucket": "acme-states" });
  await inspect(page, "settings-account-form", { filled: false });
  await submit(page, "Save");
  await expect(row(page, "payments")).toContainText("acme-states");
  await press(page, "Test payments");
  await expect(dialog(page)).toContainText(new RegExp(`Test passed.*${user}`));
  await submit(page, "Done");
  await inspect(page, "settings-accounts");

  await press(page, "Register Azure subscription");
  await fill(page, {
    "Subscription ID": "invalid",
    Name: "a",
    "Tenant ID": "invalid",
    "Client ID": "invalid",
    "Client secret": "secret",
  });
  await press(page, "Register");
  await expect(dialog(page).locator("[aria-invalid=true]")).toHaveAccessibleDescription(/UUID/);
  await submit(page, "Cancel");
  await press(page, "Register GCP project");
  await fill(page, { "Project ID": "example-project", Name: "a", "Key file": "{}" });
  await press(page, "Register");
  await expect(field(page, "Key file")).toHaveAttribute("aria-invalid", "true");
  await submit(page, "Cancel");

  await choose(page, "payments", "Remove");
  await submit(page, "Remove");
  await expect(page.getByText("No AWS accounts")).toBeVisible();
});

test("business unit variables and variable sets are listed", async ({ page, pageAs, seeded, unit }) => {
  await signIn(page, unit.admin);
  await page.goto(unit.path("settings/variables"));
  await expect(page.getByText("No variable sets")).toBeVisible();
  await inspect(page, "settings-variables-empty", { filled: false });

  const filled = await pageAs(seeded.users.admin);
  await filled.goto("/u/default/settings/variables");
  await expect(filled.getByRole("link", { name: "production-defaults" })).toBeVisible();
  await inspect(filled, "settings-variables");
});
