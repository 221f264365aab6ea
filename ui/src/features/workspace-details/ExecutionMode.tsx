import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { SelectField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Setting } from "@/components/Page";

const MODES: Record<Schema<"ExecutionMode">, string> = {
  remote: "Remote: in a run, with gates and approvals",
  local: "Local: on the user's machine, without gates or approvals",
};

export function ExecutionMode({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const api = useApi();
  const isAdmin = useUnit().can("administer_workspaces");
  function save(values: FormValues): Promise<unknown> {
    return api.put("/api/v1/workspaces/{id}/execution-mode", {
      path: { id: workspace.id },
      body: { execution_mode: values.text<Schema<"ExecutionMode">>("execution_mode") },
    });
  }
  return (
    <Setting
      title="Execution mode"
      description="Where terraform plan and terraform apply run for a configuration with a cloud block."
      actions={
        isAdmin && (
          <DialogButton label="Change mode">
            {(close) => (
              <FormDialog title="Change execution mode" submit="Save mode" onSubmit={save} onClose={close}>
                <SelectField
                  name="execution_mode"
                  label="Mode"
                  options={Object.entries(MODES)}
                  defaultValue={workspace.execution_mode}
                  hint="Local execution requires that users can write the workspace's state."
                />
              </FormDialog>
            )}
          </DialogButton>
        )
      }
    >
      {MODES[workspace.execution_mode]}
    </Setting>
  );
}
