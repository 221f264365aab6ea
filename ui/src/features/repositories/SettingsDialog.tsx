import type { ReactNode } from "react";
import { useAll, useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Await } from "@/components/Await";
import { FormDialog } from "@/components/Dialog";
import { Checkbox, SelectField, TextArea } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { APPLY_MODES, type Forge, FORGES, type Repository } from "./repositories";

export function SettingsDialog({
  repository,
  onClose,
}: {
  repository: Repository;
  onClose(): void;
}): ReactNode {
  const api = useApi();
  const save = (values: FormValues) =>
    api.patch("/api/v1/repositories/{id}", {
      path: { id: repository.id },
      version: values.version,
      body: {
        forge: values.text<Forge>("forge"),
        // The field is missing until the credentials have loaded.
        api_credential_id:
          values.all("api_credential_id").length > 0
            ? (values.optional("api_credential_id") ?? null)
            : undefined,
        default_apply_mode: values.text<Schema<"ApplyMode"> | "">("default_apply_mode") || null,
        switch_workspaces: values.flag("switch_workspaces"),
        allow_forks: values.flag("allow_forks"),
        show_diffs: values.flag("show_diffs"),
        count_reviews: values.flag("count_reviews"),
        auto_merge: values.flag("auto_merge"),
        required_checks_only: values.flag("required_checks_only"),
        atlantis_commands: values.flag("atlantis_commands"),
        trusted_bots: values.lines("trusted_bots"),
        non_approving_bots: values.lines("non_approving_bots"),
      },
    });
  return (
    <FormDialog
      title={`Settings of ${repository.key}`}
      submit="Save"
      version={repository.version}
      onSubmit={save}
      onClose={onClose}
    >
      <SelectField
        name="forge"
        label="Git host"
        hint="Plain Git stops all use of the Git host’s API, including pull requests."
        options={Object.entries(FORGES)}
        defaultValue={repository.forge}
      />
      <CredentialField current={repository.api_credential_id} canClear />
      <SelectField
        name="default_apply_mode"
        label="Default apply mode"
        hint="New workspaces of the repository get this mode."
        options={[["", "No default"], ...Object.entries(APPLY_MODES)]}
        defaultValue={repository.default_apply_mode ?? ""}
      />
      <Checkbox
        name="switch_workspaces"
        label="Also switch existing workspaces to this mode"
        hint="Plan-only workspaces keep their mode."
      />
      <PullRequestFields repository={repository} />
    </FormDialog>
  );
}

function PullRequestFields({ repository }: { repository: Repository }): ReactNode {
  return (
    <>
      <Checkbox
        name="allow_forks"
        label="Allow plans of pull requests from forks"
        hint="An operator starts each one with a comment that names the commit. It gets the same credentials as any other plan."
        defaultChecked={repository.allow_forks}
      />
      <Checkbox
        name="show_diffs"
        label="Show attribute diffs in comments"
        hint="Everyone who can read the pull request sees them, with sensitive values hidden. Private repositories only."
        defaultChecked={repository.show_diffs}
      />
      <Checkbox
        name="count_reviews"
        label="Count reviews as approvals"
        hint="A linked user’s approving review approves the plans that the comment showed before it."
        defaultChecked={repository.count_reviews}
      />
      <Checkbox
        name="auto_merge"
        label="Merge once everything is applied"
        hint="For workspaces that apply before merging. The API credential must be allowed to merge."
        defaultChecked={repository.auto_merge}
      />
      <Checkbox
        name="required_checks_only"
        label="Wait for required checks only"
        hint="Only the checks that the branch requires block an apply before merging and an automatic merge. A branch without protection requires none."
        defaultChecked={repository.required_checks_only}
      />
      <Checkbox
        name="atlantis_commands"
        label="Accept Atlantis comments"
        hint="Commands can start with “atlantis” as well as “plumb”. An apply still needs the plan code. Turn this on only once Atlantis no longer serves the repository."
        defaultChecked={repository.atlantis_commands}
      />
      <TextArea
        name="trusted_bots"
        label="Trusted bots"
        mono
        hint="One login per line. Their pull requests are planned automatically."
        defaultValue={repository.trusted_bots.join("\n")}
      />
      <TextArea
        name="non_approving_bots"
        label="Non-approving bots"
        mono
        hint="One login per line. List only accounts that no approver controls: a rule that excludes the author needs no extra approver for their pull requests."
        defaultValue={repository.non_approving_bots.join("\n")}
      />
    </>
  );
}

/** Connecting can replace the API credential, but only an edit can clear it. */
export function CredentialField({
  current,
  canClear,
}: {
  current?: string | null;
  canClear: boolean;
}): ReactNode {
  return (
    <Await query={useAll("/api/v1/git-credentials", { query: { limit: 200 } })}>
      {(credentials) => (
        <SelectField
          name="api_credential_id"
          label="API credential"
          hint="A credential that you choose here is used for nothing else, so a private repository needs another for cloning."
          options={[
            ...(canClear || !current ? [["", "The credential that clones the repository"] as const] : []),
            ...credentials
              .filter(({ kind }) => kind !== "ssh_key")
              .map(({ id, name, host }) => [id, `${name} (${host})`] as const),
          ]}
          defaultValue={current ?? ""}
        />
      )}
    </Await>
  );
}
