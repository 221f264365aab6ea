import { expect, test } from "vitest";
import { bytes, duration, money, relativeTime, shellWord } from "./format";
import { httpUrl, localPath } from "./urls";

test.each([
  "//example.com",
  "/\\example.com",
  "/.//example.com",
  "/\t/example.com",
  "https://example.com",
  "runs",
  "",
])("the return path %j leads to the home page", (path) => expect(localPath(path)).toBe("/"));

test("a local return path keeps its query and fragment", () => {
  expect(localPath("/u/a/runs?status=failed#top")).toBe("/u/a/runs?status=failed#top");
});

test.each(["javascript:alert(1)", " JavaScript:alert(1)", "data:text/html,x", "/path", "git@host:a.git"])(
  "%j is not a link",
  (url) => expect(httpUrl(url)).toBeUndefined(),
);

test("amounts keep their sign and accept any currency", () => {
  expect(money(41, "USD", { signed: true })).toBe("+$41.00");
  expect(money(-0.5, "EUR", { signed: true })).toBe("−€0.50");
  expect(money(3, "credits")).toBe("3 credits");
});

test("durations and sizes use their largest units", () => {
  expect([0, 59, 3_605, 7_500, 90_000].map((seconds) => duration(seconds))).toEqual([
    "0 s",
    "59 s",
    "1 h",
    "2 h 5 min",
    "1 d 1 h",
  ]);
  expect([0, 999, 52_400_000].map(bytes)).toEqual(["0 B", "999 B", "52.4 MB"]);
  expect(relativeTime("2026-01-01T23:30:00Z", Date.parse("2026-01-01T00:00:00Z"))).toBe("in 23 h");
});

test("a name stays one shell argument", () => {
  expect(["web-prod", "it's $(x)"].map(shellWord)).toEqual(["web-prod", "'it'\\''s $(x)'"]);
});
