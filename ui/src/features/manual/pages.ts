// The manual is built into the console, so it matches the installed version and needs no internet access.

import { type Block, parseBlocks } from "./markdown";

const FILES = import.meta.glob<string>(
  ["../../../../docs/*.md", "../../../../docs/{guides,deploy,reference,operations}/*.md"],
  { query: "?raw", import: "default" },
);

export const INDEX = "README";

/** Loads a page's Markdown, by its path in `docs/` without `.md`. */
export const PAGES = new Map(
  Object.entries(FILES).map(([file, load]) => [file.replace(/^.*?\/docs\/|\.md$/g, ""), load]),
);

/** An unknown page has no blocks. */
export async function loadPage(page: string): Promise<Block[]> {
  return parseBlocks((await PAGES.get(page)?.()) ?? "");
}

/** The console's path for a relative link on a page, unless its target is not part of the console. */
export function pathOf(link: string, page: string): string | undefined {
  const { pathname, hash } = new URL(link, `file:///docs/${page}.md`);
  if (pathname === "/docs/openapi.json") return "/api-reference";
  const target = /^\/docs\/(.+)\.md$/.exec(pathname)?.[1] ?? "";
  if (!PAGES.has(target)) return undefined;
  return (target === INDEX ? "/manual" : `/manual/${target}`) + hash;
}
