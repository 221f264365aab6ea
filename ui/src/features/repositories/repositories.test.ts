import { expect, test } from "vitest";
import { keyOf, proposalText } from "./repositories";

test.each([
  "https://github.com/Acme/infra",
  "https://github.com:443/acme/infra.git/",
  "git@github.com:acme/infra.git",
  "ssh://git@ssh.github.com:443/acme/infra.git",
])("%s names the same repository", (url) => {
  expect(keyOf(url)).toBe("github.com/acme/infra");
});

test.each([
  [{ kind: "added", is_unconfirmed: true }, "until an admin confirms"],
  [{ kind: "moved", moved_from: "old" }, "Moved from old"],
  [{ kind: "moved", moved_from: "dns" }, "Settings changed"],
  [{ kind: "removed" }, "destroy or keep"],
  [{ kind: "removed", choice: "keep" }, "chose to keep"],
] as const)("the text of the proposal %j", (fields, text) => {
  expect(proposalText({ directory: "dns", is_unconfirmed: false, ...fields })).toContain(text);
});
