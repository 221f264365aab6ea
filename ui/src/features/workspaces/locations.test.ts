import { expect, test } from "vitest";
import { type Place, placesOf } from "./locations";

const outline = (places: Place[], indent = ""): string[] =>
  places.flatMap(({ label, count, children }) => [
    `${indent}${label} ${count}`,
    ...outline(children, `${indent} `),
  ]);

test("folders are nested, counted, and merged where they hold only one folder", () => {
  const at = (folder: string, count: number) => ({ aws_account_id: "global", region: "eu", folder, count });
  const places = placesOf([at("b/c/d", 1), at("b/c", 2), at("a/x/y", 4), at(".", 8)]);
  expect(outline(places)).toEqual(["global 15", " eu 15", "  a/x/y 4", "  b/c 3", "   d 1"]);
  expect(places[0]?.children[0]?.children[0]?.filter).toEqual({
    account: "global",
    region: "eu",
    folder: "a/x/y",
  });
});
