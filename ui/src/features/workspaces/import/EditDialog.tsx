import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { FormDialog } from "@/components/Dialog";
import { Checkbox, SelectField, TextField } from "@/components/Fields";
import { FieldRow } from "@/components/Folded";
import type { FormValues } from "@/components/formValues";
import { count } from "@/text/format";
import { AwsAccountField } from "../AwsAccountField";
import { ClusterField, EnvironmentField, NAME_HINT, TOOLS, VarFilesField } from "../WorkspaceFields";
import type { Change, Row } from "./rows";

const LINKS = ["gcp_project_id", "azure_subscription_id"] as const;
const TEXT_FIELDS = ["name", "environment", "aws_account_id", "region", ...LINKS] as const;

interface Props {
  rows: Row[];
  onChange: Change;
  onClose(): void;
}

function canKeepBackend({ wrapper, backend }: Row): boolean {
  return Boolean(wrapper || (backend?.is_foreign && !["local", "cloud", "remote"].includes(backend.kind)));
}

/** Corrects what the scan detected, for one row or for several. */
export function EditDialog({ rows, onChange, onClose }: Props): ReactNode {
  const only = rows.length === 1 ? rows[0] : undefined;
  const hasTerraform = rows.some(({ kind }) => kind === "terraform");
  const keeping = rows.filter(canKeepBackend);

  function save(values: FormValues): void {
    const changes: Partial<Row> = {};
    for (const name of TEXT_FIELDS) {
      if (values.optional(name)) changes[name] = values.text(name);
    }
    // A single row's field is filled in, so its value alone is no choice.
    const isChosen = changes.environment !== undefined && changes.environment !== only?.environment;
    if (isChosen || values.flag("confirm")) changes.environment_guessed = false;
    if (values.optional("tool")) changes.tool = values.text<Schema<"Tool">>("tool");
    // The import drops a project's version together with its tool.
    if (only && changes.tool && changes.tool !== only.tool) changes.tool_version = undefined;
    if (only || values.optional("cluster_id")) changes.cluster_id = values.optional("cluster_id");
    if (only && hasTerraform) {
      for (const name of LINKS) changes[name] = values.optional(name);
      changes.var_files = values.lines("var_files");
      // An absent name would bring back the detected one.
      changes.terraform_workspace = values.optional("terraform_workspace") ?? "default";
    }
    onChange(rows, changes);
    const state_mode = values.optional<Schema<"StateMode">>("state_mode");
    if (state_mode) onChange(keeping, { state_mode });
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
      {rows.some(({ environment_guessed }) => environment_guessed) && (
        <Checkbox
          name="confirm"
          label="Confirm the guess"
          hint="Otherwise approvers see a warning until an admin confirms or changes it."
        />
      )}
      <FieldRow>
        <AwsAccountField defaultValue={only?.aws_account_id} />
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
      {hasTerraform && (
        <FieldRow>
          <TextField
            name="gcp_project_id"
            label="GCP project"
            placeholder={shared.placeholder}
            defaultValue={only?.gcp_project_id ?? ""}
          />
          <TextField
            name="azure_subscription_id"
            label="Azure subscription"
            placeholder={shared.placeholder}
            defaultValue={only?.azure_subscription_id ?? ""}
          />
        </FieldRow>
      )}
      {keeping.length > 0 && (
        <SelectField
          name="state_mode"
          label="State"
          hint={only ? undefined : `For the ${count(keeping.length, "workspace")} with a remote backend.`}
          defaultValue={only ? (only.state_mode ?? "managed") : ""}
          options={[
            ...(only ? [] : [["", "Unchanged"] as const]),
            ["external", "Keep the backend"],
            ["managed", "Adopt it into Plumbline"],
          ]}
        />
      )}
      {only && hasTerraform && <VarFilesField files={only.var_files} />}
    </FormDialog>
  );
}
