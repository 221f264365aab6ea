import type { ReactNode } from "react";
import { useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { Button, LinkButton } from "@/components/Button";
import { CodeField } from "@/components/CodeEditor";
import { LineDiff } from "@/components/LineDiff";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { Tag } from "@/components/Status";
import { Table } from "@/components/Table";
import { Time } from "@/components/Time";
import { UserName } from "@/features/users/UserName";
import { useCatalog } from "./catalog";
import { EmptyCatalog } from "./CatalogTab";
import styles from "./services.module.css";

export function HistoryTab(): ReactNode {
  const [search] = useSearch();
  const current = useCatalog().data?.version;
  const query = useRead("/api/v1/catalog/versions", {
    query: { before: Number(search.before) || undefined },
  });
  return (
    <Await query={query}>
      {(versions) => {
        // A page's oldest version is repeated on the next page, where its predecessor is known.
        const rows = versions.at(-1)?.version === 1 ? versions : versions.slice(0, -1);
        const selected = rows.find(({ version }) => String(version) === search.version) ?? rows[0];
        if (!selected) return <EmptyCatalog title="No catalog has been applied" />;
        const previous = versions[versions.indexOf(selected) + 1];
        return (
          <div className={styles.history}>
            <Versions {...{ rows, selected, current }} />
            <Version key={selected.version} {...{ selected, previous, current }} />
          </div>
        );
      }}
    </Await>
  );
}

interface Props {
  selected: Schema<"CatalogVersion">;
  current?: number;
}

function Versions({ rows, selected, current }: Props & { rows: Schema<"CatalogVersion">[] }): ReactNode {
  const unit = useUnit();
  const [{ before }] = useSearch();
  const oldest = rows.at(-1)?.version ?? 1;
  return (
    <div className="stack">
      <Table
        label="Catalog versions"
        rows={rows}
        rowKey={({ version }) => version}
        columns={[
          {
            header: "Version",
            cell: ({ version }) => (
              <span className="row">
                <Link
                  className={styles.choice}
                  aria-current={version === selected.version}
                  href={unit.path("services", { tab: "history", before, version: String(version) })}
                >
                  Version {version}
                </Link>
                {version === current && <Tag>Current</Tag>}
              </span>
            ),
          },
          { header: "Applied", cell: (row) => <Time at={row.applied_at} /> },
          { header: "Applied by", secondary: true, cell: (row) => <UserName id={row.applied_by} /> },
        ]}
      />
      <div className="row">
        {before && <LinkButton href={unit.path("services", { tab: "history" })}>Newest versions</LinkButton>}
        {oldest > 1 && (
          <LinkButton href={unit.path("services", { tab: "history", before: String(oldest) })}>
            Older versions
          </LinkButton>
        )}
      </div>
    </div>
  );
}

function Version({
  selected,
  previous,
  current,
}: Props & { previous?: Schema<"CatalogVersion"> }): ReactNode {
  const unit = useUnit();
  const [search, setSearch] = useSearch();
  const showsDiff = previous && search.view !== "file";
  return (
    <Section
      title={`Catalog version ${selected.version}`}
      description={showsDiff && `Changes from version ${previous.version}`}
      actions={
        <>
          {previous && (
            <Button onPress={() => void setSearch({ view: showsDiff ? "file" : "" })}>
              {showsDiff ? "Show file" : "Show changes"}
            </Button>
          )}
          {selected.version !== current && (
            <LinkButton href={unit.path("services/catalog", { from: String(selected.version) })}>
              Restore…
            </LinkButton>
          )}
        </>
      }
    >
      {showsDiff ? (
        <LineDiff before={previous.catalog} after={selected.catalog} />
      ) : (
        <CodeField
          name="catalog"
          label="Catalog file"
          language="yaml"
          readOnly
          defaultValue={selected.catalog}
        />
      )}
    </Section>
  );
}
