import type { ReactNode } from "react";
import { useLoad } from "@/api/queries";
import { send } from "@/api/transport";
import { useSearch } from "@/app/location";
import { Await, Empty } from "@/components/Await";
import { SearchFilter } from "@/components/Filters";
import { Link } from "@/components/Link";
import { Page } from "@/components/Page";
import { words } from "@/text/format";
import { queryString } from "@/text/urls";
import styles from "./ApiReference.module.css";
import { type Document, type Operation, operationsOf } from "./document";
import { OperationDetails } from "./OperationDetails";

const DOCUMENT = "/api/v1/openapi.json";

export default function ApiReferencePage(): ReactNode {
  const document = useLoad(
    [DOCUMENT],
    async () => (await send({ method: "get", path: DOCUMENT, options: {} })).data as Document,
    { immutable: true },
  );
  return (
    <main className={styles.page}>
      <Page
        title="API reference"
        crumbs={[["Plumbline", "/"]]}
        description={
          <p>
            Send an API key or access token as <code>Authorization: Bearer</code>. Errors are RFC 9457 problem
            documents. Generate a client from the <a href={DOCUMENT}>OpenAPI document</a>.
          </p>
        }
        actions={<SearchFilter label="Search operations" />}
      >
        <Await query={document}>{(document) => <Operations document={document} />}</Await>
      </Page>
    </main>
  );
}

const groupOf = ({ tags }: Operation): string => tags?.[0] ?? "other";

function Operations({ document }: { document: Document }): ReactNode {
  const [{ q = "", group = "runs" }] = useSearch();
  const all = operationsOf(document);
  const terms = q.toLowerCase().split(/\s+/).filter(Boolean);
  const shown = all.filter((operation) => {
    const text =
      `${operation.method} ${operation.path} ${operation.summary} ${operation.operationId}`.toLowerCase();
    return terms.length > 0 ? terms.every((term) => text.includes(term)) : groupOf(operation) === group;
  });
  return (
    <div className={styles.columns}>
      <nav aria-label="Groups">
        {[...new Set(all.map(groupOf))].sort().map((name) => (
          <Link
            key={name}
            href={`/api-reference${queryString({ group: name })}`}
            aria-current={terms.length === 0 && name === group ? "page" : undefined}
          >
            {words(name).replace(/^(Api|Aws|Ci|Gcp)\b/, (acronym) => acronym.toUpperCase())}
          </Link>
        ))}
      </nav>
      <div>
        {shown.map((operation) => (
          <OperationDetails
            key={operation.operationId}
            operation={operation}
            schemas={document.components.schemas}
          />
        ))}
        {shown.length === 0 && <Empty title="No operation matches" />}
      </div>
    </div>
  );
}
