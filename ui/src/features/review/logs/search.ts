import type { Log } from "./log";

export const MATCHES_MAX = 10_000;

export interface Match {
  /** Counted like `Log.firstNumber`. */
  line: number;
  column: number;
}

/** Finds the literal text in any case. */
export function patternOf(query: string): RegExp {
  return new RegExp(query.replaceAll(/[\\^$.*+?()[\]{}|]/g, "\\$&"), "gi");
}

/** The first matches in the loaded lines. */
export function findMatches({ lines, firstNumber }: Log, query: string): Match[] {
  if (!query) return [];
  const pattern = patternOf(query);
  const matches: Match[] = [];
  for (const [index, { text }] of lines.entries()) {
    for (let found = pattern.exec(text); found; found = pattern.exec(text)) {
      if (matches.push({ line: firstNumber + index, column: found.index }) === MATCHES_MAX) return matches;
    }
  }
  return matches;
}
