// A README is untrusted: HTML is never interpreted, images are not loaded, and only http(s) links are links.

import { type ReactNode, useMemo } from "react";
import { Command } from "@/components/Code";
import { ExternalLink } from "@/components/Link";
import tableStyles from "@/components/Table.module.css";
import styles from "@/features/manual/Manual.module.css";
import { type Block, parseSpans } from "@/features/manual/markdown";
import { MARKUP_LENGTH_MAX, plainText, readmeBlocks } from "./readmeBlocks";

const BADGE = /\[!\[[^[\]]*\]\([^()\s]*\)\]\([^()\s]*\)/g;

export function Readme({ markdown }: { markdown: string }): ReactNode {
  const content = useMemo(() => readmeBlocks(markdown)?.map(renderBlock), [markdown]);
  if (!content) return <Command text={markdown} label="Copy" />;
  return <div className={`stack ${styles.manual}`}>{content}</div>;
}

function renderBlock(block: Block, key: number): ReactNode {
  switch (block.kind) {
    case "heading": {
      // No ID: the README must not name elements of the page.
      const Heading = block.level > 2 ? "h3" : "h2";
      return <Heading key={key}>{renderText(block.text)}</Heading>;
    }
    case "paragraph":
      return <p key={key}>{renderText(block.text)}</p>;
    case "code":
      return <Command key={key} text={block.text} label="Copy" />;
    case "list": {
      const items = block.items.map((item, index) => <li key={index}>{item.map(renderBlock)}</li>);
      return block.start ? (
        <ol key={key} start={block.start}>
          {items}
        </ol>
      ) : (
        <ul key={key}>{items}</ul>
      );
    }
    case "table":
      return (
        <div key={key} className={tableStyles.scroller} tabIndex={0}>
          <table className={tableStyles.table}>
            <thead>
              <tr>
                {block.header.map((text, index) => (
                  <th key={index} scope="col">
                    {renderText(text)}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {block.rows.map((row, index) => (
                <tr key={index}>
                  {row.map((text, index) => (
                    <td key={index}>{renderText(text)}</td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      );
  }
}

function renderText(text: string): ReactNode {
  if (text.length > MARKUP_LENGTH_MAX) return plainText(text);
  return parseSpans(text.replaceAll(BADGE, "")).map((span, key) => {
    if (span.kind === "text") return plainText(span.text);
    if (span.kind === "code") return <code key={key}>{span.text}</code>;
    const content = renderText(span.text);
    if (span.kind !== "link")
      return span.kind === "strong" ? <strong key={key}>{content}</strong> : <em key={key}>{content}</em>;
    return (
      <ExternalLink key={key} href={span.href}>
        {content}
      </ExternalLink>
    );
  });
}
