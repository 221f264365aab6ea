import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { defineConfig } from "@playwright/test";

function findChromium(): string {
  const directories = (process.env.PATH ?? "").split(delimiter);
  const candidates = ["chromium-headless-shell", "chromium", "chromium-browser"].flatMap((name) =>
    directories.map((dir) => join(dir, name)),
  );
  const path = process.env.PLUMBLINE_TEST_CHROMIUM || candidates.find((candidate) => existsSync(candidate));
  if (!path) throw new Error("Chromium is not on PATH; install it or set PLUMBLINE_TEST_CHROMIUM");
  return path;
}

/** Bounds a wait for something that never happens; a loaded machine stays below it. */
const WAIT_MS = Number(process.env.PLUMBLINE_E2E_TIMEOUT_MS ?? 60_000);

export default defineConfig({
  testDir: "e2e",
  globalSetup: "./e2e/harness/global-setup.ts",
  workers: 2,
  retries: 0,
  fullyParallel: true,
  forbidOnly: Boolean(process.env.CI),
  reporter: "list",
  timeout: 300_000,
  expect: { timeout: WAIT_MS },
  use: {
    actionTimeout: WAIT_MS,
    navigationTimeout: WAIT_MS,
    viewport: { width: 1440, height: 900 },
    locale: "en-US",
    timezoneId: "UTC",
    screenshot: "only-on-failure",
    launchOptions: {
      executablePath: findChromium(),
      // Playwright itself turns off the sandbox, background networking, component updates and sync.
      args: ["--disable-gpu", "--disable-quic"],
    },
  },
});
