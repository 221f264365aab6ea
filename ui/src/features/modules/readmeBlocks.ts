// Prepares a module's README for the manual's parser, which expects a narrower dialect and text of a modest size.

import { type Block, parseBlocks } from "@/features/manual/markdown";

const LINES_MAX = 3000;
/** Matching inline markup takes quadratic time in the worst case. Longer text is shown as it is. */
export const MARKUP_LENGTH_MAX = 2000;
/** List markers and indentation, for each level of which the parser recurses. */
const NESTED_TOO_DEEPLY = /^(?:- |\d+\. |\s){40}/;
const RULE = /^(?:={3,}|-{3,}) *$/;
const HTML_TAG =
  /<\/?(?:a|b|br|code|details|div|h[1-6]|i|img|p|picture|pre|source|span|sub|summary|sup)\b[^<>]*>/gi;

/** `undefined` if the text is too long or too deeply nested to be formatted. */
export function readmeBlocks(markdown: string): Block[] | undefined {
  const lines = markdown.split(/\r?\n/);
  if (lines.length > LINES_MAX) return undefined;
  const normalized = normalize(lines);
  if (normalized.some((line) => NESTED_TOO_DEEPLY.test(line))) return undefined;
  return parseBlocks(normalized.join("\n"));
}

/** Rewrites the common Markdown that the manual does not use. */
function normalize(lines: string[]): string[] {
  const result: string[] = [];
  let [isCode, isComment] = [false, false];
  for (const line of lines) {
    if (!isComment && line.trimStart().startsWith("```")) isCode = !isCode;
    if (isCode) {
      result.push(line);
    } else if (isComment || line.startsWith("<!--")) {
      const end = line.indexOf("-->");
      isComment = end < 0;
      result.push(isComment ? "" : line.slice(end + 3).trimStart());
    } else if (RULE.test(line)) {
      // Directly below text, it underlines a heading.
      if (/^\p{L}/u.test(result.at(-1) ?? "")) result.push(`## ${result.pop()}`);
      result.push("");
    } else {
      const text = line
        .replace(/^> ?/, "")
        .replace(/^( *)[*+] /, "$1- ")
        .trimEnd();
      result.push(text.startsWith("|") && !text.endsWith("|") ? `${text}|` : text);
    }
  }
  return result;
}

/** Drops the layout tags and escapes that generators such as terraform-docs write. The result is only ever shown as text. */
export function plainText(text: string): string {
  return text
    .replaceAll(HTML_TAG, (tag) => (/^<br/i.test(tag) ? " " : ""))
    .replaceAll(/\\([_*<>[\]#])/g, "$1");
}
