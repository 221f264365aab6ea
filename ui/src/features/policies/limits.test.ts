import { expect, test } from "vitest";
import { FormValues } from "@/components/formValues";
import { readLimits, selectorOf } from "./limits";

function read(fields: Record<string, string>) {
  const data = new FormData();
  for (const [name, value] of Object.entries(fields)) data.set(name, value);
  return readLimits(new FormValues(data, "*"));
}

test("a rule's environment is shown as a part of its selector", () => {
  expect(selectorOf({ environment: null, selector: null })).toBeUndefined();
  expect(selectorOf({ environment: "prod", selector: { names: ["web-*"] } })).toEqual({
    names: ["web-*"],
    environments: ["prod"],
  });
});

test("a selector is sent only for what the environment cannot express", () => {
  expect(read({ all_workspaces: "on" })).toEqual({ environment: null, selector: null });
  expect(read({ environments: "prod" })).toEqual({ environment: "prod", selector: null });
  expect(read({ environments: "prod", tags: "tier=1" })).toEqual({
    environment: "prod",
    selector: { names: [], tags: { tier: "1" } },
  });
  expect(read({ environments: "qa, prod" })).toMatchObject({
    environment: null,
    selector: { environments: ["qa", "prod"] },
  });
});
