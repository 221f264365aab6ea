// Fills the installation of `make up` with example data, through the public API and with real runs.
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { openInstallation } from "./lib/installation";
import { isSeeded, seed, usersFile } from "./seed";

// npm runs scripts in `ui/`, but `make up` resolves its data directory from the repository root.
const root = fileURLToPath(new URL("../..", import.meta.url));

try {
  const installation = openInstallation(resolve(root, process.env.PLUMBLINE_DIR || ".plumbline"));
  if (isSeeded(installation)) console.log("This installation is already seeded.");
  else await seed(installation, console.log);
  console.log(`Sign in at ${installation.url} as admin@example.com. Passwords: ${usersFile(installation)}`);
} catch (error) {
  const { message, cause } = error as Error;
  console.error(`Seeding failed: ${message}${cause instanceof Error ? ` (${cause.message})` : ""}`);
  // Other runs may still be polled.
  process.exit(1);
}
