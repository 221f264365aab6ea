// Takes the README's screenshots of the review page, on a temporary installation with the example data.
import { fileURLToPath } from "node:url";
import { chromium } from "@playwright/test";
import { startEmulator } from "../e2e/harness/emulator";
import { submitSignIn } from "../e2e/harness/sign-in";
import config from "../playwright.config";
import { readSeed, seed } from "../seed/seed";

const path = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));

const emulator = await startEmulator(path("../test-results/emulator.log"), { args: ["--examples"] });
await seed(emulator, console.log);
const { runs, users } = readSeed(emulator);

const browser = await chromium.launch(config.use?.launchOptions);
const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
await page.goto(`${emulator.url}/runs/${runs.flagship}`);
await submitSignIn(page, users.admin);
await page.getByText("forces replacement").first().waitFor();
await page.waitForLoadState("networkidle");
for (const colorScheme of ["light", "dark"] as const) {
  await page.emulateMedia({ colorScheme });
  await page.screenshot({ path: path(`../../docs/images/review-${colorScheme}.png`) });
  console.log(`Wrote docs/images/review-${colorScheme}.png`);
}
await browser.close();
emulator.stop();
