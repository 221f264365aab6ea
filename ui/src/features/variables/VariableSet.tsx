import type { ReactNode } from "react";
import { useAll, useApi, usePages, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Facts, Section } from "@/components/Page";
import { PagedTable } from "@/components/Table";
import { Time } from "@/components/Time";
import { WorkspacePicker } from "@/features/workspaces/WorkspacePicker";
import { ImportVariablesButton } from "./ImportVariables";
import { AddVariable } from "./VariableDialog";
import { VariableSetDialog } from "./VariableSetDialog";
import { VariablesTable } from "./VariablesTable";

type Props = { set: Schema<"VariableSet"> };

export function VariableSet({ id }: { id: string }): ReactNode {
  const { path } = useUnit();
  const query = useRead("/api/v1/variable-sets/{id}", { path: { id } });
  return (
    <>
      <div className="stack">
        <div>
          <Link href={path("settings/variables")}>← All variables and sets</Link>
        </div>
        <Await query={query}>{(set) => <Summary set={set} />}</Await>
      </div>
      {query.data && !query.error && (
        <>
          <SetVariables set={query.data} />
          <Attachments set={query.data} />
        </>
      )}
    </>
  );
}

function Summary({ set }: Props): ReactNode {
  const api = useApi();
  const [, setSearch] = useSearch();
  async function remove(): Promise<void> {
    await api.delete("/api/v1/variable-sets/{id}", { path: { id: set.id } });
    await setSearch({ set: undefined });
  }
  return (
    <Section
      title={`Variable set ${set.name}`}
      description={set.description}
      actions={
        useUnit().can("administer_variables") && (
          <>
            <DialogButton label="Edit">
              {(close) => <VariableSetDialog set={set} onClose={close} />}
            </DialogButton>
            <DialogButton label="Delete" variant="danger">
              {(close) => (
                <FormDialog
                  title={`Delete ${set.name}?`}
                  submit="Delete variable set"
                  danger
                  confirmText={set.name}
                  onSubmit={remove}
                  onClose={close}
                >
                  <p>Its variables are deleted too and cannot be restored. New runs no longer get them.</p>
                </FormDialog>
              )}
            </DialogButton>
          </>
        )
      }
    >
      <Facts
        items={[
          ["Applies to", set.all_workspaces ? "All workspaces" : "Attached workspaces"],
          ["Priority", set.priority],
          ["Updated", <Time at={set.updated_at} />],
        ]}
      />
    </Section>
  );
}

function SetVariables({ set: { id } }: Props): ReactNode {
  const scope = { kind: "set", id } as const;
  const query = useAll("/api/v1/variable-sets/{id}/variables", { path: { id } });
  return (
    <Section
      title="Variables in this set"
      actions={
        useUnit().can("administer_variables") && (
          <>
            <ImportVariablesButton scope={scope} />
            <AddVariable scope={scope} />
          </>
        )
      }
    >
      <VariablesTable
        scope={scope}
        query={query}
        empty={<Empty title="No variables">Runs get these values in addition to those in the code.</Empty>}
      />
    </Section>
  );
}

function Attachments({ set: { id, name, all_workspaces } }: Props): ReactNode {
  const api = useApi();
  const { can, path } = useUnit();
  const query = usePages("/api/v1/variable-sets/{id}/workspaces", { path: { id } });
  const route = "/api/v1/variable-sets/{id}/workspaces/{workspace_id}";
  const canEdit = can("administer_variables");
  return (
    <Section
      title="Attached workspaces"
      description={all_workspaces && "This set applies to all workspaces, whether or not they are attached."}
      actions={
        canEdit && (
          <DialogButton label="Attach workspace" icon="plus">
            {(close) => (
              <FormDialog
                title={`Attach ${name}`}
                submit="Attach"
                onSubmit={(values) =>
                  api.put(route, { path: { id, workspace_id: values.text("workspace_id") } })
                }
                onClose={close}
              >
                <WorkspacePicker name="workspace_id" label="Workspace" required />
              </FormDialog>
            )}
          </DialogButton>
        )
      }
    >
      <PagedTable
        label="Attached workspaces"
        query={query}
        rowKey={(row) => row.workspace_id}
        empty={
          <Empty title="No attached workspaces">Attached workspaces get the variables of this set.</Empty>
        }
        columns={[
          {
            header: "Workspace",
            cell: (row) => (
              <Link href={path(`workspaces/${row.workspace_id}`, { tab: "variables" })}>
                {row.workspace_name}
              </Link>
            ),
          },
          { header: "Attached", cell: (row) => <Time at={row.created_at} /> },
          canEdit && {
            header: "",
            cell: ({ workspace_id, workspace_name }) => (
              <DialogButton label="Detach" aria-label={`Detach ${workspace_name}`}>
                {(close) => (
                  <FormDialog
                    title={`Detach ${workspace_name}?`}
                    submit="Detach"
                    onSubmit={() => api.delete(route, { path: { id, workspace_id } })}
                    onClose={close}
                  >
                    <p>
                      {all_workspaces
                        ? "The workspace keeps these variables while the set applies to all workspaces."
                        : "New runs of the workspace no longer get this set's variables."}
                    </p>
                  </FormDialog>
                )}
              </DialogButton>
            ),
          },
        ]}
      />
    </Section>
  );
}
