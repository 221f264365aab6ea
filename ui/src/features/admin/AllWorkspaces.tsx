import type { ReactNode } from "react";
import { POLL_LIST_MS, pollAllWorkspaces, useAll, usePages, useRead } from "@/api/queries";
import { useSearch } from "@/app/location";
import { Empty } from "@/components/Await";
import { ClearFilters } from "@/components/Filters";
import { Filters, filtersOf } from "@/features/workspaces/WorkspacesPage";
import { WorkspacesTable } from "@/features/workspaces/WorkspacesTable";

/** The workspaces of every business unit. */
export function AllWorkspaces(): ReactNode {
  const [search] = useSearch();
  const filters = filtersOf(search);
  const isFiltered = Object.values(filters).some((value) => value !== undefined);
  const facets = useRead("/api/v1/workspaces/facets", {}).data;
  const workspaces = usePages(
    "/api/v1/workspaces",
    { query: { ...filters, order: search.order === "newest" ? "newest" : "name" } },
    { poll: pollAllWorkspaces(POLL_LIST_MS, filters.health ? facets?.total : 0) },
  );
  const active = useAll("/api/v1/business-units", { query: { archived: false } }).data ?? [];
  const archived = useAll("/api/v1/business-units", { query: { archived: true } }).data ?? [];
  const units = new Map([...active, ...archived].map((unit) => [unit.id, unit]));
  return (
    <>
      <div className="row" role="search" aria-label="Filter workspaces">
        <Filters facets={facets} />
        {isFiltered && <ClearFilters keep={["tab", "order"]} />}
      </div>
      <WorkspacesTable
        query={workspaces}
        unitOf={(workspace) => units.get(workspace.business_unit_id)}
        showUnit
        empty={<Empty title={isFiltered ? "No workspace matches these filters" : "No workspaces yet"} />}
      />
    </>
  );
}
