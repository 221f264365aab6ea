import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { DialogButton, FormDialog, showingWarnings } from "@/components/Dialog";
import { Checkbox, TextArea } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Facts, Setting } from "@/components/Page";

export function Programs({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const api = useApi();
  const isAdmin = useUnit().can("administer_workspaces");
  const programs = Object.entries(workspace.programs ?? {});
  const save = (values: FormValues) =>
    api.put("/api/v1/workspaces/{id}", {
      path: { id: workspace.id },
      body: { programs: values.pairs("programs"), build_credentials: values.flag("build_credentials") },
      version: values.version,
    });
  return (
    <Setting
      title="Programs"
      description="Runs download these programs, in addition to those of the executor image."
      actions={
        isAdmin && (
          <DialogButton label="Edit programs">
            {(close) => (
              <FormDialog
                title="Edit programs"
                submit="Save programs"
                version={workspace.version}
                onSubmit={save}
                onClose={close}
                {...showingWarnings}
              >
                <TextArea
                  name="programs"
                  label="Programs"
                  mono
                  defaultValue={programs.map((pair) => pair.join("=")).join("\n")}
                  hint="One name and exact version per line, such as tflint=0.62.1."
                />
                {workspace.build_command && (
                  <Checkbox
                    name="build_credentials"
                    label="Give the build command the plan’s cloud credentials"
                    hint="It runs before the scan, also in pull requests."
                    defaultChecked={workspace.build_credentials}
                  />
                )}
              </FormDialog>
            )}
          </DialogButton>
        )
      }
    >
      {programs.length > 0 ? <Facts items={programs} /> : <p className="muted">None</p>}
      {workspace.build_credentials && <p>The build command gets the plan’s cloud credentials.</p>}
    </Setting>
  );
}
