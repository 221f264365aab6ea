import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Command } from "@/components/Code";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Section } from "@/components/Page";
import { commandName } from "@/features/workspace-details/commandName";
import { isUnadopted } from "@/features/workspaces/statuses";
import { AdoptStateButton } from "./AdoptStateButton";

export function stateAddress(id: string): string {
  return `${location.origin}/api/v1/state/${id}`;
}

export function Backend({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const api = useApi();
  const { can, slug } = useUnit();
  const address = stateAddress(workspace.id);
  const isRunsOnly = workspace.state_writes === "runs_only";
  const block = `terraform {
  backend "http" {
    address        = "${address}"
    update_method  = "PUT"
    lock_address   = "${address}/lock"
    lock_method    = "POST"
    unlock_address = "${address}/unlock"
    unlock_method  = "POST"
    username       = "unit/${slug}"
    retry_max      = "5"
  }
}`;
  return (
    <Section
      title="Use as a backend"
      description={
        isRunsOnly
          ? "Only runs can write this state. Users who can read it can plan on their own machine."
          : "Operators can plan and apply on their own machine, without an approval."
      }
    >
      <Command
        text={["init", isRunsOnly ? "plan -lock=false" : "plan"]
          .map((command) => `plumb tf ${commandName(workspace)} -- ${command}`)
          .join("\n")}
      />
      <details>
        <summary>Configure the HTTP backend without plumb</summary>
        <div className="stack tight">
          <p className="muted">
            Set <code>TF_HTTP_PASSWORD</code> to an API key with the apply capability. States over 5 MiB need{" "}
            <code>plumb tf</code>.
          </p>
          <Command text={block} label="Copy backend block" />
        </div>
      </details>
      {can("administer_state") && (
        <div className="row">
          {!isUnadopted(workspace) && <AdoptStateButton workspace={workspace} replaces />}
          <DialogButton label="Allow a different state to replace this one" small>
            {(close) => (
              <FormDialog
                title="Allow a different state to replace this one?"
                submit="Allow replacement"
                danger
                onSubmit={() =>
                  api.post("/api/v1/workspaces/{id}/accept-next-lineage", { path: { id: workspace.id } })
                }
                result={() => <p role="status">The next write may replace this state.</p>}
                onClose={close}
              >
                <p>
                  The next write may replace the current state with an unrelated one, such as a state from
                  another backend. This applies to one write and cannot be withdrawn. The history is kept. To
                  upload a file here instead, cancel and choose Replace with a state file.
                </p>
              </FormDialog>
            )}
          </DialogButton>
        </div>
      )}
    </Section>
  );
}
