import type { ReactNode } from "react";
import { useAll, useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { words } from "@/text/format";
import { acceptableNotices } from "./sentences";

/** For an admin, a button for each kind of warning of the run that can be accepted for its workspace. */
export function AcceptNotices({ run }: { run: Schema<"RunDetail"> }): ReactNode {
  const api = useApi();
  const enabled = useUnit().can("administer_gates") && run.caveat_codes.length > 0;
  const query = { workspace_id: run.workspace_id };
  const accepted = useAll("/api/v1/accepted-notices", { query }, { enabled }).data;
  if (!enabled || !accepted) return null;
  return acceptableNotices(run, accepted).map(({ code, summaries }) => (
    <DialogButton key={code} small label={`Accept “${words(code)}”`}>
      {(close) => (
        <FormDialog
          title="Accept for this workspace?"
          submit="Accept"
          onClose={close}
          onSubmit={() => api.post("/api/v1/accepted-notices", { body: { run_id: run.id, code } })}
        >
          <p>These warnings will no longer stop automatic approvals. This run still needs a user.</p>
          <ul>
            {summaries.map((summary) => (
              <li key={summary} className="prose">
                {summary}
              </li>
            ))}
          </ul>
        </FormDialog>
      )}
    </DialogButton>
  ));
}
