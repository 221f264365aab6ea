import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parseBlocks, parseSpans } from "./markdown";
import { PAGES, pathOf } from "./pages";

test("a list item keeps its continuation lines and its code", () => {
  expect(
    parseBlocks(
      "1. Run\n   this:\n\n   ```sh\n   # a\n   - b\n   ```\n2. Wait.\n\n| a |\n|---|\n| `x\\|y` |",
    ),
  ).toEqual([
    {
      kind: "list",
      start: 1,
      items: [
        [
          { kind: "paragraph", text: "Run this:" },
          { kind: "code", text: "# a\n- b" },
        ],
        [{ kind: "paragraph", text: "Wait." }],
      ],
    },
    { kind: "table", header: ["a"], rows: [["`x|y`"]] },
  ]);
});

test("a screenshot leaves no empty paragraph", () => {
  expect(parseBlocks("![A page](../images/page.png)\n\nText")).toEqual([{ kind: "paragraph", text: "Text" }]);
});

test("markup inside code stays text", () => {
  expect(parseSpans("`**[a](b)**`**c**[`d[0]`](e)![f](g)")).toEqual([
    { kind: "code", text: "**[a](b)**" },
    { kind: "strong", text: "c" },
    { kind: "link", text: "`d[0]`", href: "e" },
  ]);
});

test("only pages that the console has become links", () => {
  const links = [
    "../reference/cli.md#install",
    "#troubleshooting",
    "../README.md",
    "../../CHANGELOG.md",
    "../examples/",
  ];
  expect(links.map((link) => pathOf(link, "guides/runs"))).toEqual([
    "/manual/reference/cli#install",
    "/manual/guides/runs#troubleshooting",
    "/manual",
    undefined,
    undefined,
  ]);
});

test("each link from the console to the manual has its page and heading", async () => {
  const root = new URL("../../", import.meta.url);
  const links = readdirSync(root, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".tsx"))
    .flatMap((file) => [
      ...readFileSync(new URL(file, root), "utf8").matchAll(/"\/manual\/([^"#]+)#?([^"]*)"/g),
    ]);
  expect(links.length).toBeGreaterThan(1);
  for (const [link, page = "", anchor] of links) {
    const ids = parseBlocks((await PAGES.get(page)?.()) ?? "").flatMap((block) =>
      "id" in block ? block.id : [],
    );
    expect(
      ids.some((id) => !anchor || id === anchor),
      link,
    ).toBe(true);
  }
});
