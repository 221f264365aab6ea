import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { anchorsOf, parseBlocks, parseSpans } from "./markdown";
import { movedTo } from "./moved";
import { loadPage, PAGES, pathOf } from "./pages";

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

test("a longer fence can contain a shorter one", () => {
  expect(parseBlocks("````md\n```\na\n```\n````")).toEqual([{ kind: "code", text: "```\na\n```" }]);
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
    "../contributing/testing.md",
  ];
  expect(links.map((link) => pathOf(link, "guides/runs"))).toEqual([
    "/manual/reference/cli#install",
    "/manual/guides/runs#troubleshooting",
    "/manual",
    undefined,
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
    const ids = anchorsOf(await loadPage(page));
    expect(
      ids.some((id) => !anchor || id === anchor),
      link,
    ).toBe(true);
  }
});

test("each link that a release contains still has its page and anchor", async () => {
  const lines = readFileSync(new URL("released-links.txt", import.meta.url), "utf8").split("\n");
  const links = lines.filter((line) => line && !line.startsWith("#"));
  expect(links.length).toBeGreaterThan(200);
  const broken: string[] = [];
  for (const link of links) {
    const [oldPage = "", oldAnchor = ""] = link.split("#");
    const target = PAGES.has(oldPage) ? link : await movedTo(oldPage, oldAnchor);
    const [page = "", anchor] = (target ?? "").split("#");
    const exists = anchorsOf(await loadPage(page)).some((id) => !anchor || id === anchor);
    if (!exists || (oldAnchor && anchor !== oldAnchor)) broken.push(link);
  }
  expect(broken).toEqual([]);
}, 60_000);

test("a moved page replaces an anchor that is gone, and an unknown page has not moved", async () => {
  expect(await movedTo("reference/yaml", "gone")).toBe("reference/files#yaml-rules");
  expect(await movedTo("problems/stale-plan", "")).toBe("reference/errors#stale-plan");
  expect(await movedTo("guides/unknown", "")).toBeUndefined();
});
