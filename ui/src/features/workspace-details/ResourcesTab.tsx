import { type ReactNode, useEffect, useRef } from "react";
import { POLL_ACTIVE_MS, POLL_LIST_MS, usePages, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { Await, Empty } from "@/components/Await";
import { SearchFilter } from "@/components/Filters";
import { Notice, Tag } from "@/components/Status";
import { LoadMore, Table } from "@/components/Table";
import { None } from "@/components/Time";
import { ExportResources } from "@/features/inventory/ExportResources";
import { ResourceLink } from "@/features/state/ResourceLink";

// The API lists the most recently indexed first, so only a complete list can be sorted.
const ORDER = new Intl.Collator("en", { numeric: true });

export function ResourcesTab({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const [{ q }] = useSearch();
  const query = usePages("/api/v1/resources", { query: { workspace_id: workspace.id, q, limit: 200 } });
  const coverage = useRead(
    "/api/v1/resources",
    { query: { workspace_id: workspace.id, limit: 1 } },
    { poll: (found) => (found?.stale_workspaces ? POLL_ACTIVE_MS : POLL_LIST_MS) },
  );
  const isStale = Boolean(coverage.data?.stale_workspaces);
  const wasStale = useRef(false);
  const { refetch } = query;
  useEffect(() => {
    if (wasStale.current && !isStale) void refetch();
    wasStale.current = isStale;
  }, [isStale, refetch]);
  const isUnread = Boolean(coverage.data?.unsearched_workspaces) && !workspace.resource_count;
  return (
    <>
      <div className="row">
        <SearchFilter label="Search address, ID or name" />
        <ExportResources filter={{ workspace_id: workspace.id, q }} />
      </div>
      {isStale && Boolean(query.data?.length) && (
        <Notice>The current state is being indexed. This list shows an earlier version until then.</Notice>
      )}
      <Await query={query}>
        {(rows) => (
          <Table
            label="Resources"
            stacked
            rows={query.hasNextPage ? rows : rows.toSorted((a, b) => ORDER.compare(a.address, b.address))}
            rowKey={({ id }) => id}
            empty={
              isUnread ? (
                <Empty title="Resources not checked">
                  The state is encrypted, unreadable or not indexed yet.
                </Empty>
              ) : q ? (
                <Empty title="No resources match the search" />
              ) : workspace.resource_count ? (
                <Empty title="The state is being indexed">Its resources appear here within a minute.</Empty>
              ) : (
                <Empty title="No resources">The resources of the current state appear here.</Empty>
              )
            }
            columns={[
              {
                header: "Address",
                cell: (row) => (
                  <>
                    <ResourceLink workspaceId={workspace.id} address={row.address} />{" "}
                    {row.mode === "data" && <Tag>Data source</Tag>}
                    {row.tainted && <Tag tone="warning">Tainted: the next apply replaces it</Tag>}
                  </>
                ),
              },
              {
                header: "Name",
                secondary: true,
                cell: (row) => [...new Set(Object.values(row.names))].join(", ") || <None />,
              },
              {
                header: "ID",
                cell: ({ resource_id, arn }) => (
                  <>
                    {resource_id ? <code className="prose">{resource_id}</code> : !arn && <None />}
                    {arn && arn !== resource_id && <div className="muted small prose">{arn}</div>}
                  </>
                ),
              },
              {
                header: "Provider",
                secondary: true,
                cell: (row) => row.provider.split("/").slice(-2).join("/"),
              },
            ]}
          />
        )}
      </Await>
      <LoadMore query={query} />
    </>
  );
}
