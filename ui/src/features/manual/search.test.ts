import { expect, test } from "vitest";
import { parseBlocks } from "./markdown";
import { search, sectionsOf } from "./search";

const PAGE = `# State

A run holds the **[lock](runs.md)**.

## Release a lock

1. ${"Wait. ".repeat(60)}Pass \`--force\` (c++).

| Slug | Cause |
|---|---|
| <a id="stale-plan"></a>\`stale-plan\` | Too old |
| \`PLAN_AGE\` | 24 h |
`;
const find = (query: string) => search(sectionsOf("/state", parseBlocks(PAGE)), query);

test.each<[string, string[]]>([
  ["LOCK", ["/state#release-a-lock", "/state"]],
  ["lock holds", ["/state"]],
  ["(c++", ["/state#release-a-lock"]],
  ["urn:plumbline:problem:stale-plan", ["/state#stale-plan"]],
  ["PLUMBLINE_LIMIT_PLAN_AGE", ["/state#release-a-lock"]],
  ["lock absent", []],
  ["runs.md", []],
  [" ", []],
])("a search for %j finds %j", (query, expected) => {
  expect(find(query).map(({ href }) => href)).toEqual(expected);
});

test("an excerpt shows the match without markup", () => {
  expect(find("holds")[0]?.text).toBe("A run holds the lock.");
  expect(find("too old")[0]?.text).toBe("stale-plan Too old");
  expect(find("--force")[0]?.text).toMatch(/^…Wait\. .* Pass --force/);
});
