import type { ReactNode } from "react";
import { pollAllWorkspaces, usePages, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { type Search, useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Button } from "@/components/Button";
import { Checkbox, type Option } from "@/components/Fields";
import { ClearFilters, MoreFilters, SearchFilter, SelectFilter } from "@/components/Filters";
import { Page } from "@/components/Page";
import { pollRuns } from "@/features/runs/activity";
import { REASONS, STATUSES } from "@/features/runs/RunStatus";
import { count, number } from "@/text/format";
import { AddWorkspaceButtons } from "./AddWorkspaceButtons";
import { BulkBar, useBulkActions } from "./bulk/BulkBar";
import { useSelection } from "./bulk/selection";
import { ExportWorkspaces } from "./ExportWorkspaces";
import { HEALTH } from "./HealthStatus";
import { LocationTree } from "./LocationTree";
import { KINDS } from "./WorkspaceFields";
import styles from "./Workspaces.module.css";
import { WorkspacesTable } from "./WorkspacesTable";

/** The last result, whatever its age. */
const DRIFT: Record<Schema<"DriftStatus">, string> = {
  drifted: "Drifted",
  clean: "Last matched",
  unknown: "No result",
};

const LAST_RUNS: Option[] = [
  ...Object.entries({ ...STATUSES, ...REASONS }).map(([value, [label]]): Option => [value, label]),
  ["drift_found", "Drift found"],
  ["none", "Never run"],
];

export function filtersOf(search: Search) {
  return {
    q: search.q?.trim() || undefined,
    environment: search.environment,
    tag: search.tag,
    health: search.health as keyof typeof HEALTH | undefined,
    drift: search.drift as Schema<"DriftStatus"> | undefined,
    last_run: search.last_run,
    kind: search.kind as Schema<"WorkspaceKind"> | undefined,
    blocked: search.blocked ? search.blocked === "true" : undefined,
    aws_account_id: search.account,
    region: search.region,
    folder: search.folder,
  };
}

export default function WorkspacesPage(): ReactNode {
  const unit = useUnit();
  const { may } = useAccess();
  const [search] = useSearch();
  const facets = useRead("/api/v1/workspaces/facets", {});
  const filters = filtersOf(search);
  const query = { ...filters, order: search.order === "newest" ? "newest" : "name" } as const;
  const workspaces = usePages(
    "/api/v1/workspaces",
    { query },
    {
      poll: (items) =>
        pollAllWorkspaces(
          pollRuns(items?.map(({ last_run }) => last_run)),
          filters.health ? facets.data?.total : 0,
        ),
    },
  );
  const rows = workspaces.data ?? [];
  const selection = useSelection(rows, JSON.stringify(filters));
  const canSelect = useBulkActions().length > 0;
  const isFiltered = Object.values(filters).some((value) => value !== undefined);
  // A location is never an invisible filter.
  const isTree = search.view === "tree" || Boolean(search.account ?? search.region ?? search.folder);
  const total = facets.data?.total;
  const table = (
    <div className="stack">
      {canSelect && <BulkBar {...{ selection, rows, query }} hasMore={workspaces.hasNextPage} />}
      <WorkspacesTable
        selection={canSelect ? selection : undefined}
        query={workspaces}
        unitOf={() => unit}
        canStart={may("plan")}
        showLocation={!isTree}
        empty={
          isFiltered ? (
            <Empty title="No workspace matches these filters" />
          ) : (
            <Empty
              title="No workspaces yet"
              command={
                unit.can("administer_workspaces") ? "plumb workspace import REPOSITORY_URL" : undefined
              }
            >
              A workspace is one Terraform root module or Helm chart in a Git repository. An admin can import
              all those of a repository at once.
            </Empty>
          )
        }
      />
    </div>
  );
  return (
    <Page
      title="Workspaces"
      description={total ? count(total, "workspace") : undefined}
      actions={
        <>
          {total !== 0 && <ViewSwitch isTree={isTree} />}
          {total !== 0 && <ExportWorkspaces filter={query} />}
          <AddWorkspaceButtons />
        </>
      }
    >
      {(total !== 0 || isFiltered) && (
        <div className="row" role="search" aria-label="Filter workspaces">
          <Filters facets={facets.data} />
          {isFiltered && <ClearFilters keep={["view", "order"]} />}
        </div>
      )}
      {facets.data?.truncated && (
        <p className="muted small">The filters and the tree offer only the 2,000 most common values.</p>
      )}
      {isTree ? (
        <div className={styles.split}>
          <div>
            <Await query={facets}>{(data) => <LocationTree facets={data} />}</Await>
          </div>
          {table}
        </div>
      ) : (
        table
      )}
    </Page>
  );
}

export function Filters({ facets }: { facets?: Schema<"WorkspaceFacets"> }): ReactNode {
  const [search, setSearch] = useSearch();
  const counted = (value: string, label: string, amount: number): Option => [
    value,
    `${label} (${number(amount)})`,
  ];
  const environments = facets?.environments.map(({ value, count }) => counted(value, value, count));
  const tags = facets?.tags.map(({ key, value, count }) =>
    counted(`${key}:${value}`, `${key}=${value}`, count),
  );
  return (
    <>
      <SearchFilter label="Search by name" />
      <MoreFilters names={["environment", "tag", "health", "last_run", "drift", "kind", "blocked"]}>
        <SelectFilter name="environment" label="Environment" options={environments?.sort() ?? []} />
        <SelectFilter name="tag" label="Tag" options={tags?.sort() ?? []} />
        <SelectFilter
          name="health"
          label="Health"
          options={Object.entries(HEALTH).map(([value, [label]]) => [value, label])}
        />
        <SelectFilter name="last_run" label="Last run" options={LAST_RUNS} />
        <SelectFilter name="drift" label="Drift" options={Object.entries(DRIFT)} />
        <SelectFilter name="kind" label="Kind" options={Object.entries(KINDS)} />
        <SelectFilter name="order" label="Order" any="By name" options={[["newest", "Newest first"]]} />
        <Checkbox
          name="blocked"
          label="Blocked"
          checked={search.blocked === "true"}
          onChange={({ target }) => setSearch({ blocked: target.checked ? "true" : "" })}
        />
      </MoreFilters>
    </>
  );
}

function ViewSwitch({ isTree }: { isTree: boolean }): ReactNode {
  const [, setSearch] = useSearch();
  return (
    <div className={styles.views} role="group" aria-label="View">
      <Button
        aria-pressed={!isTree}
        onPress={() => setSearch({ view: "", account: "", region: "", folder: "" })}
      >
        Table
      </Button>
      <Button aria-pressed={isTree} onPress={() => setSearch({ view: "tree" })}>
        Tree
      </Button>
    </div>
  );
}
