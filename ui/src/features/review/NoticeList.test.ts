import { createElement } from "react";
import { renderToStaticMarkup } from "react-dom/server";
import { expect, test, vi } from "vitest";
import table from "../../../../core/crates/formats/src/notices/codes.rs?raw";
import { NoticeList } from "./NoticeList";
import type { Run } from "./queries";

// The real ones need a router and a server.
vi.mock("@/app/user", () => ({ useUnit: () => ({ path: (page: string) => page }) }));
vi.mock("@/api/queries", () => ({ useRead: () => ({}) }));

test("a notice of every code is shown with its remedy", () => {
  const codes = [...table.matchAll(/ = "(\w+)", \w+;/g)].map(([, code]) => code);
  const notices = codes.map((code) => ({
    code,
    severity: "warning",
    summary: `Has ${code}`,
    remedy: `Resolve ${code}.`,
    count: 1,
  }));
  const run = { notices, notices_omitted: 0 } as Run;

  const html = renderToStaticMarkup(createElement(NoticeList, { run }));

  expect(codes.length).toBeGreaterThan(70);
  for (const code of codes) expect(html).toMatch(new RegExp(`Has ${code}.*?Resolve ${code}\\.`));
});
