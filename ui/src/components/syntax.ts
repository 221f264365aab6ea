import { languages, tokenizeText, type TokenStream } from "prism-code-editor/prism";
import "prism-code-editor/prism/languages/json";
import "prism-code-editor/prism/languages/rego";
import "prism-code-editor/prism/languages/yaml";

export type Language = "rego" | "yaml" | "json";

/** A piece of a line, with the grammar's name for it. */
export interface Piece {
  text: string;
  kind?: string;
}

const GRAMMARS = {
  json: languages.json,
  yaml: languages.yaml,
  // The library's grammar predates the keywords of Rego v1.
  rego: {
    ...languages.rego,
    keyword: /(?<!\.)\b(?:as|contains(?!\()|default|else|every|if|import|in|not|null|package|some|with)\b/,
  },
};

/** Splits code into lines of pieces. Nothing is added or dropped. */
export function highlight(code: string, language: Language): Piece[][] {
  const lines: Piece[][] = [[]];
  function add(tokens: string | TokenStream, kind?: string): void {
    if (typeof tokens !== "string") {
      for (const token of tokens) {
        if (typeof token === "string") add(token, kind);
        else add(token.content, token.alias ?? token.type);
      }
      return;
    }
    tokens.split("\n").forEach((text, index) => {
      if (index > 0) lines.push([]);
      if (text) lines.at(-1)?.push({ text, kind });
    });
  }
  add(tokenizeText(code, GRAMMARS[language] ?? {}));
  return lines;
}
