import type { Schema } from "@/api/types";

type Address = Pick<Schema<"RegistryModule">, "namespace" | "name" | "provider">;
type Input = Pick<Schema<"ModuleInput">, "name" | "required">;

const IDENTIFIER = /^[\p{L}_][\p{L}\d_-]*$/u;

/** A `module` block for one version, with a line for each required input. */
export function usageSnippet(host: string, address: Address, version: string, inputs: Input[]): string {
  const { namespace, name, provider } = address;
  // A name comes from the repository, and must not add other code to what the user copies.
  const required = inputs.filter((input) => input.required && IDENTIFIER.test(input.name));
  // A range never selects a pre-release.
  const constraint = version.includes("-") ? version : `~> ${version}`;
  return [
    `module "${IDENTIFIER.test(name) ? name : `_${name}`}" {`,
    `  source  = "${host}/${namespace}/${name}/${provider}"`,
    `  version = "${constraint}"`,
    ...(required.length > 0 ? ["", "  # Required inputs"] : []),
    ...required.map((input) => `  # ${input.name} =`),
    "}",
  ].join("\n");
}
