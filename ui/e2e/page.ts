// What the specs look for and do on most pages.

import { expect, type Locator, type Page } from "@playwright/test";

type Scope = Page | Locator;

/** Put it in names and texts, and check that it stays text. */
export const MARKUP = "<img src=x onerror=alert(1)>";

export const button = (scope: Scope, name: string | RegExp) =>
  scope.getByRole("button", { name, exact: true });
export const row = (scope: Scope, hasText: string | RegExp) => scope.getByRole("row").filter({ hasText });
export const dialog = (page: Page) => page.getByRole("dialog");
export const field = (page: Page, label: string) => dialog(page).getByLabel(label, { exact: true });
export const openTab = (page: Page, name: string) => page.getByRole("tab", { name }).click();

/** Presses a button of the open dialog and waits until the dialog closes. */
export async function submit(page: Page, name: string): Promise<void> {
  await button(dialog(page), name).click();
  await expect(dialog(page)).toHaveCount(0);
}
