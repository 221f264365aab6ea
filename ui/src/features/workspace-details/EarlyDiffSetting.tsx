import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { ActionButton } from "@/components/Dialog";
import { Setting } from "@/components/Page";

export function EarlyDiffSetting({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const api = useApi();
  const isAdmin = useUnit().can("administer_workspaces");
  const { id, version, early_diff: isOn } = workspace;
  const toggle = () =>
    api.put("/api/v1/workspaces/{id}", { path: { id }, body: { early_diff: !isOn }, version });
  return (
    <Setting
      title="Early diff"
      description="Runs first plan without a refresh, and show those changes until the full plan is ready."
      actions={
        isAdmin && (
          <ActionButton label={isOn ? "Turn off early diff" : "Turn on early diff"} onAction={toggle} />
        )
      }
    >
      {isOn ? "On" : "Off"}
    </Setting>
  );
}
