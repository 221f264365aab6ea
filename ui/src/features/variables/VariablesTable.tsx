import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await, type Loadable } from "@/components/Await";
import { FormDialog } from "@/components/Dialog";
import { Icon } from "@/components/Icon";
import { Menu } from "@/components/Menu";
import { Status, Tag } from "@/components/Status";
import { Table } from "@/components/Table";
import { Time } from "@/components/Time";
import { LongText } from "@/components/Value";
import type { Declared } from "./declared";
import { isHelmValue } from "./helm";
import { deleteVariable, type Scope } from "./scopes";
import { VariableDialog } from "./VariableDialog";

type Variable = Schema<"Variable">;
type AnyVariable = Variable | Schema<"EffectiveVariable">;

interface Props {
  scope: Scope;
  query: Loadable<Variable[]>;
  empty: ReactNode;
}

/** The variables of the business unit or of a variable set. */
export function VariablesTable({ scope, query, empty }: Props): ReactNode {
  const { can } = useUnit();
  return (
    <Await query={query}>
      {(variables) => (
        <Table
          label="Variables"
          rows={variables.toSorted(
            (a, b) => b.category.localeCompare(a.category) || a.key.localeCompare(b.key),
          )}
          rowKey={({ id }) => id}
          managed={scope.kind === "unit" ? { section: "variables" } : { within: scope.id }}
          empty={empty}
          columns={[
            { header: "Key", cell: (row) => <VariableKey variable={row} description={row.description} /> },
            { header: "Value", cell: (row) => <VariableValue variable={row} /> },
            { header: "Updated", secondary: true, cell: (row) => <Time at={row.updated_at} /> },
            can("administer_variables") && {
              header: "",
              cell: (row) => <VariableMenu scope={scope} variable={row} />,
            },
          ]}
        />
      )}
    </Await>
  );
}

export function VariableKey({
  variable,
  description,
}: {
  variable: AnyVariable;
  description?: string | null;
}): ReactNode {
  return (
    <>
      <code>{variable.key}</code> {variable.category === "env" && <Tag>Environment</Tag>}
      {variable.is_hcl && <Tag>{isHelmValue(variable.key) ? "JSON" : "HCL"}</Tag>}
      {description && <p className="muted small prose">{description}</p>}
    </>
  );
}

export function VariableValue({ variable }: { variable: AnyVariable }): ReactNode {
  const { value, masked_tail } = variable;
  if (!variable.is_readable) return <Status tone="danger">Cannot be decrypted</Status>;
  if (variable.is_secret) {
    return (
      <span className="muted">
        <span className="nowrap">
          <Icon name="lock" /> Secret
        </span>{" "}
        {masked_tail && <code className="nowrap">{masked_tail}</code>}
      </span>
    );
  }
  if (value) return <LongText text={value} />;
  return <span className="muted">{value === "" ? "Empty string" : "Not shown: over the size limit"}</span>;
}

export function VariableMenu({
  scope,
  variable,
  declared,
}: {
  scope: Scope;
  variable: Variable;
  declared?: Declared[];
}): ReactNode {
  const api = useApi();
  return (
    <Menu
      label={`Actions for ${variable.key}`}
      entries={[
        {
          label: "Edit",
          dialog: (close) => (
            <VariableDialog scope={scope} variable={variable} declared={declared} onClose={close} />
          ),
        },
        {
          label: "Delete",
          dialog: (close) => (
            <FormDialog
              title={`Delete ${variable.key}?`}
              submit="Delete variable"
              danger
              onSubmit={() => deleteVariable(api, scope, variable.id)}
              onClose={close}
            >
              <p>The value cannot be restored. Runs that have already started keep it.</p>
            </FormDialog>
          ),
        },
      ]}
    />
  );
}
