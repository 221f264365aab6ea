// Takes the documentation's screenshots, on a temporary installation with the example data.
import { fileURLToPath } from "node:url";
import { chromium, type Locator } from "@playwright/test";
import { startEmulator } from "../e2e/harness/emulator";
import { submitSignIn } from "../e2e/harness/sign-in";
import config from "../playwright.config";
import { readSeed, seed } from "../seed/seed";

const path = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));

const emulator = await startEmulator(path("../test-results/emulator.log"), { args: ["--examples"] });
await seed(emulator, console.log);
const { runs, users, workspaces } = readSeed(emulator);

const browser = await chromium.launch(config.use?.launchOptions);
const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
const open = (target: string) => page.goto(`${emulator.url}/u/default/${target}`);

/** Saves the window once `content` is visible. */
async function capture(name: string, content: Locator): Promise<void> {
  await content.first().waitFor();
  await page.waitForLoadState("networkidle");
  await page.screenshot({ path: path(`../../docs/images/${name}.png`) });
  console.log(`Wrote docs/images/${name}.png`);
}

await open(`runs/${runs.flagship}`);
await submitSignIn(page, users.admin);
for (const colorScheme of ["dark", "light"] as const) {
  await page.emulateMedia({ colorScheme });
  await capture(`review-${colorScheme}`, page.getByText("forces replacement"));
}

await page.setViewportSize({ width: 1280, height: 780 });
await open("workspaces");
for (const name of ["network-prod", "network-staging", "orders-prod"]) {
  await page.getByRole("checkbox", { name }).check();
}
await page.mouse.move(0, 0);
await capture("workspaces", page.getByText("3 selected"));

await open("workspaces?order=status");
await capture("workspace-list", page.getByText("In sync", { exact: true }).and(page.locator("span")));
await open("rules");
await capture("rules", page.getByText("production-destroy"));

const orders = `workspaces/${workspaces["orders-prod"]}`;
await open(`${orders}?tab=rules`);
await capture("workspace-rules", page.getByText("Who must approve?"));
await open(`${orders}?tab=variables`);
await capture("variables", page.getByRole("table", { name: "Declarations" }));
await open(`${orders}/resource?address=terraform_data.database`);
await capture("resource", page.getByText("Created or imported"));
await open("estate");
await capture("estate-graph", page.getByRole("group", { name: "Workspace dependencies" }).getByRole("link"));
await open("estate?tab=trends&days=7");
await capture("estate-trends", page.getByRole("img", { name: /^Chart:/ }));

await browser.close();
emulator.stop();
