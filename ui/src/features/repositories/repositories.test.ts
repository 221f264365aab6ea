import { expect, test } from "vitest";
import { keyOf } from "./repositories";

test.each([
  "https://github.com/Acme/infra",
  "https://github.com:443/acme/infra.git/",
  "git@github.com:acme/infra.git",
  "ssh://git@ssh.github.com:443/acme/infra.git",
])("%s names the same repository", (url) => {
  expect(keyOf(url)).toBe("github.com/acme/infra");
});
