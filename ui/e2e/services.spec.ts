import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import type { Page } from "@playwright/test";
import { apiAs, data, expect, orderInstance, type Schemas, signIn, test as base } from "./harness";
import { inspect } from "./inspect";
import { MARKUP, button } from "./page";

const openTab = (page: Page, name: string) => page.getByRole("tab", { name, exact: true }).click();
const lastEvent = (page: Page) => page.getByRole("table", { name: "Events" }).getByRole("row").nth(1);

/** Edits the API's responses, for conditions that the example charts cannot produce. */
function editResponses<Body>(page: Page, url: string | RegExp, edit: (body: Body) => Body) {
  return page.route(url, async (route) => {
    if (route.request().method() !== "GET") return route.fallback();
    const response = await route.fetch();
    await route.fulfill(response.ok() ? { json: edit((await response.json()) as Body) } : { response });
  });
}

const DOWN_REASON = `StatefulSet cache has 0 of 1 ready replicas ${MARKUP}`;
const DOWN = {
  health: "down",
  attention: [
    {
      code: "down",
      summary: DOWN_REASON,
      remedy: "Run `plumb instance retry`.",
      advice: "To install it again, retry.",
      action: { kind: "change_instance", instance: "cache", operations: ["retry"], arguments: [] },
    },
  ],
  actions: ["retry", "delete"],
} satisfies Partial<Schemas["Instance"]>;

const VOLUME: Schemas["RetainedVolume"] = {
  instance_id: "0198c0de-0000-7000-8000-00000a1b2c3d",
  service_type: "cache",
  cluster: "local",
  namespace: "services-default-cache-0a1b2c3d",
  claim: "data-default-cache-0a1b2c3d-0",
  storage: "10Gi",
  retained_at: new Date().toISOString(),
};
const DELETE_VOLUME = `kubectl delete pvc ${VOLUME.claim} --namespace ${VOLUME.namespace}`;

const TEMPLATE = `apiVersion: v1
kind: Secret
metadata: { name: "{{ .Release.Name }}-auth" }
stringData: { password: "open-sesame-{{ .Values.auth.user }}" }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: "{{ .Release.Name }}" }
data: { version: "{{ .Chart.Version }}" }
`;

const BROKEN = `${TEMPLATE}---
{{ if .Release.IsInstall }}{{ fail "this version is broken" }}{{ end }}
apiVersion: v1
kind: Pod
metadata: { name: "{{ .Release.Name }}-migrate", annotations: { helm.sh/hook: pre-upgrade, helm.sh/hook-delete-policy: "before-hook-creation,hook-failed" } }
spec: { restartPolicy: Never, containers: [{ name: migrate, image: "migrate:fails" }] }
`;

/** The files of a chart repository with three versions of `cache`. Version 2.0.0 is broken. */
function chartFiles(dir: string): Map<string, string | Buffer> {
  const files = new Map<string, string | Buffer>();
  const write = (path: string, text: string) => writeFileSync(join(dir, "cache", path), text);
  mkdirSync(join(dir, "cache/templates"), { recursive: true });
  write("values.yaml", "auth: { user: nobody }\n");
  const cache = ["1.0.0", "2.0.0", "2.0.1"].map((version) => {
    write("Chart.yaml", `apiVersion: v2\nname: cache\nversion: ${version}\n`);
    write("templates/all.yaml", version === "2.0.0" ? BROKEN : TEMPLATE);
    files.set(`/cache-${version}.tgz`, execFileSync("tar", ["-czf", "-", "-C", dir, "cache"]));
    return { apiVersion: "v2", name: "cache", version, urls: [`cache-${version}.tgz`] };
  });
  return files.set("/index.yaml", JSON.stringify({ apiVersion: "v1", entries: { cache } }));
}

