import type { ReactNode } from "react";
import { usePages, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUser } from "@/app/user";
import { Empty } from "@/components/Await";
import { Checkbox } from "@/components/Fields";
import { ClearFilters, MoreFilters, SearchFilter, SelectFilter, TimeFilter } from "@/components/Filters";
import { Page } from "@/components/Page";
import { WorkspaceFilter } from "@/features/workspaces/WorkspacePicker";
import { pollRuns } from "./activity";
import { ExportRuns } from "./ExportRuns";
import { COMMANDS, TRIGGERS } from "./labels";
import { RunsTable } from "./RunsTable";
import { StartRunButton } from "./StartRunButton";
import { StatusFilter } from "./StatusFilter";

export default function RunsPage(): ReactNode {
  const { me } = useUser();
  const [search, setSearch] = useSearch();
  const environments = useRead("/api/v1/workspaces/facets", {}).data?.environments.map(({ value }) => value);
  const query = {
    q: search.q?.trim() || undefined,
    environment: search.environment,
    from: search.from,
    to: search.to,
    workspace_id: search.workspace,
    status: search.status,
    command: search.command as Schema<"RunCommand"> | undefined,
    trigger: search.trigger,
    triggered_by: search.mine && me.id,
  };
  const runs = usePages(
    "/api/v1/runs",
    { query },
    {
      poll: pollRuns,
    },
  );
  const isFiltered = Object.values(query).some(Boolean);
  return (
    <Page
      title="Runs"
      actions={
        <>
          <ExportRuns filter={query} />
          <StartRunButton variant="primary" />
        </>
      }
    >
      <div className="row" role="search" aria-label="Filter runs">
        <SearchFilter label="Search text or commit" />
        <MoreFilters
          names={["workspace", "environment", "status", "command", "trigger", "from", "to", "mine"]}
        >
          <WorkspaceFilter />
          <SelectFilter name="environment" label="Environment" options={environments?.sort() ?? []} />
          <StatusFilter />
          <SelectFilter name="command" label="Command" options={Object.entries(COMMANDS)} />
          <SelectFilter name="trigger" label="Trigger" options={Object.entries(TRIGGERS)} />
          <TimeFilter name="from" label="From" />
          <TimeFilter name="to" label="Before" />
          <Checkbox
            name="mine"
            label="Started by me"
            checked={Boolean(search.mine)}
            onChange={({ target }) => setSearch({ mine: target.checked ? "true" : "" })}
          />
        </MoreFilters>
        {isFiltered && <ClearFilters />}
      </div>
      <RunsTable
        query={runs}
        showWorkspace
        empty={
          isFiltered ? (
            <Empty title="No run matches these filters">
              {query.q &&
                "The search matches the start of words in a message, commit, branch or pull request title."}
            </Empty>
          ) : (
            <Empty title="No runs yet">
              A run plans a change to a workspace, and applies it once it is approved.
            </Empty>
          )
        }
      />
    </Page>
  );
}
