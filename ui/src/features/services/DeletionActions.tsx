import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { ActionButton, DialogButton, FormDialog } from "@/components/Dialog";

const DELETIONS = [
  ["delete", "Delete", "This deletes the instance."],
  ["skip_hooks", "Delete without hooks", "This uninstalls the release without running the chart's hooks."],
  [
    "current_version",
    "Delete with current version",
    "This destroys the instance with the catalog's current module version.",
  ],
  [
    "forget",
    "Forget",
    "This marks the instance deleted. Its resources stay in place and are no longer managed.",
  ],
] as const;

export function DeletionActions({ instance }: { instance: Schema<"Instance"> }): ReactNode {
  const api = useApi();
  const { id, name, actions } = instance;
  const path = { id };
  return (
    <>
      {actions.includes("cancel_deletion") && (
        <ActionButton
          label="Cancel deletion"
          onAction={() => api.post("/api/v1/instances/{id}/cancel-deletion", { path })}
        />
      )}
      {DELETIONS.filter(([mode]) => actions.includes(mode)).map(([mode, label, effect]) => (
        <DialogButton key={mode} label={label} variant="danger">
          {(close) => (
            <FormDialog
              danger
              title={`Delete ${name}`}
              submit="Delete instance"
              confirmText={name}
              onClose={close}
              onSubmit={() =>
                mode === "delete"
                  ? api.delete("/api/v1/instances/{id}", { path })
                  : api.post("/api/v1/instances/{id}/force-delete", { path, body: { mode } })
              }
            >
              <p>{effect} It cannot be undone.</p>
              {mode !== "forget" && <p>{dataOnDeletion(instance)}</p>}
            </FormDialog>
          )}
        </DialogButton>
      ))}
    </>
  );
}

export function dataOnDeletion({ volumes }: Schema<"Instance">): string {
  if (!volumes) return "All of its data is deleted.";
  return volumes === "delete"
    ? "Its volumes and all data on them are deleted."
    : "Its volumes are retained in the cluster, and listed on this page until you delete them with kubectl. Their password is not retained: save the outputs first.";
}
