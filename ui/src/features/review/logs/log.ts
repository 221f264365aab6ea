// The loaded part of a step's log, which grows at both ends.

import type { Schema } from "@/api/types";
import { type Line, parseLine } from "./ansi";

/** The most that the API returns at once. */
export const PAGE_BYTES = 256 * 1024;
export const CHARACTER_BYTES_MAX = 4;
/** Progress bars redraw with a carriage return. Each state gets its own line, so that no output is hidden. */
const LINE_BREAK = /\n|\r(?=[^\r\n])/;

/** The text of the bytes from `start` up to `end`. */
export interface Chunk {
  start: number;
  end: number;
  text: string;
}

export interface Log {
  start: number;
  end: number;
  /** The first and the last line may be incomplete. */
  lines: Line[];
  /** The number of the first line. It decreases as earlier lines load, so that each line keeps its number. */
  firstNumber: number;
}

export type ReadPage = (
  offset: number,
  limit: number,
) => Promise<Pick<Schema<"LogPage">, "offset" | "next_offset" | "text">>;

/** Reads up to `end`, and beyond it to the end of a character that `end` divides. */
export async function readChunk(read: ReadPage, start: number, end: number): Promise<Chunk> {
  const chunk = { start, end: start, text: "" };
  for (let limit = end - start; chunk.end < end;) {
    const page = await read(chunk.end, Math.min(limit, PAGE_BYTES));
    // The log is shorter than expected if the step was restarted.
    if (page.offset !== chunk.end) break;
    if (page.next_offset > chunk.end) {
      chunk.text += page.text;
      chunk.end = page.next_offset;
      limit = end - chunk.end;
    } else if (limit++ >= CHARACTER_BYTES_MAX) break;
  }
  return chunk;
}

export function emptyLog(offset: number): Log {
  return { start: offset, end: offset, lines: [], firstNumber: 0 };
}

export function append(log: Log, { end, text }: Chunk): Log {
  const added = parse((log.lines.at(-1)?.raw ?? "") + text);
  return { ...log, end, lines: log.lines.slice(0, -1).concat(added) };
}

export function prepend(log: Log, { start, end, text }: Chunk): Log {
  // If the log started inside a character, the API replaced each remaining byte of that character.
  const added = parse(text + (log.lines[0]?.raw ?? "").slice(end - log.start));
  const firstNumber = log.firstNumber - (added.length - 1);
  return { ...log, start, firstNumber, lines: added.concat(log.lines.slice(1)) };
}

function parse(text: string): Line[] {
  return text.split(LINE_BREAK).map(parseLine);
}

/** Whether the line is the executor's note about output beyond the size limit. */
export function isOmissionNote({ text }: Line): boolean {
  return text.startsWith("[…") && /^\[… \d+ bytes of this log were left out …\]$/.test(text);
}
