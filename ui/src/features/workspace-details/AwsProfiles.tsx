import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { TextArea } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Facts, Setting } from "@/components/Page";

export function AwsProfiles({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const api = useApi();
  const isAdmin = useUnit().can("administer_workspaces");
  const linked = Object.entries(workspace.aws_profiles ?? {});
  if (linked.length === 0 && !isAdmin) return null;
  function save(values: FormValues): Promise<unknown> {
    const removed = Object.fromEntries(linked.map(([name]) => [name, null]));
    return api.put("/api/v1/workspaces/{id}/aws-profiles", {
      path: { id: workspace.id },
      body: { aws_profiles: { ...removed, ...values.pairs("aws_profiles") } },
    });
  }
  return (
    <Setting
      title="AWS profiles"
      description="Further AWS accounts, which providers and backends select by profile name."
      actions={
        isAdmin && (
          <DialogButton label="Edit AWS profiles">
            {(close) => (
              <FormDialog title="Edit AWS profiles" submit="Save profiles" onSubmit={save} onClose={close}>
                <TextArea
                  name="aws_profiles"
                  label="Profiles"
                  mono
                  defaultValue={linked.map((pair) => pair.join("=")).join("\n")}
                  hint="One name and registered account ID per line, such as dns=222222222222."
                />
              </FormDialog>
            )}
          </DialogButton>
        )
      }
    >
      {linked.length > 0 ? <Facts items={linked} /> : <p className="muted">None</p>}
    </Setting>
  );
}
