import { expect, test } from "vitest";
import { parseBlocks } from "./markdown";
import { INDEX, loadPage, PAGES } from "./pages";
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
  ["How do I release the locks?", ["/state#release-a-lock"]],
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

const MANUAL = Promise.all(
  [...PAGES.keys()]
    .filter((page) => page !== INDEX)
    .map(async (page) => sectionsOf(`/${page}`, await loadPage(page))),
);

test.each([
  ["retry a run", "runs#retry-a-run"],
  ["unlock", "runs#lock-and-unlock-a-workspace"],
  ["unlock", "state-backend#unlock-the-state"],
  ["terraform version", "import-a-repository#set-the-terraform-version"],
  ["how do I cancel a run", "runs#cancel-a-run"],
  ["who can approve", "rules#see-who-can-change-and-approve-a-workspace"],
  ["rotate a secret", "variables#secrets"],
  ["delete a workspace", "runs#destroy-a-workspaces-resources"],
  ["slack alerts", "notifications#slack-and-teams"],
  ["add a user", "access#add-users"],
  ["why is my run stuck?", "runs#the-run-stays-pending-or-its-apply-does-not-start"],
  ["rollback state", "state-backend#roll-back"],
  ["ignore a checkov finding", "gates#waive-a-finding"],
  ["nightly destroy", "schedules#schedule-a-nightly-destroy-and-rebuild"],
  ["connect gitlab", "forges#connect-a-repository"],
  ["where are the logs", "runs#read-the-logs"],
  ["change my password", "access#change-your-password"],
  ["import existing resources", "inventory"],
  ["what does drifted mean", "drift"],
  ["plan a different branch", "runs#plan-another-branch"],
])("the first five results for %j have %s", { timeout: 60_000 }, async (query, answer) => {
  const results = search((await MANUAL).flat(), query).slice(0, 5);
  expect(results.map(({ href }) => href)).toContain(`/guides/${answer}`);
});
