import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { DialogButton, FormDialog } from "@/components/Dialog";
import type { FormValues } from "@/components/formValues";
import { showingChanges, useAccessConfirmation } from "./SelectorChanges";
import { EnvironmentField } from "./WorkspaceFields";

type Props = { workspace: Schema<"Workspace">; onConfirmed?(changes?: Schema<"SelectorChanges">): void };

/** Shown only to users who can confirm a guessed environment. */
export function ConfirmEnvironmentButton(props: Props): ReactNode {
  if (!useUnit().can("administer_workspaces")) return null;
  return (
    <DialogButton label="Confirm or correct" small>
      {(close) => <ConfirmDialog {...props} onClose={close} />}
    </DialogButton>
  );
}

function ConfirmDialog({ workspace, onConfirmed, onClose }: Props & { onClose(): void }): ReactNode {
  const [api, access] = [useApi(), useAccessConfirmation()];
  const { id, name, environment, version } = workspace;
  async function confirm(values: FormValues): Promise<Schema<"Workspace">> {
    const confirmed = await access.send(values, (confirmation) =>
      api.put("/api/v1/workspaces/{id}", {
        path: { id },
        body: { environment: values.text("environment"), ...confirmation },
        version: values.version,
      }),
    );
    onConfirmed?.(confirmed.selectors);
    return confirmed;
  }
  return (
    <FormDialog
      title={`Confirm the guess for ${name}`}
      submit="Confirm environment"
      version={version}
      onSubmit={confirm}
      {...showingChanges}
      onClose={onClose}
    >
      <EnvironmentField defaultValue={environment} required />
      {access.field}
    </FormDialog>
  );
}
