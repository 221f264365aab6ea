import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { FormDialog } from "@/components/Dialog";
import { SelectField, TextField } from "@/components/Fields";
import { FieldRow } from "@/components/Folded";
import type { FormValues } from "@/components/formValues";
import { count } from "@/text/format";
import { ClusterField, EnvironmentField, NAME_HINT, TOOLS, VarFilesField } from "../WorkspaceFields";
import type { Change, Row } from "./CandidatesTable";

interface Props {
  rows: Row[];
  onChange: Change;
  onClose(): void;
}

/** Corrects what the scan detected, for one row or for several. */
export function EditDialog({ rows, onChange, onClose }: Props): ReactNode {
  const only = rows.length === 1 ? rows[0] : undefined;
  const hasTerraform = rows.some(({ kind }) => kind === "terraform");

  function save(values: FormValues): void {
    const changes: Partial<Row> = {};
    for (const name of ["name", "environment", "aws_account_id", "region"] as const) {
      if (values.optional(name)) changes[name] = values.text(name);
    }
    if (changes.environment) changes.environment_guessed = false;
    if (values.optional("tool")) changes.tool = values.text<Schema<"Tool">>("tool");
    // The import drops a project's version together with its tool.
    if (only && changes.tool && changes.tool !== only.tool) changes.tool_version = undefined;
    if (only || values.optional("cluster_id")) changes.cluster_id = values.optional("cluster_id");
    if (only && hasTerraform) {
      changes.var_files = values.lines("var_files");
      // An absent name would bring back the detected one.
      changes.terraform_workspace = values.optional("terraform_workspace") ?? "default";
    }
    onChange(rows, changes);
  }

  const shared = { required: Boolean(only), placeholder: only ? undefined : "Unchanged" };
  return (
    <FormDialog
      title={`Edit ${only?.name ?? count(rows.length, "workspace")}`}
      submit="Save"
      onSubmit={save}
      onClose={onClose}
    >
      {only && (
        <TextField
          name="name"
          label="Name"
          hint={NAME_HINT}
          defaultValue={only.name}
          pattern="[A-Za-z0-9][\w.\/\-]*"
          maxLength={255}
          required
        />
      )}
      <EnvironmentField {...shared} defaultValue={only?.environment} />
      <FieldRow>
        <TextField
          {...shared}
          name="aws_account_id"
          label="AWS account"
          hint="12 digits, or global for none."
          pattern="\d{12}|global"
          defaultValue={only?.aws_account_id}
        />
        <TextField
          {...shared}
          name="region"
          label="Region"
          hint="Such as eu-west-1, or global."
          defaultValue={only?.region}
        />
      </FieldRow>
      {rows.some(({ kind }) => kind === "helm") && (
        <ClusterField
          defaultValue={only?.cluster_id}
          hint="For Helm workspaces. Register clusters in Settings."
          empty={only ? "None" : "Unchanged"}
        />
      )}
      {hasTerraform && (
        <FieldRow>
          <SelectField
            name="tool"
            label="Tool"
            defaultValue={only?.tool}
            options={[...(only ? [] : [["", "Unchanged"] as const]), ...Object.entries(TOOLS)]}
          />
          {only && (
            <TextField
              name="terraform_workspace"
              label="Terraform workspace"
              placeholder="default"
              defaultValue={only.terraform_workspace ?? ""}
            />
          )}
        </FieldRow>
      )}
      {only && hasTerraform && <VarFilesField files={only.var_files} />}
    </FormDialog>
  );
}
