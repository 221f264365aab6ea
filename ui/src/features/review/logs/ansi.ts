/* eslint-disable no-control-regex -- This file removes control characters. */
import type { Tone } from "@/components/Status";

/** The style of the text from an index up to the next span. */
export interface Span {
  from: number;
  tone?: Tone;
  isBold?: boolean;
}

export interface Line {
  raw: string;
  /** Without escape sequences and control characters. */
  text: string;
  spans?: Span[];
}

const CONTROL = /[\x00-\x1f\x7f]/;
/** Also matches a sequence that is cut off, because the rest may not have arrived yet. */
const SEQUENCE =
  /\x1b\[([0-?]*)[ -/]*([@-~]?)|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)?|\x1b[ -/]*[0-~]?|[\x00-\x1f\x7f]/g;
const TAB_COLUMNS = 8;
/** Black, red, green, yellow, blue, magenta, cyan and white, as colours that are readable in both themes. */
const TONES = ["neutral", "danger", "good", "warning", "info", "info", "info", undefined] as const;

/** Each line starts unstyled, because the lines before it may not be loaded. */
export function parseLine(raw: string): Line {
  if (!CONTROL.test(raw)) return { raw, text: raw };
  const spans: Span[] = [];
  let text = "";
  let position = 0;
  for (const match of raw.matchAll(SEQUENCE)) {
    const [sequence, parameters = "", command] = match;
    text += raw.slice(position, match.index);
    position = match.index + sequence.length;
    if (sequence === "\t") text += " ".repeat(TAB_COLUMNS - (text.length % TAB_COLUMNS));
    if (command === "m") spans.push(restyle({ ...spans.at(-1), from: text.length }, parameters));
  }
  return { raw, text: text + raw.slice(position), spans };
}

function restyle(span: Span, parameters: string): Span {
  const codes = parameters.split(";").map(Number);
  for (let code = codes.shift(); code !== undefined; code = codes.shift()) {
    if (code === 0 || code === 1 || code === 22) span.isBold = code === 1;
    if (code === 0 || code === 38 || code === 39) span.tone = undefined;
    if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) span.tone = TONES[code % 10];
    // A palette index or an RGB value follows, which must not be read as codes.
    if (code === 38 || code === 48) codes.splice(0, codes[0] === 5 ? 2 : 4);
  }
  return span;
}
