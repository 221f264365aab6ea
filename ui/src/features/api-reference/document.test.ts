import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { type Document, propertiesOf, typeOf } from "./document";

const document: Document = JSON.parse(
  readFileSync(new URL("../../../../docs/openapi.json", import.meta.url), "utf8"),
);
const { schemas } = document.components;

test("a composed schema has the fields of all its parts", () => {
  const fields = propertiesOf({ $ref: "#/components/schemas/Run" }, schemas);
  const describe = (name: string) => {
    const field = fields.find((field) => field.name === name);
    return field && [typeOf(field.schema, schemas), field.required];
  };
  expect(describe("workspace_name")).toEqual(["string", true]);
  expect(describe("gates")).toEqual(["array of GateResult", true]);
  expect(describe("plan_summary")).toEqual([expect.stringContaining("PlanSummary"), false]);
});

test("every field of the API has a type", () => {
  const fields = Object.values(schemas).flatMap((schema) => propertiesOf(schema, schemas));
  expect(fields.length).toBeGreaterThan(1000);
  expect(fields.filter(({ schema }) => !typeOf(schema, schemas))).toEqual([]);
});
