import { type ReactNode, useState } from "react";
import { useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Checkbox, SelectField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { Message } from "@/components/Message";
import { Facts, Section, Setting } from "@/components/Page";
import { Notice } from "@/components/Status";
import { Time } from "@/components/Time";
import { loadedCode, useDeclarations } from "@/features/variables/useDeclarations";
import { sentence } from "@/text/format";
import { BackendConfigField, checkBackendConfig } from "./BackendConfigField";
import { missingSettings } from "./backendNeeds";

type Props = { workspace: Schema<"Workspace"> };

const MODES: Record<Schema<"StateMode">, string> = {
  managed: "Plumbline",
  external: "The configuration's own backend",
};

const code = (text?: string | null) => text && <code className="prose">{text}</code>;

/** Who stores the state, and what prepares the directory. */
export function BackendSettings({ workspace }: Props): ReactNode {
  const { state_mode, backend_config, wrapper } = workspace;
  return (
    <Setting title="Backend" actions={<ChangeBackendButton workspace={workspace} label="Change backend" />}>
      <Facts
        items={[
          ["State stored by", MODES[state_mode]],
          ["Backend configuration", code(backend_config.join("\n"))],
          ["Prepared with", wrapper && "Terragrunt"],
        ]}
      />
    </Setting>
  );
}

function ChangeBackendButton({
  workspace,
  ...button
}: Props & { label: string; small?: boolean }): ReactNode {
  return (
    useUnit().can("administer_state") && (
      <DialogButton {...button}>
        {(close) => <BackendDialog workspace={workspace} onClose={close} />}
      </DialogButton>
    )
  );
}

function BackendDialog({ workspace, onClose }: Props & { onClose(): void }): ReactNode {
  const api = useApi();
  const { id, backend_config } = workspace;
  const [mode, setMode] = useState(workspace.state_mode);
  const [isWrapped, setWrapped] = useState(Boolean(workspace.wrapper));
  const declarations = useDeclarations(id);
  const usesBlock = mode === "external" && !isWrapped;
  async function save(values: FormValues): Promise<unknown> {
    if (usesBlock) checkBackendConfig(await loadedCode(declarations), values);
    return api.put("/api/v1/workspaces/{id}/backend", {
      path: { id },
      body: {
        state_mode: mode,
        backend_config: values.lines("backend_config"),
        wrapper: isWrapped ? "terragrunt" : null,
      },
    });
  }
  return (
    <FormDialog title="Change backend" submit="Save backend" onSubmit={save} onClose={onClose}>
      <SelectField
        name="state_mode"
        label="State stored by"
        options={Object.entries(MODES)}
        value={mode}
        onChange={({ target }) => setMode(target.value as typeof mode)}
        hint="Once there is a state, only plumb workspace adopt can move it."
      />
      <BackendConfigField
        code={usesBlock ? declarations.data : undefined}
        initial={backend_config.join("\n")}
      />
      <Checkbox
        name="wrapper"
        label="Prepare with Terragrunt"
        checked={isWrapped}
        onChange={({ target }) => setWrapped(target.checked)}
      />
    </FormDialog>
  );
}

/** Whether the workspace keeps a backend that no run has pinned yet. */
export const isUnpinned = ({ state_mode, external_state }: Schema<"Workspace">): boolean =>
  state_mode === "external" && !external_state?.location;

/** Names the required settings that a kept backend lacks. */
export function IncompleteBackend({ workspace }: Props): ReactNode {
  const missing = missingSettings(useDeclarations(workspace.id).data, workspace.backend_config);
  if (missing.length === 0) return null;
  return (
    <Notice
      tone="warning"
      title={`The backend has no ${missing.join(", ")}`}
      actions={<ChangeBackendButton workspace={workspace} label="Complete the backend" small />}
    >
      Unless the code computes these settings, runs fail until an admin adds them to the backend
      configuration.
    </Notice>
  );
}

/** The pinned backend of an external state, and how current Plumbline's copy is. */
export function KeptBackend({ state }: { state: Schema<"ExternalStateView"> }): ReactNode {
  return (
    <Section
      title="Kept backend"
      description="The state and its lock are in the configuration's own backend. These versions are read-only copies."
    >
      <Facts
        items={[
          ["Backend", code(state.location) || "The first run of the tracked branch pins it."],
          ["Lineage", code(state.lineage)],
          [
            "Copy confirmed",
            state.copy_confirmed_at ? (
              <Time at={state.copy_confirmed_at} />
            ) : (
              state.lineage && "It may be outdated. A plan refreshes it."
            ),
          ],
        ]}
      />
    </Section>
  );
}

export function AcceptBackendButton({ workspace: { id, name, external_state } }: Props): ReactNode {
  const api = useApi();
  const { can } = useUnit();
  const found = external_state?.unaccepted;
  if (!found || !can("administer_state")) return null;
  return (
    <DialogButton label="Accept backend" aria-label={`Accept backend of ${name}`} small>
      {(close) => (
        <FormDialog
          title={found.is_empty ? "Start from an empty state?" : "Accept this state?"}
          submit="Accept backend"
          danger
          onSubmit={() =>
            api.post("/api/v1/workspaces/{id}/backend/accept", {
              path: { id },
              body: { run_id: found.run_id },
            })
          }
          onClose={close}
        >
          <Facts
            items={[
              ["Workspace", name],
              ["Pinned", code(external_state.location)],
              ["Found", code(found.location)],
            ]}
          />
          <Objection runId={found.run_id} />
          <p>
            {found.is_empty
              ? "The next apply creates every resource. Accept this only for a new stack."
              : "Runs will plan and apply against this state."}
          </p>
        </FormDialog>
      )}
    </DialogButton>
  );
}

/** Why the run did not accept the backend. Only its notice says that another workspace has the same state. */
function Objection({ runId }: { runId: string }): ReactNode {
  const query = useRead("/api/v1/runs/{id}", { path: { id: runId } });
  return (
    <Await query={query}>
      {({ notices = [] }) =>
        notices
          .filter(({ code }) => code === "unaccepted_backend")
          .map(({ summary }) => (
            <Notice key={summary} tone="warning">
              <Message text={sentence(summary)} />
            </Notice>
          ))
      }
    </Await>
  );
}
