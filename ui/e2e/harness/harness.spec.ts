import type { Page } from "@playwright/test";
import { expect, expectAccessible, test } from ".";

async function show(page: Page, body: string, policy: string) {
  const html = `<!doctype html><html lang="en"><title>Harness</title>${body}</html>`;
  const headers = { "Content-Type": "text/html", "Content-Security-Policy": policy };
  await page.route("**/harness", (route) => route.fulfill({ body: html, headers }));
  await page.goto("/harness");
}

test("a CSP violation is recorded", async ({ page, pageProblems }) => {
  await show(page, "<style>p { margin: 0 }</style>", "default-src 'none'");
  await expect.poll(() => pageProblems).toEqual([expect.stringContaining("style-src")]);
  pageProblems.length = 0;
});

test("an uncaught error in another context is recorded", async ({ browser, pageProblems }) => {
  const page = await browser.newPage();
  await show(page, "<script>Promise.reject(new Error('unhandled'))</script>", "script-src 'unsafe-inline'");
  await expect.poll(() => pageProblems).toEqual([expect.stringContaining("unhandled")]);
  pageProblems.length = 0;
  await page.close();
});

test("the accessibility check rejects a button without a name", async ({ page }) => {
  await show(page, "<button></button>", "default-src 'none'");
  await expect(expectAccessible(page)).rejects.toThrow("button-name");
});
