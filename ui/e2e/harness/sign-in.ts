import { expect, type Page } from "@playwright/test";
import type { Credentials } from "../../seed/lib/api";
import { type Installation, openInstallation } from "../../seed/lib/installation";

/** The seeded installation that all tests share. */
export function sharedInstallation(): Installation {
  const dir = process.env.PLUMBLINE_E2E_DIR;
  if (!dir) throw new Error("PLUMBLINE_E2E_DIR is not set; the global setup has not run");
  return openInstallation(dir);
}

export const consoleUrl = () => process.env.PLUMBLINE_E2E_URL || sharedInstallation().url;

/** Sets the refresh cookie without opening a page; the next navigation is signed in. */
export async function signIn(
  page: Page,
  { email, password }: Credentials,
  url = consoleUrl(),
): Promise<void> {
  const { origin } = new URL(url);
  const response = await page.request.post(`${origin}/api/v1/auth/token`, {
    headers: { Origin: origin },
    data: { email, password, cookie: true },
  });
  await expect(response, `sign-in as ${email}`).toBeOK();
}

/** Fills in and submits the sign-in form that the page shows. */
export async function submitSignIn(page: Page, { email, password }: Credentials): Promise<void> {
  await page.getByLabel("Email", { exact: true }).fill(email);
  await page.getByLabel("Password", { exact: true }).fill(password);
  await page.getByRole("button", { name: "Sign in", exact: true }).click();
}
