import { expect, test } from "vitest";
import { invalidField } from "@/api/errors";
import { FormValues } from "@/components/formValues";
import { atInput, type InputSchema, inputsOf, patchOf, readInputs } from "./inputs";

const schema: InputSchema = {
  type: "object",
  required: ["limits"],
  properties: {
    debug: { type: "boolean" },
    tag: { type: "string" },
    "a/b": { type: "integer" },
    hosts: { type: "array", items: { type: "string" } },
    ports: { type: "array" },
    limits: { type: "object", properties: { cpu: { type: "number" } } },
    backup: { type: "object", required: ["days"], properties: { days: { type: "integer" } } },
  },
};

function read(fields: Record<string, string>): unknown {
  const data = new FormData();
  for (const [name, text] of Object.entries(fields)) data.set(`inputs/${name}`, text);
  return readInputs(schema, new FormValues(data, "*"));
}

test("inputs keep their types, and empty ones are left out", () => {
  expect(read({ tag: "" })).toEqual({ limits: {} });
  expect(
    read({ debug: "false", tag: "1.10", "a~1b": "0", hosts: "a\nb", ports: "[80]", "limits/cpu": "0.5" }),
  ).toEqual({ debug: false, tag: "1.10", "a/b": 0, hosts: ["a", "b"], ports: [80], limits: { cpu: 0.5 } });
});

test("a value that cannot be sent as typed is refused", () => {
  expect(() => read({ "a~1b": "9007199254740993" })).toThrow("would round");
  expect(() => read({ ports: "[1e999]" })).toThrow("would round");
  expect(() => read({ ports: "80, 443" })).toThrow("Enter JSON");
});

test.each([
  ["/limits/cpu: 9 is too large", "inputs/limits/cpu"],
  ['/hosts/1: "b" is too short', "inputs/hosts"],
  ['/backup: "days" is a required property', "inputs/backup/days"],
  ["{} has less than 1 property", "inputs"],
])("the error %s belongs to %s", (reason, field) => {
  expect(atInput(invalidField("inputs", `\`inputs\`: ${reason}.`), inputsOf(schema))).toMatchObject({
    field,
  });
});

test("a patch has the changed inputs, and null for the removed ones", () => {
  const before = { colour: "red", tags: ["a"], disk: { gb: 1, fast: true } };
  expect(patchOf(before, { tags: ["a"], disk: { gb: 1, fast: false }, replicas: 0 })).toEqual({
    colour: null,
    disk: { fast: false },
    replicas: 0,
  });
});

test("an input with a default can stay empty, and is then not sent", () => {
  const backups = {
    type: "object",
    required: ["days"],
    properties: { days: { type: "integer", default: 7 } },
  };
  expect(inputsOf(backups)).toMatchObject([{ required: false }]);
  expect(readInputs(backups, new FormValues(new FormData(), "*"))).toEqual({});
});
