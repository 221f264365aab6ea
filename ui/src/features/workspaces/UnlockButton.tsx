import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { useUnit, useUser } from "@/app/user";
import { DialogButton, FormDialog } from "@/components/Dialog";

/** Shown only for a locked workspace, to the lock's holder and to admins. */
export function UnlockButton({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const api = useApi();
  const { can } = useUnit();
  const { may } = useAccess(workspace);
  const { locked } = workspace;
  const isOwn = useUser().me.id === locked?.by;
  if (!locked || !(isOwn ? may("apply") : can("administer_state"))) return null;
  return (
    <DialogButton label="Unlock" small>
      {(close) => (
        <FormDialog
          title="Unlock the workspace?"
          submit="Unlock workspace"
          danger={!isOwn}
          onSubmit={() => api.post("/api/v1/workspaces/{id}/unlock", { path: { id: workspace.id } })}
          onClose={close}
        >
          <p>
            The oldest waiting run starts.
            {!isOwn && ` This lock belongs to ${locked.who}, so it is audited as a forced unlock.`}
          </p>
        </FormDialog>
      )}
    </DialogButton>
  );
}
