import { defineConfig } from "@playwright/test";
import tests from "../playwright.config";

export default defineConfig({
  ...tests,
  testDir: ".",
  testMatch: "*.bench.ts",
  globalSetup: "../e2e/harness/global-setup.ts",
  // Nothing else may run during a measurement.
  workers: 1,
  fullyParallel: false,
  reporter: [["list"], ["./report.ts"]],
  timeout: 1_800_000,
});
