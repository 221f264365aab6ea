import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { SelectField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Setting } from "@/components/Page";
import { Notice } from "@/components/Status";
import { UNCOMMITTED } from "@/features/runs/labels";
import { sentence } from "@/text/format";
import { commandName } from "./commandName";

const MODES: Record<Schema<"UploadMode">, string> = {
  off: "Refused",
  plan: "Can be planned",
  apply: "Can be planned, and applied after approval",
};

export function Uploads({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const api = useApi();
  const isAdmin = useUnit().can("administer_workspaces");
  const [warnings, setWarnings] = useState<string[]>([]);
  const { id, uploads } = workspace;
  async function save(values: FormValues): Promise<void> {
    const body = { uploads: values.text<Schema<"UploadMode">>("uploads") };
    setWarnings((await api.put("/api/v1/workspaces/{id}/upload-mode", { path: { id }, body })).warnings);
  }
  return (
    <Setting
      title={UNCOMMITTED}
      description="Code that a user uploads from their machine with plumb or Terraform."
      actions={
        isAdmin && (
          <DialogButton label="Change uploads">
            {(close) => (
              <FormDialog title="Change uploads" submit="Save setting" onSubmit={save} onClose={close}>
                <SelectField
                  name="uploads"
                  label="Uploads"
                  options={Object.entries(MODES)}
                  defaultValue={uploads}
                  hint="Even a plan can read the workspace's secrets, state and plan credentials, and leaves no commit."
                />
              </FormDialog>
            )}
          </DialogButton>
        )
      }
    >
      {warnings.map((warning) => (
        <Notice key={warning} role="status" tone="warning">
          {sentence(warning)}
        </Notice>
      ))}
      <p>{MODES[uploads]}</p>
      {uploads !== "off" && (
        <code className="prose">{`plumb run plan ${commandName(workspace)} --local-dir .`}</code>
      )}
    </Setting>
  );
}
