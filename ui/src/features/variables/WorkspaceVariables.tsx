import type { ReactNode } from "react";
import { useAll, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { Await, Empty, ErrorNotice } from "@/components/Await";
import { ManagedTag } from "@/components/Managed";
import { Menu } from "@/components/Menu";
import { Section } from "@/components/Page";
import { Notice } from "@/components/Status";
import { Table } from "@/components/Table";
import { AccessLink } from "@/features/access/AccessLink";
import { bytes, count } from "@/text/format";
import { DeclaredVariables } from "./DeclaredVariables";
import { IgnoredFiles } from "./IgnoredFiles";
import { ImportVariablesButton } from "./ImportVariables";
import { Source } from "./Source";
import { useDeclarations } from "./useDeclarations";
import { AddVariable, VariableDialog } from "./VariableDialog";
import { VariableKey, VariableMenu, VariableValue } from "./VariablesTable";

type Effective = Schema<"EffectiveVariable">;

export function WorkspaceVariables({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  return (
    <div className="stack loose">
      {workspace.kind === "terraform" && workspace.repo_url && <DeclaredVariables workspace={workspace} />}
      <StoredVariables workspace={workspace} />
      {workspace.kind === "terraform" && <IgnoredFiles workspace={workspace} />}
    </div>
  );
}

/** The values that the workspace's next run gets. */
function StoredVariables({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const { id, kind } = workspace;
  const scope = { kind: "workspace", id } as const;
  const canEdit = useAccess(workspace).may("edit_variables");
  const effective = useRead("/api/v1/workspaces/{id}/variables/effective", { path: { id } });
  const own = useAll("/api/v1/workspaces/{id}/variables", { path: { id } });
  const declared = useDeclarations(id, kind === "terraform").data?.variables;
  const ownOf = (row: Effective) =>
    own.data?.find(({ key, category }) => key === row.key && category === row.category);

  function actions(row: Effective): ReactNode {
    const variable = ownOf(row);
    if (variable) return <VariableMenu scope={scope} variable={variable} declared={declared} />;
    if (row.source.scope === "workspace") return null;
    return (
      <Menu
        label={`Actions for ${row.key}`}
        entries={[
          {
            label: "Override in this workspace",
            dialog: (close) => (
              <VariableDialog scope={scope} inherited={row} declared={declared} onClose={close} />
            ),
          },
        ]}
      />
    );
  }

  return (
    <Section
      title="Variables"
      description="The values that the next run gets. The workspace overrides variable sets, which override the business unit."
      actions={
        canEdit ? (
          <>
            {kind !== "helm" && <ImportVariablesButton scope={scope} />}
            <AddVariable scope={scope} declared={declared} kind={kind} />
          </>
        ) : (
          <AccessLink workspaceId={id}>Why can’t I edit variables?</AccessLink>
        )
      }
    >
      {!effective.error && <ErrorNotice error={own.error} onRetry={() => void own.refetch()} />}
      <Await query={effective}>
        {({ items, fits, total_bytes }) => (
          <>
            {!fits && (
              <Notice tone="danger" title="Runs are rejected until you remove variables">
                {count(items.length, "variable")} with {bytes(total_bytes)} exceed the limits of a run.
              </Notice>
            )}
            <Table
              label="Variables"
              rows={items}
              rowKey={(row) => `${row.category} ${row.key}`}
              empty={
                <Empty title="No variables">Runs get these values in addition to those in the code.</Empty>
              }
              columns={[
                {
                  header: "Key",
                  cell: (row) => (
                    <>
                      <VariableKey variable={row} description={ownOf(row)?.description} />
                      <ManagedTag id={ownOf(row)?.id ?? ""} scope={{ within: workspace.id }} />
                    </>
                  ),
                },
                { header: "Value", cell: (row) => <VariableValue variable={ownOf(row) ?? row} /> },
                {
                  header: "Source",
                  cell: (row) => (
                    <>
                      <Source origin={row.source} />
                      {row.overrides.map((origin, index) => (
                        <div key={index} className="muted small">
                          Overrides <Source origin={origin} />
                        </div>
                      ))}
                    </>
                  ),
                },
                canEdit && { header: "", cell: actions },
              ]}
            />
          </>
        )}
      </Await>
    </Section>
  );
}
