import { type ReactNode, useEffect, useState } from "react";
import { usePages } from "@/api/queries";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Button } from "@/components/Button";
import { ClearFilters, SelectFilter } from "@/components/Filters";
import formStyles from "@/components/Form.module.css";
import { Page } from "@/components/Page";
import { LoadMore } from "@/components/Table";
import { useUserNames } from "@/features/users/UserName";
import { WorkspaceFilter } from "@/features/workspaces/WorkspacePicker";
import { ACTIONS } from "./actions";
import styles from "./Audit.module.css";
import { Entries } from "./Entries";
import { ExportButton } from "./Export";
import { VerifyButton } from "./Verification";

export default function AuditPage(): ReactNode {
  const canAdminister = useUnit().can("read_audit");
  const [{ action, user_id, workspace, workspace_id, run_id, resource_id, from, to }, setSearch] =
    useSearch();
  // Links use the API's name for this filter, and the shared control has its own.
  useEffect(() => {
    if (workspace_id) void setSearch({ workspace: workspace_id, workspace_id: "" });
  }, [workspace_id, setSearch]);
  const query = { action, user_id, workspace_id: workspace_id ?? workspace, run_id, resource_id, from, to };
  const entries = usePages("/api/v1/audit", { query });
  const isFiltered = Object.values(query).some(Boolean);
  const chip = (name: string, noun: string, id?: string) =>
    id && (
      <Button icon="cross" onPress={() => setSearch({ [name]: "" })}>
        <span className="visually-hidden">Remove filter: </span>
        {noun} …{id.slice(-8)}
      </Button>
    );
  return (
    <Page
      title="Audit log"
      description={`Who did what in this business unit, newest first.${canAdminister ? "" : " Admins see more details."}`}
      actions={
        canAdminister && (
          <>
            <ExportButton />
            <VerifyButton />
          </>
        )
      }
    >
      <div className="row" role="search" aria-label="Filters">
        <SelectFilter name="action" label="Action" options={[...ACTIONS]} />
        <UserFilter />
        <WorkspaceFilter />
        <div className="row">
          <TimeFilter name="from" label="From" />
          <TimeFilter name="to" label="Before" />
        </div>
        {chip("run_id", "Run", run_id)}
        {chip("resource_id", "Object", resource_id)}
        {isFiltered && <ClearFilters />}
      </div>
      <Await query={entries}>
        {(rows) =>
          rows.length > 0 ? (
            <Entries entries={rows} />
          ) : (
            <Empty title={isFiltered ? "No entries match these filters" : "No entries"} />
          )
        }
      </Await>
      <LoadMore query={entries} />
    </Page>
  );
}

function UserFilter(): ReactNode {
  const options = (useUserNames() ?? []).map(({ id, name }) => [id, name] as const);
  return (
    <SelectFilter name="user_id" label="User" options={options.sort(([, a], [, b]) => a.localeCompare(b))} />
  );
}

/** Shows local time. The URL has UTC, so that a link means the same to everyone. */
function TimeFilter({ name, label }: { name: string; label: string }): ReactNode {
  const [search, setSearch] = useSearch();
  // A half-typed time has no value, and must not be replaced by the URL's.
  const [draft, setDraft] = useState<string>();
  const time = new Date(search[name] ?? "");
  const local = new Date(time.getTime() - time.getTimezoneOffset() * 60_000).toJSON()?.slice(0, 16);
  return (
    <label className={styles.time}>
      {label}
      <input
        type="datetime-local"
        className={formStyles.control}
        max="9999-12-31T23:59"
        value={draft ?? local ?? ""}
        onBlur={() => setDraft(undefined)}
        onChange={({ target: { value } }) => {
          setDraft(value);
          void setSearch({ [name]: value && new Date(value).toISOString() });
        }}
      />
    </label>
  );
}
