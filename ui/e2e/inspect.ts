import { join } from "node:path";
import { expect, type Page } from "@playwright/test";
import { expectAccessible } from "./harness/page-checks";

const SCREENSHOTS = process.env.PLUMBLINE_SCREENSHOTS;
const PHONE = { width: 375, height: 740 };

/**
 * Checks a view once it has loaded: accessibility in the light theme, and with `filled` also in the dark theme and the
 * width on a phone. PLUMBLINE_SCREENSHOTS names a directory for a screenshot of each.
 */
export async function inspect(page: Page, name: string, { filled = true } = {}): Promise<void> {
  const capture = async (variant: string) => {
    if (SCREENSHOTS)
      await page.screenshot({ path: join(SCREENSHOTS, `${name}.${variant}.png`), fullPage: true });
  };
  await expect(page.locator("h1")).toBeVisible();
  await expect(page.getByText("Loading…", { exact: true })).toHaveCount(0);
  await expectAccessible(page);
  await capture("light");

  await page.emulateMedia({ colorScheme: "dark" });
  if (filled) await expectAccessible(page, ["color-contrast", "link-in-text-block"]);
  await capture("dark");
  await page.emulateMedia({ colorScheme: "light" });

  const desktop = page.viewportSize();
  if (!filled || !desktop) return;
  await page.setViewportSize(PHONE);
  await capture("phone");
  await expect
    .poll(() => page.evaluate(() => document.documentElement.scrollWidth), `${name} is wider than a phone`)
    .toBeLessThanOrEqual(PHONE.width);
  await page.setViewportSize(desktop);
}
