// Wraps lines like a terminal. All rows have the same height, so even a line of megabytes costs only its visible rows.

import type { Line, Span } from "./ansi";
import { patternOf } from "./search";

/** Browsers limit the height of an element, so the scroll bar covers at most this many rows. */
export const WINDOW_ROWS = 200_000;
const WINDOW_MARGIN_ROWS = 1_000;

export interface Layout {
  columns: number;
  /** The first row of each line. */
  firstRows: Uint32Array;
  total: number;
}

export function layOut(lines: Line[], columns: number): Layout {
  // A final line break does not start a row.
  const firstRows = new Uint32Array(lines.length - (lines.at(-1)?.text === "" ? 1 : 0));
  let total = 0;
  for (let index = 0; index < firstRows.length; index++) {
    firstRows[index] = total;
    total += Math.ceil((lines[index]?.text.length || 1) / columns);
  }
  return { columns, firstRows, total };
}

/** The index of a row's line, and the column at which the row starts. */
export function positionOf({ firstRows, columns }: Layout, row: number): [index: number, column: number] {
  let [low, high] = [0, firstRows.length - 1];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if ((firstRows[middle] ?? 0) <= row) low = middle;
    else high = middle - 1;
  }
  return [low, (Math.floor(row) - (firstRows[low] ?? 0)) * columns];
}

export function rowOf({ firstRows, columns }: Layout, index: number, column: number): number {
  return (firstRows[index] ?? 0) + Math.floor(column / columns);
}

/** The first row of a window that contains `row`. The window moves only when `row` comes near its edge. */
export function windowStart(current: number, row: number, total: number): number {
  const isInside = row >= current + WINDOW_MARGIN_ROWS && row <= current + WINDOW_ROWS - WINDOW_MARGIN_ROWS;
  return Math.max(0, Math.min(isInside ? current : Math.floor(row - WINDOW_ROWS / 2), total - WINDOW_ROWS));
}

export interface Piece extends Span {
  text: string;
  /** The column of the search match that the piece belongs to. */
  match?: number;
}

/** The text of a row, divided wherever its style changes or a match starts or ends. */
export function piecesOf(
  { text, spans = [] }: Line,
  column: number,
  columns: number,
  query: string,
): Piece[] {
  // A surrogate pair stays in the row in which it starts.
  const whole = (at: number) => Math.min(text.length, (text.codePointAt(at - 1) ?? 0) > 0xffff ? at + 1 : at);
  const [start, end] = [whole(column), whole(column + columns)];
  const context = Math.max(0, start - columns - query.length);
  const found = query ? text.slice(context, end + query.length).matchAll(patternOf(query)) : [];
  const matches = Array.from(found, ({ index }) => context + index);
  const inner = [...spans.map(({ from }) => from), ...matches.flatMap((at) => [at, at + query.length])];
  const cuts = [...new Set([start, ...inner.filter((at) => at > start && at < end)])].sort((a, b) => a - b);
  return cuts.map((from, index) => ({
    ...spans.findLast((span) => span.from <= from),
    from,
    text: text.slice(from, cuts[index + 1] ?? end),
    match: matches.find((at) => at <= from && from < at + query.length),
  }));
}
