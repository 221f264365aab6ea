import { expect, test } from "vitest";
import { diffLines, documentText, revealHidden } from "./diff";

const numbered = (length: number, prefix = "") =>
  Array.from({ length }, (_, n) => `${prefix}${n}\n`).join("");

test("a diff has context and marks the gaps", () => {
  const before = numbered(10);
  expect(diffLines(before, before.replace("5", "five")).join("|")).toBe(
    "…|  2|  3|  4|- 5|+ five|  6|  7|  8|…",
  );
  expect(diffLines(before, before)).toEqual([]);
  expect(diffLines("", "a\nb")).toEqual(["+ a", "+ b"]);
  expect(diffLines("a\n", "a")).toEqual(["- a", "+ a", "… No newline at end of file"]);
});

test("texts that differ too much count as replaced", () => {
  expect(diffLines(`${numbered(3_000, "a")}same\n`, `${numbered(3_000, "b")}same\n`)).toContain("- same");
});

test("JSON is indented only if that loses nothing", () => {
  expect(documentText('{"a":1}')).toBe('{\n  "a": 1\n}');
  expect(documentText('{"a":12345678901234567891}')).toBeUndefined();
  expect(documentText('{"Effect":"Allow","Effect":"Deny"}')).toBeUndefined();
  expect(documentText("[not JSON")).toBeUndefined();
});

test("invisible characters are escaped", () => {
  expect(revealHidden("a\u202eb")).toBe("a\\u{202e}b");
  expect(revealHidden("a b\u00a0c\u3164\n")).toBe("a b\\u{a0}c\\u{3164}\n");
});
