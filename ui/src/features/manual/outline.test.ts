import { expect, test } from "vitest";
import { parseBlocks } from "./markdown";
import { pagesOf, sectionsOf } from "./outline";
import { INDEX, loadPage, PAGES } from "./pages";

test("a subsection is listed under its section, without markup", () => {
  const page = "# Runs\n\n## Plan\n\n## Troubleshooting\n\n### The run stays `pending`\n\n#### Rare";
  expect(sectionsOf(parseBlocks(page))).toEqual([
    { label: "Plan", href: "#plan", entries: [] },
    {
      label: "Troubleshooting",
      href: "#troubleshooting",
      entries: [{ label: "The run stays pending", href: "#the-run-stays-pending" }],
    },
  ]);
});

test("the list of pages has every page of the manual", async () => {
  const listed = pagesOf(await loadPage(INDEX)).flatMap(({ entries }) => entries.map(({ href }) => href));
  expect([...PAGES.keys()].filter((page) => page !== INDEX && !listed.includes(`/manual/${page}`))).toEqual(
    [],
  );
});
