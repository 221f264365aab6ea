import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { SelectField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Setting } from "@/components/Page";

const STARTS: Record<Schema<"PlanStart">, string> = {
  automatic: "For every commit",
  after_review: "After an approving review",
  on_request: "On request",
};

export function PlanStart({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const api = useApi();
  const isAdmin = useUnit().can("administer_workspaces");
  const save = (values: FormValues) =>
    api.put("/api/v1/workspaces/{id}", {
      path: { id: workspace.id },
      body: { pull_request_plans: values.text<Schema<"PlanStart">>("pull_request_plans") },
      version: values.version,
    });
  return (
    <Setting
      title="Pull request plans"
      description="A plan runs the pull request’s code with this workspace’s credentials."
      actions={
        isAdmin && (
          <DialogButton label="Change start">
            {(close) => (
              <FormDialog
                title="Change when plans start"
                submit="Save setting"
                version={workspace.version}
                onSubmit={save}
                onClose={close}
              >
                <SelectField
                  name="pull_request_plans"
                  label="Start"
                  options={Object.entries(STARTS)}
                  defaultValue={workspace.pull_request_plans}
                  hint="A comment by a user who may plan always starts the plan."
                />
              </FormDialog>
            )}
          </DialogButton>
        )
      }
    >
      {STARTS[workspace.pull_request_plans]}
    </Setting>
  );
}
