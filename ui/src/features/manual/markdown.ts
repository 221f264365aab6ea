// Parses the Markdown that the manual uses. Text from users, such as a README, goes through `readmeBlocks`.

export type Block =
  | { kind: "heading"; level: number; text: string; id: string }
  | { kind: "paragraph" | "code"; text: string }
  | { kind: "list"; start?: number; items: Block[][] }
  | { kind: "table"; header: string[]; rows: string[][] };

export type Span =
  | { kind: "text" | "code" | "strong" | "emphasis"; text: string }
  | { kind: "link"; text: string; href: string };

const HEADING = /^(#{1,6}) (.+)/;
const ITEM = /^(?:-|(\d+)\.) /;
const IMAGE = /^!\[[^\]]*\]\(\S+\)$/;
const SPAN =
  /`(?<code>[^`]+)`|(?<image>!)?\[(?<label>(?:`[^`]*`|[^[\]`])*)\]\((?<href>[^)\s]+)\)|\*\*(?<strong>.+?)\*\*|(?<![\w*])\*(?<emphasis>\w[^*]*)\*|<a id="[\w-]+"><\/a>/g;

export function parseBlocks(markdown: string): Block[] {
  const lines = markdown.split("\n");
  const take = (belongs: (line: string) => boolean) => {
    const end = lines.findIndex((line) => !belongs(line));
    return lines.splice(0, end < 0 ? lines.length : end);
  };
  const indented = (width: number) =>
    take((line) => !line.slice(0, width).trim()).map((line) => line.slice(width));
  const blocks: Block[] = [];
  for (let line = lines[0]; line !== undefined; line = lines[0]) {
    const [heading, item] = [HEADING.exec(line), ITEM.exec(line)];
    if (!line.trim() || line.startsWith("<!--") || IMAGE.test(line)) {
      lines.shift();
    } else if (heading) {
      lines.shift();
      const [, marks = "", text = ""] = heading;
      blocks.push({ kind: "heading", level: marks.length, text, id: anchorOf(text) });
    } else if (line.startsWith("```")) {
      lines.shift();
      const fence = line.replace(/[^`].*/, "");
      blocks.push({ kind: "code", text: take((line) => !line.startsWith(fence)).join("\n") });
      lines.shift();
    } else if (line.startsWith("    ")) {
      blocks.push({ kind: "code", text: indented(4).join("\n").trimEnd() });
    } else if (line.startsWith("|")) {
      const [header = [], , ...rows] = take((line) => line.startsWith("|")).map(cellsOf);
      blocks.push({ kind: "table", header, rows });
    } else if (item) {
      lines.shift();
      const width = item[0].length;
      const content = parseBlocks([line.slice(width), ...indented(width)].join("\n"));
      const [last, start] = [blocks.at(-1), item[1] ? Number(item[1]) : undefined];
      if (last?.kind === "list" && !last.start === !start) last.items.push(content);
      else blocks.push({ kind: "list", start, items: [content] });
    } else {
      lines.shift();
      const rest = take((line) => Boolean(line.trim()) && !/^(#+ |```|<!--|\||- |1\. )/.test(line));
      blocks.push({ kind: "paragraph", text: [line, ...rest].join(" ") });
    }
  }
  return blocks;
}

/** Images are left out: they are screenshots of the console. */
export function parseSpans(text: string): Span[] {
  const spans: Span[] = [];
  let end = 0;
  for (const { 0: match, index, groups = {} } of text.matchAll(SPAN)) {
    const { code, image, label = "", href, strong, emphasis } = groups;
    spans.push({ kind: "text", text: text.slice(end, index) });
    if (code) spans.push({ kind: "code", text: code });
    if (href && !image) spans.push({ kind: "link", text: label, href });
    if (strong) spans.push({ kind: "strong", text: strong });
    if (emphasis) spans.push({ kind: "emphasis", text: emphasis });
    end = index + match.length;
  }
  return [...spans, { kind: "text" as const, text: text.slice(end) }].filter((span) => span.text);
}

/** A table row is a link target if it starts with an empty `<a id>`, which `parseSpans` leaves out. */
export function rowAnchor([first = ""]: string[]): string | undefined {
  return /^<a id="([\w-]+)">/.exec(first)?.[1];
}

export function anchorsOf(blocks: Block[]): string[] {
  return blocks.flatMap((block) => {
    if (block.kind === "table") return block.rows.flatMap((row) => rowAnchor(row) ?? []);
    return block.kind === "heading" ? [block.id] : [];
  });
}

function cellsOf(row: string): string[] {
  return row
    .split(/(?<!\\)\|/)
    .slice(1, -1)
    .map((cell) => cell.trim().replaceAll("\\|", "|"));
}

/** The same anchor as on Git hosts, so that one link works in both places. */
function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\w -]/g, "")
    .replaceAll(" ", "-");
}
