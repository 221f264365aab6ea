import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Credentials } from "./api";

/** A running emulator. */
export type Installation = { dir: string; url: string; kubeconfig: string; superadmin: Credentials };

type Facts = { url: string; kubeconfig: string; admin_email: string; password_file: string };

/** Reads the data directory of a running emulator. Only a server on loopback is accepted. */
export function openInstallation(directory: string): Installation {
  const dir = resolve(directory);
  const file = join(dir, "emulator.json");
  if (!existsSync(file)) throw new Error(`no emulator is running in ${dir}; start one with 'make up'`);
  const facts = JSON.parse(readFileSync(file, "utf8")) as Facts;
  if (!["127.0.0.1", "localhost", "[::1]"].includes(new URL(facts.url).hostname)) {
    throw new Error(`${facts.url} is not on loopback; example data is for local installations only`);
  }
  return {
    dir,
    url: facts.url,
    kubeconfig: readFileSync(facts.kubeconfig, "utf8"),
    superadmin: { email: facts.admin_email, password: readFileSync(facts.password_file, "utf8").trim() },
  };
}

/** The URL at which the emulator serves the example repositories and charts. */
export function examplesUrl({ dir }: Installation): string {
  const file = join(dir, "examples/url");
  if (!existsSync(file))
    throw new Error(`the emulator in ${dir} has no Git server; start it with --examples`);
  return readFileSync(file, "utf8").trim();
}
