import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import { DialogButton, FormDialog } from "@/components/Dialog";

export function ResumeButton({ id }: { id: string }): ReactNode {
  const api = useApi();
  return (
    <DialogButton small label="Resume">
      {(close) => (
        <FormDialog
          title="Resume automatic repair?"
          submit="Resume repair"
          onClose={close}
          onSubmit={() => api.post("/api/v1/drift/{id}/resume", { path: { id } })}
        >
          <p>Drift that a rule allows is checked again now, and repaired without approval.</p>
        </FormDialog>
      )}
    </DialogButton>
  );
}
