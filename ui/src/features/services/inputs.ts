// Turns a service's JSON Schema into form fields, and the fields' text into the inputs of an order.

import { ApiError, invalidField } from "@/api/errors";
import type { FormValues } from "@/components/formValues";

/** The keywords that shape the form. The API validates all of them. */
export interface InputSchema {
  type?: string | string[];
  title?: string;
  description?: string;
  default?: unknown;
  enum?: unknown[];
  minimum?: number;
  maximum?: number;
  items?: InputSchema;
  properties?: Record<string, InputSchema>;
  required?: string[];
}

export interface Input {
  /** `inputs` and the JSON pointer by which the API's errors name the value. */
  name: string;
  path: string[];
  schema: InputSchema;
  required: boolean;
  kind: "choice" | "number" | "text" | "lines" | "json";
}

/** One input for each property, including those of nested objects. */
export function inputsOf(schema: InputSchema | undefined, path: string[] = [], required = true): Input[] {
  if (!schema) return [];
  if (schema.type !== "object") return [{ name: nameOf(path), path, schema, required, kind: kindOf(schema) }];
  return Object.entries(schema.properties ?? {}).flatMap(([key, child]) =>
    inputsOf(child, [...path, key], required && isRequired(schema, key) && child.default === undefined),
  );
}

export function choicesOf(schema: InputSchema): unknown[] {
  return schema.enum ?? [true, false];
}

/** A value as its field holds it. */
export function textOf({ kind }: Input, value: unknown): string | undefined {
  if (value === undefined) return undefined;
  if (kind === "lines" && Array.isArray(value)) return value.join("\n");
  return kind === "text" && typeof value === "string" ? value : JSON.stringify(value);
}

/** An empty field is left out, so that the default or the value of the size, chart or module applies. */
export function readInputs(
  schema: InputSchema | undefined,
  values: FormValues,
  path: string[] = [],
): Record<string, unknown> {
  const entries = Object.entries(schema?.properties ?? {}).flatMap(([key, child]): [string, unknown][] => {
    const name = nameOf([...path, key]);
    if (child.type !== "object") return values.text(name) ? [[key, readValue(child, name, values)]] : [];
    const nested = readInputs(child, values, [...path, key]);
    return Object.keys(nested).length > 0 ? [[key, nested]] : [];
  });
  if (entries.length === 0 && path.length > 0) return {};
  const requiredObjects = (schema?.required ?? []).filter(
    (key) => schema?.properties?.[key]?.type === "object",
  );
  return Object.fromEntries([...requiredObjects.map((key) => [key, {}]), ...entries]);
}

/** The JSON merge patch that turns `before` into `after`. */
export function patchOf(
  before: Record<string, unknown>,
  after: Record<string, unknown>,
): Record<string, unknown> {
  const keys = new Set([...Object.keys(before), ...Object.keys(after)]);
  const entries = [...keys].flatMap((key): [string, unknown][] => {
    const [from, to] = [valueAt(before, [key]), valueAt(after, [key])];
    if (JSON.stringify(from) === JSON.stringify(to)) return [];
    return [[key, isObject(from) && isObject(to) ? patchOf(from, to) : (to ?? null)]];
  });
  return Object.fromEntries(entries);
}

/** Moves an error such as "`inputs`: /replicas: 9 is greater than the maximum of 3" to the input's field. */
export function atInput(error: unknown, inputs: Input[]): unknown {
  if (!(error instanceof ApiError) || error.field !== "inputs") return error;
  const text = error.message.replace("`inputs`: ", "inputs");
  for (const { name, path } of inputs) {
    if (text.startsWith(`${name}: `)) return invalidField(name, text.slice(name.length + 2));
    if (text.startsWith(`${name}/`)) return invalidField(name, `Item ${text.slice(name.length + 1)}`);
    if (
      text.startsWith(`${nameOf(path.slice(0, -1))}: ${JSON.stringify(path.at(-1))} is a required property`)
    ) {
      return invalidField(name, "Enter a value.");
    }
  }
  return error;
}

/** The value at a path of nested objects. */
export function valueAt(values: unknown, path: string[]): unknown {
  return path.reduce(
    (value, key) => (isObject(value) && Object.hasOwn(value, key) ? value[key] : undefined),
    values,
  );
}

/** The values of nested objects, by dotted path. */
export function leavesOf(values: object, prefix = ""): [path: string, value: unknown][] {
  return Object.entries(values).flatMap(([key, value]): [string, unknown][] =>
    isObject(value) ? leavesOf(value, `${prefix}${key}.`) : [[prefix + key, value]],
  );
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isRequired(schema: InputSchema, key: string): boolean {
  return schema.required?.includes(key) ?? false;
}

function nameOf(path: string[]): string {
  return ["inputs", ...path.map((key) => key.replaceAll("~", "~0").replaceAll("/", "~1"))].join("/");
}

function kindOf(schema: InputSchema): Input["kind"] {
  if (schema.enum || schema.type === "boolean") return "choice";
  if (schema.type === "integer" || schema.type === "number") return "number";
  if (schema.type === "string") return "text";
  return schema.type === "array" && schema.items?.type === "string" ? "lines" : "json";
}

function readValue(schema: InputSchema, name: string, values: FormValues): unknown {
  const exact = (_: string, value: unknown) => {
    if (typeof value !== "number" || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
    throw invalidField(name, "A browser would round this number. Use plumb instance order instead.");
  };
  const kind = kindOf(schema);
  if (kind === "text") return values.raw(name);
  if (kind === "lines") return values.lines(name);
  if (kind === "number") return exact(name, values.number(name));
  try {
    return JSON.parse(values.raw(name), exact);
  } catch (error) {
    throw error instanceof SyntaxError ? invalidField(name, 'Enter JSON, such as [1, 2] or "text".') : error;
  }
}
