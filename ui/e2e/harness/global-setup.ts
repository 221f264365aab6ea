import { join } from "node:path";
import type { FullConfig } from "@playwright/test";
import { openInstallation } from "../../seed/lib/installation";
import { isSeeded, seed } from "../../seed/seed";
import { startEmulator } from "./emulator";

/** Starts and seeds the installation that all tests share, unless `PLUMBLINE_E2E_DIR` names one. */
export default async function globalSetup({ projects }: FullConfig) {
  const existing = process.env.PLUMBLINE_E2E_DIR;
  if (existing) {
    if (!isSeeded(openInstallation(existing))) throw new Error(`${existing} is not seeded; run 'make seed'`);
    return;
  }
  const log = join(projects[0]?.outputDir ?? ".", "emulator.log");
  // If seeding fails, the emulator stops when this process exits.
  const emulator = await startEmulator(log, { args: ["--examples"] });
  await seed(emulator, console.log);
  // Workers inherit the environment.
  process.env.PLUMBLINE_E2E_DIR = emulator.dir;
  return emulator.stop;
}
