import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { Button } from "@/components/Button";
import { DialogButton } from "@/components/Dialog";
import { Section } from "@/components/Page";
import { Status, Tag } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { None } from "@/components/Time";
import { LongText } from "@/components/Value";
import { shortSha } from "@/text/format";
import { useStoredAdvice, warningOf } from "./advice";
import { type Declared, type Supply, supplyOf } from "./declared";
import { MissingVariables } from "./MissingVariables";
import { Source } from "./Source";
import { useRequirements } from "./useDeclarations";
import { VariableDialog } from "./VariableDialog";

/** The variables that the workspace's code declares, each with the source of its value. */
export function DeclaredVariables({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const { id, repo_ref } = workspace;
  const { code, effective, problems } = useRequirements(id);
  const canEdit = useAccess(workspace).may("edit_variables");
  const { variables = [], commit_sha } = code.data ?? {};
  const supply = (row: Declared) => supplyOf(row, effective ?? []);
  const { adviceOf } = useStoredAdvice(id, variables, effective);

  function action(row: Declared): ReactNode {
    const found = supply(row);
    const own = found.kind === "variable" ? found.variable : undefined;
    if (own?.source.scope === "workspace" && own.category === row.category) return null;
    return (
      <DialogButton label="Set" aria-label={`Set ${row.name}`} variant="quiet" small>
        {(close) => (
          <VariableDialog
            scope={{ kind: "workspace", id }}
            declared={variables}
            name={row.name}
            onClose={close}
          />
        )}
      </DialogButton>
    );
  }

  return (
    <Section
      title="Declared in the code"
      description={commit_sha ? `Read from ${repo_ref} at commit ${shortSha(commit_sha)}.` : undefined}
      actions={
        <Button isPending={code.isFetching} onPress={() => void code.refetch()}>
          Read again
        </Button>
      }
    >
      <MissingVariables workspace={workspace} />
      {code.data && effective && (variables.length > 0 || problems.length === 0) && (
        <LongTable
          label="Declarations"
          rows={variables}
          rowKey={(row) => `${row.category} ${row.name}`}
          empty={<p className="muted">The code declares no variables.</p>}
          columns={[
            { header: "Name", cell: (row) => <Name variable={row} /> },
            {
              header: "Type",
              secondary: true,
              cell: ({ type }) => (type ? <LongText text={type} /> : <None />),
            },
            { header: "Default", secondary: true, cell: defaultOf },
            {
              header: "Value from",
              cell: (row) => (
                <>
                  <Supplier supply={supply(row)} />
                  {warningOf(adviceOf(row), "wrong_type") && (
                    <div>
                      <Status tone="warning">Wrong type</Status>
                    </div>
                  )}
                  {warningOf(adviceOf(row), "exposed_secret") && (
                    <div>
                      <Status tone="warning">Not stored as a secret</Status>
                    </div>
                  )}
                </>
              ),
            },
            canEdit && { header: "", cell: action },
          ]}
        />
      )}
    </Section>
  );
}

function Name({
  variable: { name, category, is_sensitive, description },
}: {
  variable: Declared;
}): ReactNode {
  return (
    <>
      <code>{name}</code> {category === "env" && <Tag>Environment</Tag>}
      {is_sensitive && <Tag>Sensitive</Tag>}
      {description && <p className="muted small prose">{description}</p>}
    </>
  );
}

function defaultOf(variable: Declared): ReactNode {
  if (variable.default) return <LongText text={variable.default} />;
  return <span className="muted">{variable.is_required ? "Required" : "Hidden"}</span>;
}

function Supplier({ supply }: { supply: Supply }): ReactNode {
  switch (supply.kind) {
    case "variable":
      return (
        <>
          <Source origin={supply.variable.source} />
          {supply.variable.key.includes("TF_VAR_") && (
            <div className="muted small">as {supply.variable.key}</div>
          )}
        </>
      );
    case "var_file":
      return <code className="prose">{supply.path}</code>;
    case "terragrunt":
      return "Terragrunt inputs";
    case "default":
      return <span className="muted">Default</span>;
    case "missing":
      return <Status tone="warning">No value</Status>;
  }
}
