import { isCollection } from "./json";

const IDENTIFIER = /^[A-Za-z_][\w-]*$/;
const INLINE_LIST_MAX = 60;

/** A JSON value in the notation of `terraform output`. */
export function hcl(value: unknown, indent = ""): string {
  if (typeof value === "string") return JSON.stringify(value).replaceAll(/([$%])\{/g, "$1$1{");
  if (!isCollection(value)) return JSON.stringify(value ?? null);
  const inner = `${indent}  `;
  if (Array.isArray(value)) {
    const items = value.map((item) => hcl(item, inner));
    const inline = items.join(", ");
    if (inline.length <= INLINE_LIST_MAX && !inline.includes("\n")) return `[${inline}]`;
    return `[\n${items.map((item) => `${inner}${item},\n`).join("")}${indent}]`;
  }
  const entries = Object.entries(value).map(
    ([key, item]) => [IDENTIFIER.test(key) ? key : hcl(key), hcl(item, inner)] as const,
  );
  if (entries.length === 0) return "{}";
  const width = entries.reduce((longest, [key]) => Math.max(longest, key.length), 0);
  return `{\n${entries.map(([key, text]) => `${inner}${key.padEnd(width)} = ${text}\n`).join("")}${indent}}`;
}