const test = base.extend<{ chartsUrl: string }>({
  // eslint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from this parameter.
  chartsUrl: async ({}, provide, testInfo) => {
    const files = chartFiles(testInfo.outputPath("charts"));
    const server = createServer(({ url = "" }, response) =>
      response.writeHead(files.has(url) ? 200 : 404).end(files.get(url)),
    );
    await once(server.listen(0, "127.0.0.1"), "listening");
    await provide(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    server.close();
  },
});

const catalogWith = (chartsUrl: string, version: string) => `services:
  cache:
    description: A cache ${MARKUP}
    helm:
      chart: cache
      repo: ${chartsUrl}
      version: ${version}
      cluster: local
    sizes:
      small: { description: For development }
    volumes: delete
    inputs:
      type: object
      additionalProperties: false
      properties:
        auth:
          type: object
          additionalProperties: false
          properties: { user: { type: string, pattern: '^[a-z]+$' } }
    endpoint: '{release}.{namespace}.svc:6379'
    outputs: { password: { secret: '{release}-auth', key: password } }
`;

test("an operator orders, extends, resizes and deletes an instance", async ({ page, unit }) => {
  await signIn(page, unit.operator);
  await page.goto(unit.path("services?tab=instances"));
  await expect(page.getByText("No instances")).toBeVisible();
  await expect(page.getByRole("tab")).toHaveText(["Catalog", "Instances"]);
  await inspect(page, "services-instances-empty", { filled: false });
  await page.getByRole("link", { name: "Browse the catalog" }).click();
  await expect(button(page, "Order web")).toBeVisible();
  await expect(page.getByRole("region", { name: "web" })).toContainText("Retained after deletion");
  await inspect(page, "services-catalog");

  await button(page, "Order bucket").click();
  await page.getByLabel("versioning", { exact: true }).selectOption("Yes");
  await page.getByLabel("retention_days", { exact: true }).fill("400");
  await button(page, "Order instance").click();
  await expect(page.getByLabel("retention_days", { exact: true })).toHaveAccessibleDescription(
    /^400 is greater than the maximum of 365/,
  );
  await expect(page.getByLabel("retention_days", { exact: true })).toBeFocused();
  await inspect(page, "services-order");
  await button(page, "Cancel").click();

  await button(page, "Order web").click();
  await page.getByLabel("Time to live", { exact: true }).fill("31d");
  await button(page, "Order instance").click();
  await expect(page.getByLabel("Time to live", { exact: true })).toHaveAccessibleDescription(
    /^Must be at most 30d/,
  );
  await page.getByLabel("Time to live", { exact: true }).fill("2d");
  await button(page, "Order instance").click();
  await expect(lastEvent(page)).toContainText("Installed and ready");
  const name = await page.locator("h1").innerText();

  const details = page.getByRole("region", { name: "Details" });
  await expect(details).toContainText(`services-${name}`);
  await expect(details).toContainText("in 2 d");
  await expect(button(page, "Retry")).toHaveCount(0);
  await button(page, "Change expiry").click();
  await page.getByLabel("Time to live", { exact: true }).fill("20d");
  await button(page, "Save").click();
  await expect(details).toContainText("in 20 d");

  await button(page, "Change expiry").click();
  await page.getByLabel("Time to live", { exact: true }).fill("10d");
  await button(page, "Save").click();
  await page.getByLabel("Delete the instance 10d from now", { exact: true }).check();
  await button(page, "Save").click();
  await expect(details).toContainText("in 10 d");
  await expect(lastEvent(page)).toContainText("Expiry changed");

  for (const next of ["storefront", name]) {
    await button(page, "Change settings").click();
    await page.getByLabel("Instance name", { exact: true }).fill(next);
    await page.getByLabel("Deletion protection", { exact: true }).setChecked(next !== name);
    await button(page, "Save").click();
    await expect(page.locator("h1")).toHaveText(next);
    await expect(button(page, "Delete")).toHaveCount(next === name ? 1 : 0);
  }

  await page.getByRole("link", { name: "Instances", exact: true }).click();
  await expect(page.getByRole("row", { name })).toContainText("Example Operator");
  await page.getByRole("link", { name, exact: true }).click();

  await button(page, "Update").click();
  await page.getByRole("radio", { name: "large" }).check();
  await button(page, "Preview").click();
  await expect(page.getByRole("dialog")).toContainText("spec.replicas");
  await inspect(page, "services-update");
  await button(page, "Update instance").click();
  await expect(lastEvent(page)).toContainText("Health check passed");
  await expect(details).toContainText("large");

  await button(page, "Delete").click();
  await expect(page.getByRole("dialog")).toContainText("Its volumes are retained");
  await page.getByLabel(`Type “${name}” to confirm`, { exact: true }).fill(name);
  await button(page, "Delete instance").click();
  await expect(lastEvent(page)).toContainText("Deleted");
  await page.getByRole("link", { name: "Instances", exact: true }).click();
  await expect(page.getByText("No instances")).toBeVisible();
  await page.getByLabel("Status", { exact: true }).selectOption("Deleted");
  await editResponses<Schemas["InstanceDetail"]>(page, "**/api/v1/instances/*", (instance) => ({
    ...instance,
    retained_volumes: [VOLUME],
  }));
  await page.getByRole("link", { name }).click();
  await expect(page.getByRole("heading", { name })).toBeVisible();
  await page.reload();
  await expect(page.getByRole("table", { name: "Retained volumes" })).toContainText(DELETE_VOLUME);
  await page.unrouteAll({ behavior: "ignoreErrors" });
});

test("a viewer reads an instance and its runs, and can change nothing", async ({ page, seeded }) => {
  const forbidden: string[] = [];
  page.on("response", (response) => response.status() === 403 && forbidden.push(response.url()));
  await signIn(page, seeded.users.viewer);
  await page.goto("/u/default/services");
  await page.getByRole("region", { name: "bucket" }).getByRole("link", { name: "View instances" }).click();
  await page.getByRole("link", { name: /^default-bucket-/ }).click();
  await expect(page.getByRole("region", { name: "Connection" })).toContainText("access_keyHidden");
  await expect(page.getByRole("link", { name: /^Run / })).toHaveAttribute("href", /^\/u\/default\/runs\//);
  await expect(button(page, /Reveal|Delete|Update|Refresh|Change/)).toHaveCount(0);
  await inspect(page, "services-instance-viewer", { filled: false });

  await page.goto("/u/default/services/catalog");
  await expect(page.getByText("Only superadmins can edit the catalog.")).toBeVisible();
  expect(forbidden).toEqual([]);
});

// A halted rollout appears on every business unit's home page, so this test has its own installation.
test("a broken version halts a rollout until the catalog is fixed", async ({
  page,
  startEmpty,
  chartsUrl,
}) => {
  const own = await startEmpty({ env: { PLUMBLINE_INSTALL_TOOLS: "on" } });
  const api = await apiAs(own.url, own.superadmin, "default");
  await api.POST("/api/v1/clusters", { body: { name: "local", kubeconfig: own.kubeconfig } });
  await signIn(page, own.superadmin, own.url);
  const editor = page.getByLabel("Catalog file", { exact: true });
  const rollout = page.getByRole("row", { name: /^cache/ });
  async function review(version: string): Promise<void> {
    await editor.fill(catalogWith(chartsUrl, version));
    await button(page, "Review changes").click();
  }

  await test.step("start without a catalog", async () => {
    await page.goto(`${own.url}/u/default/services`);
    for (const [tab, name, text] of [
      ["Catalog", "catalog", "The catalog has no services"],
      ["Fleet", "fleet", "No services to roll out"],
      ["Previews", "previews", "No previews"],
      ["History", "history", "No catalog has been applied"],
    ] as const) {
      await openTab(page, tab);
      await expect(page.getByText(text)).toBeVisible();
      await inspect(page, `services-${name}-empty`, { filled: false });
    }
    await page.getByRole("link", { name: "Publish a service" }).click();
    await button(page, "Review changes").click();
    await expect(button(page, "Apply as version 1")).toBeVisible();
    await button(page, "Close").click();
  });

  await test.step("publish a service", async () => {
    await editor.fill(catalogWith(chartsUrl, "1.0.0").replace("sizes", "sises"));
    await button(page, "Review changes").click();
    await expect(editor).toHaveAccessibleDescription(/Line 9 .*unknown key sises/);
    await inspect(page, "services-editor");
    await page.getByRole("link", { name: "Cancel", exact: true }).click();
    await page
      .getByRole("dialog", { name: "Discard your edit?" })
      .getByRole("button", { name: "Cancel", exact: true })
      .click();
    await expect(editor).toHaveValue(/sises/);

    await api.PUT("/api/v1/catalog", { body: { catalog: "services: {}" } });
    await review("1.0.0");
    await expect(page.getByText("Version 1 was applied while you were editing")).toBeVisible();
    await button(page, "Apply as version 2").click();
    await expect(page.getByRole("region", { name: "cache" })).toContainText(MARKUP);
    await expect(page.getByRole("region", { name: "cache" })).toContainText("Deleted with the instance");
  });

  await test.step("assign a namespace", async () => {
    await openTab(page, "Namespaces");
    await button(page, "Assign namespace").click();
    await page.getByRole("textbox", { name: "Cluster" }).fill("local");
    await page.getByRole("textbox", { name: "Namespace" }).fill("default");
    await page.getByLabel("Business unit slug", { exact: true }).fill("default");
    await button(page, "Assign").click();
    await expect(button(page, "Unassign local/default")).toBeVisible();
    await openTab(page, "Catalog");
  });

  await test.step("order it and reveal its output", async () => {
    await button(page, "Order cache").click();
    await page.getByLabel("auth.user", { exact: true }).fill("Team");
    await button(page, "Order instance").click();
    await expect(page.getByLabel("auth.user", { exact: true })).toHaveAccessibleDescription(/does not match/);
    await page.getByLabel("auth.user", { exact: true }).fill("team");
    await page.getByLabel("Deliver outputs to Secrets", { exact: true }).fill("default/cache");
    await button(page, "Order instance").click();
    await orderInstance(api, { service_type: "cache", size: "small" });
    await expect(page.getByRole("row", { name: "local/default/cache Delivered" })).toBeVisible();
    await button(page, "Reveal outputs").click();
    await expect(page.getByText("open-sesame-team")).toBeVisible();
    await button(page, "Hold").click();
    await page.getByLabel("Reason", { exact: true }).fill(`Audit ${MARKUP}`);
    await button(page, "Hold instance").click();
    await expect(lastEvent(page)).toContainText(`Audit ${MARKUP}`);
    await button(page, "Remove hold").click();
    await expect(lastEvent(page)).toContainText("Hold removed");
    await inspect(page, "services-instance");
    await page.getByRole("link", { name: "Instances", exact: true }).click();
    await expect(page.getByRole("table", { name: "Instances" })).toBeVisible();
    await page.goBack();
    await expect(button(page, "Reveal outputs")).toBeVisible();
    await expect(page.getByText("open-sesame")).toHaveCount(0);
  });

  await test.step("pause, apply a broken version and resume", async () => {
    await page.goto(`${own.url}/u/default/services?tab=fleet`);
    await button(page, "Pause cache").click();
    await page.getByLabel("Reason", { exact: true }).fill(`Release freeze ${MARKUP}`);
    await button(page, "Pause rollout").click();
    await expect(page.getByText(`Release freeze ${MARKUP}`)).toBeVisible();
    await page.getByRole("link", { name: "Edit catalog" }).click();
    await review("2.0.0");
    await expect(page.getByText("Upgrades 2 instances after you resume the paused rollout")).toBeVisible();
    await expect(page.getByRole("table", { name: "Affected instances" })).toContainText(
      "default/default-cache-",
    );
    await button(page, "Apply as version 3").click();
    await button(page, "Resume cache").click();
    await button(page, "Resume rollout").click();
    await api.POST("/api/v1/instances", { body: { service_type: "cache", size: "small" } });
    await expect(rollout).toContainText("Halted");
    await expect(page.getByText("this version is broken").first()).toBeVisible();
    await expect(rollout).toContainText("2 outdated on 1.0.0");
    await expect(rollout).toContainText("1 failed");
    await inspect(page, "services-fleet");
    await rollout.getByRole("link", { name: "cache", exact: true }).click();
    await expect(page.getByText("Upgrade failed")).toBeVisible();
    await inspect(page, "services-instances");
    await page
      .getByRole("row", { name: /Upgrade failed/ })
      .getByRole("link")
      .click();
    await button(page, "Retry").click();
    await expect(page.getByRole("dialog")).toContainText("The rollout is halted, so this installs the last");
    await button(page, "Cancel").click();
    await page.goto(`${own.url}/u/default/services`);
  });

  await test.step("preview a fix, resume and retry the failed order", async () => {
    await page.getByRole("link", { name: "Edit catalog" }).click();
    await review("2.0.1");
    await button(page, "Preview upgrades").click();
    await expect(page.getByText("Previewed 2 instances in 1 group")).toBeVisible();
    await inspect(page, "services-review");
    await button(page, "Apply as version 4").click();
    await button(page, "Resume cache").click();
    await page.getByLabel("Reason", { exact: true }).fill("Fixed in 2.0.1");
    await button(page, "Resume rollout").click();
    await expect(rollout).toContainText("Needs attention");
    await expect(rollout).toContainText("2 on 2.0.1");

    await rollout.getByRole("link", { name: "1 failed" }).click();
    await page.getByRole("link", { name: /^default-cache-/ }).click();
    await expect(page.getByText(/ retry\.$/).first()).toBeVisible();
    await inspect(page, "services-instance-failed");
    await button(page, "Retry").click();
    await button(page, "Reinstall instance").click();
    await expect(lastEvent(page)).toContainText("Installed and ready");
  });

  await test.step("find down instances and retained volumes", async () => {
    const { items } = await data(api.GET("/api/v1/instances"));
    const down = items.map((instance) => ({ ...instance, ...DOWN }));
    await editResponses<Schemas["Fleet"]>(page, "**/api/v1/fleet", (fleet) => ({
      ...fleet,
      services: fleet.services.map((service) => ({ ...service, down: 3 })),
      attention: down,
      retained_volumes: [VOLUME],
    }));
    await editResponses<Schemas["Page_Instance"]>(page, /\/api\/v1\/instances(\?|$)/, (list) => ({
      ...list,
      items: down,
    }));
    await editResponses<Schemas["InstanceDetail"]>(page, "**/api/v1/instances/*", (instance) => ({
      ...instance,
      ...DOWN,
    }));
    await page.goto(`${own.url}/u/default/services?tab=fleet`);
    await expect(rollout).toContainText("3 down");
    await expect(page.getByRole("table", { name: "Instances that need attention" })).toContainText(
      DOWN_REASON,
    );
    await expect(page.getByRole("table", { name: "Retained volumes" })).toContainText(DELETE_VOLUME);
    await expect(button(page, "Retry").first()).toBeVisible();
    await inspect(page, "services-fleet-down");

    await page.getByRole("link", { name: "All instances" }).click();
    const instance = page.getByRole("table", { name: "Instances", exact: true }).getByRole("row").nth(1);
    await expect(instance).toContainText("Down");
    await instance.getByRole("link").click();
    await expect(page.getByText("To install it again, retry.")).toBeVisible();
    await expect(page.getByText(DOWN_REASON)).toBeVisible();
    await expect(button(page, "Retry")).toBeVisible();
    await button(page, "Delete").click();
    await expect(page.getByRole("dialog")).toContainText("Its volumes and all data on them are deleted");
    await page.unrouteAll({ behavior: "ignoreErrors" });
  });

  await test.step("read the preview and the history", async () => {
    await page.goto(`${own.url}/u/default/services?tab=previews`);
    await expect(page.getByText("ConfigMap {namespace}/{release}: data.version")).toBeVisible();
    await inspect(page, "services-previews");
    await openTab(page, "History");
    await expect(page.getByRole("region", { name: "Catalog version 4" })).toContainText("2.0.1");
    await inspect(page, "services-history");
    await page.getByRole("link", { name: "Version 2" }).click();
    await page.getByRole("link", { name: "Restore…" }).click();
    await expect(page.getByText("This is version 2.")).toBeVisible();
    await expect(editor).toHaveValue(catalogWith(chartsUrl, "1.0.0"));
  });
});
