import { execFile } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Credentials } from "../seed/lib/api";
import type { Installation } from "../seed/lib/installation";
import { sourceFile } from "../seed/sources";
import { apiAs, createUser, data, expect, signIn, test } from "./harness";
import { binary } from "./harness/emulator";
import { inspect } from "./inspect";
import { button, dialog, row } from "./page";

/** Each seeded business unit, with some of the objects that its export must have. */
const UNITS = {
  default: ["name: orders-prod", "key: database_password", "name: backups", "service_type: bucket"],
  payments: ["name: ledger-prod"],
};

/** Adds what a setup file does not hold, and returns two admins of every unit. */
async function prepare({ url, superadmin, kubeconfig }: Installation, catalog: string) {
  const api = await apiAs(url, superadmin, "default");
  await api.POST("/api/v1/clusters", { body: { name: "local", kubeconfig } });
  await api.PUT("/api/v1/catalog", { body: { catalog } });
  await api.POST("/api/v1/business-units", { body: { slug: "payments", name: "Payments" } });
  const { items } = await data(api.GET("/api/v1/business-units"));
  const memberships = items.map(({ id }) => ({ business_unit_id: id, role: "admin" as const }));
  const admin = (name: string) => createUser(url, api, { email: `${name}@example.com`, name, memberships });
  return Promise.all([admin("first"), admin("second")]);
}

/** Signs in, and returns a function that runs `plumb` in a business unit and throws if it fails. */
async function plumbAs({ url }: Installation, { email, password }: Credentials, dir: string, secrets = {}) {
  const env = {
    PLUMB_SERVER: url,
    PLUMB_CONFIG_DIR: mkdtempSync(join(dir, "plumb-")),
    PLUMB_PASSWORD: password,
  };
  const plumb = (unit: string, ...args: string[]) =>
    promisify(execFile)(binary("plumb"), args, { env: { ...env, ...secrets, PLUMB_BUSINESS_UNIT: unit } });
  await plumb("default", "login", "--email", email);
  return plumb;
}

/** A value for each environment variable that an export refers to. */
function secretsOf(exported: string, { kubeconfig }: Installation) {
  const names = exported.match(/(?<=from_env: )\w+/g) ?? [];
  return Object.fromEntries(
    names.map((name) => [name, name.includes("KUBECONFIG") ? kubeconfig : "example-secret"]),
  );
}

test("the seed's setup is copied exactly, and written only once", async ({ installation, startEmpty }) => {
  const empty = await startEmpty({ env: { PLUMBLINE_INSTALL_TOOLS: "on" } });
  // Two callers, so that background work of the first apply is never counted against the second.
  const [first, second] = await prepare(empty, sourceFile(installation, "catalog.yaml"));
  const inSeed = await plumbAs(installation, installation.superadmin, empty.dir);

  for (const [unit, objects] of Object.entries(UNITS)) {
    const api = await apiAs(empty.url, empty.superadmin, unit);
    const auditOf = (user_id: string) => data(api.GET("/api/v1/audit", { params: { query: { user_id } } }));
    const exported = await inSeed(unit, "setup", "export");
    expect(exported.stderr, `warnings about ${unit}`).toBe("");
    for (const object of objects) expect(exported.stdout).toContain(object);
    const file = test.info().outputPath(`${unit}.yaml`);
    writeFileSync(file, exported.stdout);
    const secrets = secretsOf(exported.stdout, empty);
    const asFirst = await plumbAs(empty, first, empty.dir, secrets);
    const asSecond = await plumbAs(empty, second, empty.dir, secrets);

    const beforeFirst = await auditOf(first.id);
    await asFirst(unit, "setup", "apply", file, "--yes");
    expect(await auditOf(first.id)).not.toEqual(beforeFirst);
    // Creating a workspace confirms its environment.
    const confirmed = exported.stdout.replaceAll("    environment_guessed: true\n", "");
    expect((await asFirst(unit, "setup", "export")).stdout).toBe(confirmed);

    const beforeSecond = await auditOf(second.id);
    const again = await asSecond(unit, "setup", "apply", file, "--yes");
    expect(again.stdout).toContain(`Business unit ${unit}: no changes.`);
    expect(await auditOf(second.id)).toEqual(beforeSecond);
  }
});

test("the CLI and the console show that a file manages a variable", async ({ installation, page, unit }) => {
  const plumb = await plumbAs(installation, installation.superadmin, test.info().outputPath());
  const file = test.info().outputPath("setup.yaml");
  writeFileSync(
    file,
    `business_unit: ${unit.slug}\nname: shop\nvariables: [{ key: size, value: m }]\nversion: 2`,
  );
  await plumb(unit.slug, "setup", "apply", file, "--yes");

  expect((await plumb(unit.slug, "setup", "list")).stdout).toMatch(/variable size +shop/);
  expect((await plumb(unit.slug, "var", "set", "size", "xl")).stderr).toContain("setup file `shop` manages");
  await expect(plumb(unit.slug, "setup", "apply", file, "--yes")).rejects.toThrow(
    installation.superadmin.email,
  );

  await signIn(page, unit.admin);
  await page.goto(unit.path("settings/setup"));
  await expect(row(page, "variable size")).toContainText("shop");
  await inspect(page, "setup-files");
  await page.goto(unit.path("settings/variables"));
  await expect(row(page, "size")).toContainText("Setup file: shop");
  await button(page, "Actions for size").click();
  await page.getByRole("menuitem", { name: "Edit" }).click();
  await expect(dialog(page)).toContainText("Make the same change in the file");
  await inspect(page, "managed-variable");
});
