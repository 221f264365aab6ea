// Where the value of a declared variable comes from.

import type { Schema } from "@/api/types";

export type Declared = Schema<"DeclaredVariable">;
type Effective = Schema<"EffectiveVariable">;

export type Supply =
  | { kind: "variable"; variable: Effective }
  | { kind: "var_file"; path: string }
  | { kind: "terragrunt" | "default" | "missing" };

const INPUT_PREFIX = "TF_VAR_";

/** Follows Terraform's precedence: a var file overrides `TF_VAR_name`, but not a Terraform variable. */
export function supplyOf(declared: Declared, effective: Effective[]): Supply {
  const find = (category: Effective["category"], name: string) =>
    effective.find((row) => row.category === category && [name, `file:${name}`].includes(row.key));
  const variable = find(declared.category, declared.name);
  if (variable) return { kind: "variable", variable };
  if (declared.var_file) return { kind: "var_file", path: declared.var_file };
  const input = declared.category === "terraform" && find("env", INPUT_PREFIX + declared.name);
  if (input) return { kind: "variable", variable: input };
  if (declared.is_terragrunt_input) return { kind: "terragrunt" };
  return { kind: declared.is_required ? "missing" : "default" };
}

export function missingOf(declared: Declared[], effective: Effective[]): Declared[] {
  return declared.filter((variable) => supplyOf(variable, effective).kind === "missing");
}
