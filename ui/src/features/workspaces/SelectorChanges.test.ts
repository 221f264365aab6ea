import { expect, test } from "vitest";
import { describeChanges } from "./SelectorChanges";

const grant = (id: string) => ({ kind: "grant" as const, id, name: id, summary: `grant of plan to ${id}` });

test("a carried grant is listed once, and empty lists are left out", () => {
  const [web, data] = [grant("web"), grant("data")];
  expect(describeChanges({ gained: [web], carried: [web, data], lost: [] })).toEqual([
    ["Now covered by", [web]],
    ["Still covered in the new environment by", [data]],
  ]);
  expect(describeChanges(undefined)).toEqual([]);
});
