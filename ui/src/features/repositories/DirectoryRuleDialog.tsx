import { type ReactNode, useState } from "react";
import { useAll, useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { FormDialog } from "@/components/Dialog";
import { Checkbox, type Option, SelectField, TextArea, TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";

const NONE: Option = ["", "None"];

export function DirectoryRuleDialog({
  repository,
  onClose,
}: {
  repository: string;
  onClose(): void;
}): ReactNode {
  const api = useApi();
  const [ignore, setIgnore] = useState(false);
  const aws = useAll("/api/v1/aws-accounts", {}).data ?? [];
  const azure = useAll("/api/v1/azure-subscriptions", {}).data ?? [];
  const gcp = useAll("/api/v1/gcp-projects", {}).data ?? [];
  const sets = useAll("/api/v1/variable-sets", {}).data ?? [];

  function save(values: FormValues): Promise<unknown> {
    const workspace = ignore
      ? undefined
      : {
          environment: values.text("environment"),
          branch: values.optional("branch"),
          aws_account_id: values.optional("aws_account_id"),
          region: values.optional("region"),
          azure_subscription_id: values.optional("azure_subscription_id"),
          gcp_project_id: values.optional("gcp_project_id"),
          tool: values.text<Schema<"Tool">>("tool"),
          variable_set_ids: sets.map(({ id }) => id).filter((id) => values.flag(`set-${id}`)),
          tags: values.pairs("tags"),
        };
    return api.patch("/api/v1/repositories/{id}/rules", {
      path: { id: repository },
      body: { set: [{ pattern: values.text("pattern"), ignore, workspace }] },
    });
  }

  return (
    <FormDialog title="Set a directory rule" submit="Set rule" onClose={onClose} onSubmit={save}>
      <TextField
        name="pattern"
        label="Pattern"
        hint="Such as prod/*. It covers everything below it, and replaces a rule with the same pattern."
        mono
        required
      />
      <Checkbox
        name="ignore"
        label="Ignore these directories"
        onChange={(event) => setIgnore(event.target.checked)}
      />
      {!ignore && (
        <>
          <p className="muted">Anyone who can push a branch can plan code with these credentials.</p>
          <TextField name="environment" label="Environment" required />
          <TextField name="branch" label="Target branch" hint="Needed if workspaces track several." />
          <SelectField
            name="aws_account_id"
            label="AWS account"
            options={[NONE, ...aws.map((one): Option => [one.account_id, one.name])]}
          />
          <TextField name="region" label="Region" />
          <SelectField
            name="azure_subscription_id"
            label="Azure subscription"
            options={[NONE, ...azure.map((one): Option => [one.subscription_id, one.name])]}
          />
          <SelectField
            name="gcp_project_id"
            label="GCP project"
            options={[NONE, ...gcp.map((one): Option => [one.project_id, one.name])]}
          />
          <SelectField name="tool" label="Tool" options={["terraform", "tofu"]} />
          {sets.map(({ id, name }) => (
            <Checkbox key={id} name={`set-${id}`} label={`Attach variable set ${name}`} />
          ))}
          <TextArea name="tags" label="Tags" hint="One key=value per line." mono />
        </>
      )}
    </FormDialog>
  );
}
