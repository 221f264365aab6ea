import { type Block, parseSpans } from "./markdown";
import { INDEX, pathOf } from "./pages";

export interface Entry {
  label: string;
  href: string;
}

export interface Group extends Entry {
  entries: Entry[];
}

/** The pages that the index links to, under its headings. */
export function pagesOf(index: Block[]): Group[] {
  const groups: Group[] = [];
  for (const block of index) {
    if (block.kind === "heading" && block.level === 2) groups.push({ ...entryOf(block), entries: [] });
    for (const span of textsOf(block).flatMap(parseSpans)) {
      const href = span.kind === "link" && pathOf(span.href, INDEX);
      if (href) groups.at(-1)?.entries.push({ label: plain(span.text), href });
    }
  }
  return groups.filter(({ entries }) => entries.length > 0);
}

/** A page's sections, each with its subsections. */
export function sectionsOf(blocks: Block[]): Group[] {
  const sections: Group[] = [];
  for (const block of blocks) {
    if (block.kind !== "heading" || block.level < 2 || block.level > 3) continue;
    const parent = block.level === 3 && sections.at(-1);
    if (parent) parent.entries.push(entryOf(block));
    else sections.push({ ...entryOf(block), entries: [] });
  }
  return sections;
}

function entryOf({ text, id }: { text: string; id: string }): Entry {
  return { label: plain(text), href: `#${id}` };
}

function plain(text: string): string {
  return parseSpans(text)
    .map((span) => span.text)
    .join("");
}

function textsOf(block: Block): string[] {
  if (block.kind === "list") return block.items.flat().flatMap(textsOf);
  if (block.kind === "table") return block.rows.flat();
  return block.kind === "paragraph" ? [block.text] : [];
}
