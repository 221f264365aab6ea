import { expect, test } from "vitest";
import type { Schema } from "@/api/types";
import { type Declared, missingOf, supplyOf } from "./declared";

const declared = (fields: Partial<Declared> = {}): Declared => ({
  name: "zones",
  category: "terraform",
  is_required: true,
  is_sensitive: false,
  is_hcl: false,
  is_terragrunt_input: false,
  ...fields,
});
const stored = (key: string, category = "terraform") => ({ key, category }) as Schema<"EffectiveVariable">;

test("a value comes from the source with the highest precedence", () => {
  const [own, input] = [stored("zones"), stored("TF_VAR_zones", "env")];
  const inFile = declared({ var_file: "prod.tfvars" });
  expect(supplyOf(inFile, [input, own])).toEqual({ kind: "variable", variable: own });
  expect(supplyOf(inFile, [input]).kind).toBe("var_file");
  expect(supplyOf(declared({ is_terragrunt_input: true }), [input]).kind).toBe("variable");
  expect(supplyOf(declared({ is_required: false }), []).kind).toBe("default");
});

test("an environment variable of the same name does not set a Terraform variable, but a file does", () => {
  expect(missingOf([declared()], [stored("zones", "env")])).toHaveLength(1);
  expect(missingOf([declared()], [stored("file:zones")])).toEqual([]);
});
