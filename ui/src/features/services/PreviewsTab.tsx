import type { ReactNode } from "react";
import { usePages } from "@/api/queries";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { PagedTable } from "@/components/Table";
import { Time } from "@/components/Time";
import { UserName } from "@/features/users/UserName";
import { dateTime, number } from "@/text/format";
import { PreviewResults } from "./PreviewResults";
import styles from "./services.module.css";

const PAGE_SIZE = 20;

const detailsOf = ({ details }: { details: unknown }) => details as { preview_id: string; instances: number };

export function PreviewsTab(): ReactNode {
  const unit = useUnit();
  const [search] = useSearch();
  // The API has no list of previews, but each has an audit entry.
  const query = usePages("/api/v1/audit", { query: { action: "catalog.preview", limit: PAGE_SIZE } });
  const newest = query.data?.[0];
  const selected = search.preview ?? (newest && detailsOf(newest).preview_id);
  const entry = query.data?.find((entry) => detailsOf(entry).preview_id === selected);
  const table = (
    <PagedTable
      label="Previews"
      query={query}
      rowKey={(row) => row.sequence}
      columns={[
        {
          header: "Started",
          cell: (row) => (
            <Link
              className={styles.choice}
              aria-current={row === entry}
              href={unit.path("services", { tab: "previews", preview: detailsOf(row).preview_id })}
            >
              <Time at={row.created_at} exact />
            </Link>
          ),
        },
        { header: "Started by", secondary: true, cell: (row) => <UserName id={row.user_id} /> },
        { header: "Instances", align: "end", cell: (row) => number(detailsOf(row).instances) },
      ]}
      empty={
        <Empty title="No previews">
          A preview shows what a catalog change would do to each live instance. To start one, edit the catalog
          and review your changes.
        </Empty>
      }
    />
  );
  if (!selected) return table;
  return (
    <div className="stack loose">
      <Section title={entry ? `Preview of ${dateTime(entry.created_at)}` : "Preview"}>
        <PreviewResults id={selected} />
      </Section>
      <Section title="All previews" description="Results are kept for at least 30 days.">
        {table}
      </Section>
    </div>
  );
}
