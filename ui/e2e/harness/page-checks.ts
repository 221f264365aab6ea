import { AxeBuilder } from "@axe-core/playwright";
import { type BrowserContext, expect, type Page } from "@playwright/test";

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
  // React Aria keeps a spoken announcement for seconds after the pending button that labels it is gone.
  const axe = new AxeBuilder({ page }).exclude("[data-live-announcer]");
  // The default mode opens another page for each check, to support frames, which the console does not have.
  axe.setLegacyMode().options({ resultTypes: ["violations"] });
  const { violations } = await (rules ? axe.withRules(rules) : axe.withTags(WCAG_22_AA)).analyze();
  const found = violations
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .flatMap(({ id, nodes }) =>
      nodes.map((node) => `${id} at ${node.target.join(" ")}: ${node.failureSummary}`),
    );
  expect(found, `accessibility violations on ${page.url()}`).toEqual([]);
}
