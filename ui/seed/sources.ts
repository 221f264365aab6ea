import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Files } from "./lib/git";
import { examplesUrl, type Installation } from "./lib/installation";

const ESTATE = fileURLToPath(new URL("estate", import.meta.url));

/** Prices for the example stacks. The emulator reads the path from `PLUMBLINE_PRICE_CATALOGUE`. */
export const PRICES = join(ESTATE, "prices.json");

/** A file under `estate/`, with its example hosts replaced by the emulator's server. */
export function sourceFile(installation: Installation, path: string): string {
  const url = examplesUrl(installation);
  return readFileSync(join(ESTATE, path), "utf8")
    .replaceAll("https://git.example.com", url)
    .replaceAll("https://charts.example.com", `${url}/charts`);
}

/** The files of a directory under `estate/`. */
export function sourceFiles(installation: Installation, directory: string): Files {
  const paths = readdirSync(join(ESTATE, directory), { recursive: true, encoding: "utf8" });
  const files = paths.filter((path) => statSync(join(ESTATE, directory, path)).isFile());
  return Object.fromEntries(files.map((path) => [path, sourceFile(installation, join(directory, path))]));
}
