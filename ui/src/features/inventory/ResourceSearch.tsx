import type { ReactNode } from "react";
import { POLL_LIST_MS, usePages, useRead } from "@/api/queries";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { SearchFilter } from "@/components/Filters";
import { Link } from "@/components/Link";
import { Notice } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None } from "@/components/Time";
import { ResourceLink } from "@/features/state/ResourceLink";
import { WorkspaceFilter } from "@/features/workspaces/WorkspacePicker";
import { count } from "@/text/format";
import { ExportResources } from "./ExportResources";

/** Finds the workspace that manages a resource. It needs no cloud account. */
export function ResourceSearch(): ReactNode {
  const unit = useUnit();
  const [{ q, type, provider, workspace }] = useSearch();
  const filter = { q, type, provider, workspace_id: workspace };
  const query = usePages("/api/v1/resources", { query: filter });
  // `usePages` keeps only the items, and this count does not depend on the other filters.
  const unsearched = useRead(
    "/api/v1/resources",
    { query: { workspace_id: workspace, limit: 1 } },
    { poll: POLL_LIST_MS },
  ).data?.unsearched_workspaces;
  const exactly = (filter: Record<string, string>) =>
    unit.path("inventory", { tab: "resources", q, ...filter });
  return (
    <>
      <div className="row" role="search">
        <SearchFilter label="Search address, ID or name" />
        <SearchFilter name="type" label="Type, such as aws_instance" />
        <SearchFilter name="provider" label="Provider, such as aws" />
        <WorkspaceFilter />
        <ExportResources filter={filter} />
      </div>
      {Boolean(unsearched) && (
        <Notice tone="warning" title={`Not fully searched: ${count(unsearched ?? 0, "workspace")}`}>
          A state that is not indexed yet, encrypted, unreadable or too large can hold more resources.
        </Notice>
      )}
      <PagedTable
        stacked
        label="State resources"
        query={query}
        rowKey={(resource) => resource.id}
        empty={
          Object.values(filter).some(Boolean) ? (
            <Empty title="No matching resources" />
          ) : (
            <Empty title="No resources in any state">
              The resources of every workspace’s latest state appear here within a minute of an apply.
            </Empty>
          )
        }
        columns={[
          {
            header: "Address",
            cell: (row) => <ResourceLink workspaceId={row.workspace_id} address={row.address} />,
          },
          {
            header: "Workspace",
            cell: ({ workspace_id: id, workspace_name: name }) => (
              <Link href={unit.path(`workspaces/${id}`, { tab: "resources" })}>{name}</Link>
            ),
          },
          {
            header: "Type",
            secondary: true,
            cell: ({ type }) => <Link href={exactly({ type })}>{type}</Link>,
          },
          {
            header: "ID",
            secondary: true,
            cell: ({ arn, resource_id: id, names }) => (
              <>
                <code className="prose">{arn ?? id ?? <None />}</code>
                <p className="muted small prose">{[...new Set(Object.values(names))].join(" · ")}</p>
              </>
            ),
          },
        ]}
      />
    </>
  );
}
