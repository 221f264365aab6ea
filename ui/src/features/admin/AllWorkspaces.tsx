import type { ReactNode } from "react";
import { useAll } from "@/api/queries";
import { Empty } from "@/components/Await";
import { ClearFilters } from "@/components/Filters";
import { Filters, useWorkspaceList } from "@/features/workspaces/WorkspacesPage";
import { WorkspacesTable } from "@/features/workspaces/WorkspacesTable";

/** The workspaces of every business unit. */
export function AllWorkspaces(): ReactNode {
  const { facets, workspaces, isFiltered } = useWorkspaceList();
  const active = useAll("/api/v1/business-units", { query: { archived: false } }).data ?? [];
  const archived = useAll("/api/v1/business-units", { query: { archived: true } }).data ?? [];
  const units = new Map([...active, ...archived].map((unit) => [unit.id, unit]));
  return (
    <>
      <div className="row" role="search" aria-label="Filter workspaces">
        <Filters facets={facets.data} />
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
