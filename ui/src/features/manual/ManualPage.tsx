import { useLocation } from "@tanstack/react-router";
import { type ReactNode, useEffect } from "react";
import { useLoad } from "@/api/queries";
import { useGoTo, useParam, useSearch } from "@/app/location";
import { NotFound } from "@/app/NotFound";
import { Await } from "@/components/Await";
import { Command } from "@/components/Code";
import { SearchFilter } from "@/components/Filters";
import { ExternalLink, Link } from "@/components/Link";
import { Page } from "@/components/Page";
import tableStyles from "@/components/Table.module.css";
import { httpUrl } from "@/text/urls";
import { Contents } from "./Contents";
import styles from "./Manual.module.css";
import { type Block, parseSpans, rowAnchor } from "./markdown";
import { movedTo } from "./moved";
import { INDEX, loadPage, PAGES, pathOf } from "./pages";
import { SearchResults } from "./SearchResults";

const usePageName = () => useParam("_splat").replace(/\.md$/, "") || INDEX;

export default function ManualPage(): ReactNode {
  const page = usePageName();
  const query = useLoad(["manual", page], () => loadPage(page), { immutable: true });
  const hash = useLocation({ select: ({ hash }) => hash });
  const [{ q }] = useSearch();
  const words = q?.trim();
  // The heading does not exist yet when the router looks for it.
  useEffect(() => void document.getElementById(hash)?.scrollIntoView(), [hash, query.data, words]);
  if (!PAGES.has(page)) return <MovedPage page={page} hash={hash} />;
  const title = words ? undefined : query.data?.[0];
  return (
    <Page
      title={title?.kind === "heading" ? title.text.replaceAll("`", "") : "Manual"}
      crumbs={page === INDEX ? undefined : [["Manual", "/manual"]]}
      actions={<SearchFilter label="Search the manual" />}
    >
      {words ? (
        <SearchResults text={words} />
      ) : (
        <Await query={query}>
          {(blocks) => (
            <div className={styles.layout}>
              {page !== INDEX && <Contents page={page} blocks={blocks} />}
              <div className={`stack ${styles.manual}`}>{blocks.slice(1).map(renderBlock)}</div>
            </div>
          )}
        </Await>
      )}
    </Page>
  );
}

function MovedPage({ page, hash }: { page: string; hash: string }): ReactNode {
  const goTo = useGoTo();
  const load = async () => (await movedTo(page, hash)) ?? "";
  const query = useLoad(["manual-moved", page, hash], load, { immutable: true });
  const target = query.data;
  useEffect(() => {
    if (target) goTo(`/manual/${target}`, { replace: true });
  }, [target, goTo]);
  return <Await query={query}>{() => !target && <NotFound>The manual has no such page.</NotFound>}</Await>;
}

function renderBlock(block: Block, key: number): ReactNode {
  switch (block.kind) {
    case "heading": {
      const Heading = block.level > 2 ? "h3" : "h2";
      return (
        <Heading key={key} id={block.id} tabIndex={-1}>
          <Text text={block.text} />
        </Heading>
      );
    }
    case "paragraph":
      return (
        <p key={key}>
          <Text text={block.text} />
        </p>
      );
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
                    <Text text={text} />
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {block.rows.map((row, index) => (
                <tr key={index} id={rowAnchor(row)}>
                  {row.map((text, index) => (
                    <td key={index}>
                      <Text text={text} />
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      );
  }
}

function Text({ text }: { text: string }): ReactNode {
  const page = usePageName();
  return parseSpans(text).map((span, key) => {
    if (span.kind === "text") return span.text;
    if (span.kind === "code") return <code key={key}>{span.text}</code>;
    const content = <Text text={span.text} />;
    if (span.kind !== "link")
      return span.kind === "strong" ? <strong key={key}>{content}</strong> : <em key={key}>{content}</em>;
    const path = httpUrl(span.href) ? undefined : pathOf(span.href, page);
    // A link to another file of the repository becomes plain text.
    return path ? (
      <Link key={key} href={path}>
        {content}
      </Link>
    ) : (
      <ExternalLink key={key} href={span.href}>
        {content}
      </ExternalLink>
    );
  });
}
