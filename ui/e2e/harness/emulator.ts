import { spawn, spawnSync } from "node:child_process";
import { chmodSync, closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { type Installation, openInstallation } from "../../seed/lib/installation";
import { waitFor } from "../../seed/lib/wait";
import { PRICES } from "../../seed/sources";

const root = fileURLToPath(new URL("../../..", import.meta.url));
const BINARIES = process.env.PLUMBLINE_BIN || join(root, "target/debug");
const STOP_TIMEOUT_MS = 60_000;

const OPTIONS = "--port 0 --store-port 0 --pg-port 0 --fsync off --sweep-seconds 1".split(" ");
// Scheduled drift checks would add runs to the workspaces of tests.
OPTIONS.push("--drift-seconds", "86400");
// All tests share one address and one superadmin, so the default limits would couple them.
const SETTINGS = {
  PLUMBLINE_LIMIT_LOGINS_PER_MINUTE: "1000",
  PLUMBLINE_LIMIT_ACCOUNT_LOGINS_PER_MINUTE: "1000",
  PLUMBLINE_LIMIT_REQUESTS_PER_SECOND: "0",
  PLUMBLINE_LIMIT_BCRYPT_COST: "4",
  PLUMBLINE_LIMIT_BACKOFF_BASE: "0",
  PLUMBLINE_PRICE_CATALOGUE: PRICES,
  // Finds the tools in .cache, as `make up` does.
  PLUMBLINE_INSTALL_TOOLS: "on",
};

export const binary = (name: string) => resolve(BINARIES, name);

/** With `scans`, the scan gate keeps its default mode instead of being off. */
export type EmulatorOptions = { args?: string[]; env?: Record<string, string>; scans?: boolean };
export type Emulator = Installation & { stop: () => void };

/** Starts an emulator on free ports in a temporary directory, which `stop` deletes. */
export async function startEmulator(
  logFile: string,
  { args = [], env, scans }: EmulatorOptions = {},
): Promise<Emulator> {
  const program = binary("plumbline-emulator");
  const dir = mkdtempSync(join(tmpdir(), "plumbline-e2e-"));
  // Under root, Postgres and runs have their own users.
  chmodSync(dir, 0o711);
  mkdirSync(dirname(logFile), { recursive: true });
  const log = openSync(logFile, "w");
  const command = [program, "up", "--dir", dir, "--cache", join(root, ".cache"), ...OPTIONS, ...args];
  if (!scans) command.push("--scan", "off");
  // The parent-death signal stops the emulator even if this process is killed.
  const child = spawn("setpriv", ["--pdeathsig", "TERM", ...command], {
    env: { ...process.env, ...SETTINGS, ...env },
    stdio: ["ignore", "pipe", log],
  });
  closeSync(log);

  // Synchronous, so that it also works as an exit handler after Ctrl-C.
  function stop() {
    process.off("exit", stop);
    child.kill();
    spawnSync("flock", [join(dir, "lock"), "true"], { timeout: STOP_TIMEOUT_MS });
    rmSync(dir, { recursive: true, force: true, maxRetries: 5 });
  }
  process.on("exit", stop);

  // The emulator prints nothing to standard output until it is ready.
  let ready = false;
  let failure: string | undefined;
  child.stdout?.on("data", () => (ready = true));
  child.on("error", (error) => (failure = error.message));
  child.on(
    "exit",
    () => (failure = readFileSync(logFile, "utf8").slice(-2000) || "it exited without a message"),
  );
  try {
    await waitFor("the emulator", () => {
      if (failure) throw new Error(`${program} did not start: ${failure}`);
      return ready;
    });
    return { ...openInstallation(dir), stop };
  } catch (error) {
    stop();
    throw error;
  }
}
