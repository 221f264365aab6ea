import type { ReactNode } from "react";
import { pollAllWorkspaces, usePages, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { type Search, useSearch } from "@/app/location";
import { usePeers } from "@/app/navigation";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Button } from "@/components/Button";
import { Checkbox, type Option } from "@/components/Fields";
import { ClearFilters, MoreFilters, SearchFilter, SelectFilter } from "@/components/Filters";
import { Page } from "@/components/Page";
import { count, number, words } from "@/text/format";
import { AddWorkspaceButtons } from "./AddWorkspaceButtons";
import { BulkBar, useBulkActions } from "./bulk/BulkBar";
import { useSelection } from "./bulk/selection";
import { ExportWorkspaces } from "./ExportWorkspaces";
import { LocationTree } from "./LocationTree";
import { NEEDS_ATTENTION, pollWorkspaces, STATUS_OPTIONS } from "./statuses";
import { KINDS } from "./WorkspaceFields";
import styles from "./Workspaces.module.css";
import { orderOf, WorkspacesTable } from "./WorkspacesTable";

/** Filters that show only while a link sets them. */
const LINK_FILTERS = { health: "Health", drift: "Drift", last_run: "Last run", blocked: "Blocked" };

function filtersOf(search: Search) {
  return {
    q: search.q?.trim() || undefined,
    environment: search.environment,
    tag: search.tag,
    status: search.status,
    locked: search.locked ? search.locked === "true" : undefined,
    rule: search.rule,
    health: search.health as Schema<"WorkspaceHealth">["status"] | undefined,
    drift: search.drift as Schema<"DriftStatus"> | undefined,
    last_run: search.last_run,
    kind: search.kind as Schema<"WorkspaceKind"> | undefined,
    blocked: search.blocked ? search.blocked === "true" : undefined,
    aws_account_id: search.account,
    region: search.region,
    folder: search.folder,
  };
}

/** The workspaces that the page's URL selects. */
export function useWorkspaceList() {
  const [search] = useSearch();
  const facets = useRead("/api/v1/workspaces/facets", {});
  const filters = filtersOf(search);
  const query = { ...filters, order: orderOf(search) };
  const readsAll = Boolean(filters.status ?? filters.health) || ["status", "last_run"].includes(query.order);
  const workspaces = usePages(
    "/api/v1/workspaces",
    { query },
    { poll: (items) => pollAllWorkspaces(pollWorkspaces(items), readsAll ? facets.data?.total : 0) },
  );
  const isFiltered = Object.values(filters).some((value) => value !== undefined);
  return { facets, filters, query, workspaces, isFiltered };
}

export default function WorkspacesPage(): ReactNode {
  const unit = useUnit();
  const [search] = useSearch();
  const { facets, filters, query, workspaces, isFiltered } = useWorkspaceList();
  const rows = workspaces.data ?? [];
  const selection = useSelection(rows, JSON.stringify(filters));
  const canSelect = useBulkActions().length > 0;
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
        compact={isTree}
        empty={
          isFiltered ? (
            <Empty title="No workspace matches these filters" />
          ) : (
            <Empty title="No workspaces yet">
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
      peers={usePeers("workspaces")}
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
      <SelectFilter
        name="status"
        label="Status"
        options={[[NEEDS_ATTENTION.join(","), "Needs attention"], ...STATUS_OPTIONS]}
      />
      {search.rule && <RuleFilter />}
      {Object.entries(LINK_FILTERS).map(([name, label]) => {
        const value = search[name];
        return (
          value && (
            <SelectFilter key={name} {...{ name, label }} options={[[value, `${label}: ${words(value)}`]]} />
          )
        );
      })}
      <MoreFilters names={["environment", "tag", "kind", "locked"]}>
        <SelectFilter name="environment" label="Environment" options={environments?.sort() ?? []} />
        <SelectFilter name="tag" label="Tag" options={tags?.sort() ?? []} />
        <SelectFilter name="kind" label="Kind" options={Object.entries(KINDS)} />
        <span className={styles.order}>
          <SelectFilter
            name="order"
            label="Order"
            any="By name"
            options={[
              ["status", "By status"],
              ["last_run", "By last run"],
              ["newest", "Newest first"],
            ]}
          />
        </span>
        <Checkbox
          name="locked"
          label="Locked"
          checked={search.locked === "true"}
          onChange={({ target }) => setSearch({ locked: target.checked ? "true" : "" })}
        />
      </MoreFilters>
    </>
  );
}

function RuleFilter(): ReactNode {
  const rules = useRead("/api/v1/rules", {}).data?.items ?? [];
  const options = rules.flatMap(({ id, kind, name }): Option[] =>
    id && kind !== "policy" ? [[id, `Rule: ${name}`]] : [],
  );
  return <SelectFilter name="rule" label="Rule" options={options} />;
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
