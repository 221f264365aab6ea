import type { ReactNode } from "react";
import { useAll, usePages } from "@/api/queries";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { DialogButton } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Section } from "@/components/Page";
import { PagedTable } from "@/components/Table";
import { Time } from "@/components/Time";
import { ImportVariablesButton } from "./ImportVariables";
import { AddVariable } from "./VariableDialog";
import { VariableSet } from "./VariableSet";
import { VariableSetDialog } from "./VariableSetDialog";
import { VariablesTable } from "./VariablesTable";

const UNIT = { kind: "unit" } as const;

/** The business unit's variables and variable sets, or the set that the URL's `set` parameter names. */
export function UnitVariables(): ReactNode {
  const [{ set }] = useSearch();
  return <div className="stack loose">{set ? <VariableSet key={set} id={set} /> : <Overview />}</div>;
}

function Overview(): ReactNode {
  const { can, path } = useUnit();
  const variables = useAll("/api/v1/variables", {});
  const sets = usePages("/api/v1/variable-sets", {});
  const canEdit = can("administer_variables");
  return (
    <>
      <Section
        title="Business unit variables"
        description="Every Terraform workspace gets these, unless a variable set, the workspace or a run overrides them."
        actions={
          canEdit && (
            <>
              <ImportVariablesButton scope={UNIT} />
              <AddVariable scope={UNIT} />
            </>
          )
        }
      >
        <VariablesTable
          scope={UNIT}
          query={variables}
          empty={<Empty title="No business unit variables">Every workspace gets these variables.</Empty>}
        />
      </Section>
      <Section
        title="Variable sets"
        description="Variables that several workspaces share. If two sets define a key, the higher priority wins."
        actions={
          canEdit && (
            <DialogButton label="Create variable set" icon="plus">
              {(close) => <VariableSetDialog onClose={close} />}
            </DialogButton>
          )
        }
      >
        <PagedTable
          label="Variable sets"
          query={sets}
          rowKey={({ id }) => id}
          managed={{ section: "variable_sets" }}
          empty={<Empty title="No variable sets">A set shares variables among several workspaces.</Empty>}
          columns={[
            {
              header: "Name",
              cell: (set) => (
                <>
                  <Link href={path("settings/variables", { set: set.id })}>{set.name}</Link>
                  {set.description && <div className="muted small prose">{set.description}</div>}
                </>
              ),
            },
            {
              header: "Applies to",
              cell: (set) => (set.all_workspaces ? "All workspaces" : "Attached workspaces"),
            },
            { header: "Priority", cell: (set) => set.priority },
            { header: "Updated", secondary: true, cell: (set) => <Time at={set.updated_at} /> },
          ]}
        />
      </Section>
    </>
  );
}
