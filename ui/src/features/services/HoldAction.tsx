import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { ActionButton, DialogButton, FormDialog } from "@/components/Dialog";
import { TextField } from "@/components/Fields";

const ROUTE = "/api/v1/instances/{id}/hold";

export function HoldAction({ instance }: { instance: Schema<"Instance"> }): ReactNode {
  const api = useApi();
  const { id, name, actions } = instance;
  const path = { id };
  if (actions.includes("remove_hold"))
    return <ActionButton label="Remove hold" onAction={() => api.delete(ROUTE, { path })} />;
  if (!actions.includes("hold")) return null;
  return (
    <DialogButton label="Hold">
      {(close) => (
        <FormDialog
          title={`Hold ${name}`}
          submit="Hold instance"
          onSubmit={(values) => api.post(ROUTE, { path, body: { reason: values.text("reason") } })}
          onClose={close}
        >
          <p>The instance keeps its version while the others are upgraded.</p>
          <TextField
            name="reason"
            label="Reason"
            required
            maxLength={500}
            hint="Its business unit can read this."
          />
        </FormDialog>
      )}
    </DialogButton>
  );
}
