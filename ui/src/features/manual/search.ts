// Full-text search. The manual is small enough to scan for each query.

import { type Block, parseSpans, rowAnchor } from "./markdown";
import { termsOf } from "./terms";

const EXCERPT_CHARS = 200;
const LEAD_CHARS = 40;

/** A heading with its text, or a table row that has an anchor. */
export interface Section {
  href: string;
  title: string;
  text: string;
}

export function sectionsOf(path: string, [heading, ...blocks]: Block[]): Section[] {
  const page = heading ? textOf(heading) : "";
  let current: Section = { href: path, title: page, text: "" };
  const sections = [current];
  for (const block of blocks) {
    if (block.kind === "heading") {
      current = { href: `${path}#${block.id}`, title: `${page} › ${textOf(block)}`, text: "" };
      sections.push(current);
    } else if (block.kind === "table") {
      for (const row of block.rows) {
        const id = rowAnchor(row);
        const text = row.map(plain).join(" ");
        if (id) sections.push({ href: `${path}#${id}`, title: `${page} › ${id}`, text });
        else current.text += `${text} `;
      }
    } else {
      current.text += `${textOf(block)} `;
    }
  }
  return sections;
}

/** The sections that have every word or a synonym, each cut to an excerpt. Matches in headings rank first. */
export function search(sections: Section[], query: string): Section[] {
  // The tables list errors and limits without their prefixes.
  const bare = query.toLowerCase().replace(/(?:urn:plumbline:problem:|plumbline_limit_)(?=\w)/g, "");
  const words = bare
    .replace(/\?\s*$/, "")
    .split(/\s+/)
    .filter(Boolean);
  if (words.length === 0) return [];
  const phrase = words.join(" ");
  const terms = termsOf(words);
  const matches = sections.flatMap((section) => {
    const [title, text] = [section.title.toLowerCase(), section.text.toLowerCase()];
    const heading = title.split(" › ").at(-1) ?? "";
    const scores = terms.map((forms) => {
      const weigh = (part: string) =>
        part.includes(forms[0]) ? 1 : forms.some((form) => part.includes(form)) ? 0.75 : 0;
      return Math.max(4 * weigh(heading), 2.5 * weigh(title), weigh(text));
    });
    if (scores.includes(0)) return [];
    // A guide explains a task, and the reference only has its details.
    const isGuide = !section.href.includes("/reference/");
    const bonus = Number(heading.includes(phrase)) + Number(text.includes(phrase)) + Number(isGuide);
    const score = scores.reduce((sum, one) => sum + one, bonus);
    const position = [phrase, ...terms.flat()].map((word) => text.indexOf(word)).find((index) => index >= 0);
    return [{ score, section: { ...section, text: excerpt(section.text, position ?? 0) } }];
  });
  return matches.sort((a, b) => b.score - a.score).map(({ section }) => section);
}

function excerpt(text: string, position: number): string {
  const start = position > LEAD_CHARS ? text.lastIndexOf(" ", position - LEAD_CHARS) + 1 : 0;
  const end = start + EXCERPT_CHARS;
  return (start > 0 ? "…" : "") + text.slice(start, end).trim() + (end < text.length ? "…" : "");
}

function textOf(block: Block): string {
  if (block.kind === "list") return block.items.flat().map(textOf).join(" ");
  if (block.kind === "table") return block.rows.flat().map(plain).join(" ");
  return block.kind === "code" ? block.text : plain(block.text);
}

function plain(markdown: string): string {
  return parseSpans(markdown)
    .map(({ kind, text }) => (kind === "text" || kind === "code" ? text : plain(text)))
    .join("");
}
