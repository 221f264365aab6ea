import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { type BrowserContext, expect, type Page } from "@playwright/test";
import type Axe from "axe-core";

/** Defined in a page once it has evaluated `AXE_SOURCE`. */
declare const axe: typeof Axe;

const AXE_SOURCE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const CSP_MARKER = "CSP violation:";
const WCAG_22_AA = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"];

/** Adds the CSP violations and uncaught errors of every page in the context to `problems`. */
export function collectProblems(context: BrowserContext, problems: string[]): Promise<unknown> {
  context.on("weberror", (webError) => {
    const { stack, message } = webError.error();
    problems.push(`Uncaught error: ${stack || message}`);
  });
  context.on("console", (message) => {
    if (message.text().startsWith(CSP_MARKER)) problems.push(message.text());
  });
  return context.addInitScript((marker) => {
    addEventListener("securitypolicyviolation", ({ violatedDirective, blockedURI, sourceFile, lineNumber }) =>
      console.error(`${marker} ${violatedDirective} blocked ${blockedURI} at ${sourceFile}:${lineNumber}`),
    );
  }, CSP_MARKER);
}

/** Fails on serious or critical violations of WCAG 2.2 AA in the page as it is now, or only of the given rules. */
export async function expectAccessible(page: Page, rules?: string[]): Promise<void> {
  // Loading axe costs more than most checks, so each document loads it once.
  if (await page.evaluate(() => typeof axe === "undefined")) await page.evaluate(AXE_SOURCE);
  const runOnly: Axe.RunOnly = rules ? { type: "rule", values: rules } : { type: "tag", values: WCAG_22_AA };
  const violations = await page.evaluate(async (runOnly) => {
    // React Aria keeps a spoken announcement for seconds after the pending button that labels it is gone.
    const context = { exclude: ["[data-live-announcer]"] };
    return (await axe.run(context, { runOnly, resultTypes: ["violations"] })).violations;
  }, runOnly);
  const found = violations
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .flatMap(({ id, nodes }) =>
      nodes.map((node) => `${id} at ${node.target.join(" ")}: ${node.failureSummary}`),
    );
  expect(found, `accessibility violations on ${page.url()}`).toEqual([]);
}
