import { structuredPatch } from "diff";
import { isCollection } from "./json";

const HIDDEN = /(?![ \t\n\r])[\p{Cf}\p{Cc}\p{Z}\p{Default_Ignorable_Code_Point}]/gu;
const LIMITS = { context: 3, maxEditLength: 2_000, timeout: 200 };

/** The lines of a diff as the API writes them: removed (`- `), added (`+ `), context, and `…` for a gap. */
export function diffLines(before: string, after: string): string[] {
  const [removed, added] = [linesOf(before), linesOf(after)];
  const patch = before && after && structuredPatch("", "", before, after, "", "", LIMITS);
  // Beyond the limits, the whole text counts as replaced.
  if (!patch) return [...removed.map((line) => `- ${line}`), ...added.map((line) => `+ ${line}`)];
  const lines = patch.hunks.flatMap((hunk) => [
    ...(hunk.oldStart > 1 ? ["…"] : []),
    ...hunk.lines
      // A missing final line break matters only if it is a difference.
      .filter((line) => !line.startsWith("\\") || before.endsWith("\n") !== after.endsWith("\n"))
      .map((line) => (line.startsWith("\\") ? `…${line.slice(1)}` : `${line.charAt(0)} ${line.slice(1)}`)),
  ]);
  const last = patch.hunks.at(-1);
  return last && last.oldStart + last.oldLines <= removed.length ? [...lines, "…"] : lines;
}

/** A list, an object, a JSON document or a multi-line string as indented text. Undefined for other values. */
export function documentText(value: unknown): string | undefined {
  if (isCollection(value)) {
    return Object.keys(value).length > 0 ? JSON.stringify(value, null, 2) : undefined;
  }
  if (typeof value !== "string") return undefined;
  return prettyJson(value) ?? (value.includes("\n") ? value : undefined);
}

/** Escapes the characters that are invisible or reorder text, which could disguise a change. */
export function revealHidden(text: string): string {
  return text.replaceAll(HIDDEN, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`);
}

function prettyJson(text: string): string | undefined {
  if (!/^\s*[[{]\s*[^\s\]}]/.test(text)) return undefined;
  try {
    const pretty = JSON.stringify(JSON.parse(text), null, 2);
    // Parsing rounds large numbers and drops repeated keys.
    return pretty.replaceAll(/\s/g, "") === text.replaceAll(/\s/g, "") ? pretty : undefined;
  } catch {
    return undefined;
  }
}

function linesOf(text: string): string[] {
  return text ? text.replace(/\n$/, "").split("\n") : [];
}
