import { type ReactNode, useState } from "react";
import { useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { LinkButton } from "@/components/Button";
import { Message } from "@/components/Message";
import { Status } from "@/components/Status";
import { AdoptStateButton } from "@/features/state/AdoptStateButton";
import { AcceptBackendButton } from "@/features/state/KeptBackend";
import { ConfirmEnvironmentButton } from "@/features/workspaces/ConfirmEnvironmentButton";
import { SelectorChanges } from "@/features/workspaces/SelectorChanges";
import { sentence } from "@/text/format";
import type { Run } from "./queries";

export const isAboutState = ({ code }: Schema<"Notice">): boolean => code === "unadopted_state";

const isAboutEnvironment = ({ code }: Schema<"Notice">): boolean => code === "guessed_environment";

const isAboutVariables = ({ code, address }: Schema<"Notice">): boolean =>
  code === "unused_variable" || Boolean(address?.startsWith("var."));

export const hasAction = (notice: Schema<"Notice">): boolean =>
  isAboutState(notice) || isAboutEnvironment(notice) || isAboutVariables(notice);

/** The way to resolve a notice about the state, the environment or the variables in the console. */
export function NoticeAction({ notice, id }: { notice: Schema<"Notice">; id: string }): ReactNode {
  const { path } = useUnit();
  if (isAboutState(notice)) return <Adoption id={id} />;
  if (isAboutEnvironment(notice)) return <Confirmation id={id} />;
  return (
    <LinkButton small href={path(`workspaces/${id}`, { tab: "variables" })}>
      Open variables
    </LinkButton>
  );
}

/** A notice's remedy, with a button in place of the command if this run's backend is the one to accept. */
export function Remedy({ notice: { code, remedy }, run }: { notice: Schema<"Notice">; run: Run }): ReactNode {
  const enabled = code === "unaccepted_backend";
  const { data: workspace, isLoading } = useRead(
    "/api/v1/workspaces/{id}",
    { path: { id: run.workspace_id } },
    { enabled },
  );
  if (!remedy || (enabled && isLoading)) return null;
  if (!enabled || workspace?.external_state?.unaccepted?.run_id !== run.id) {
    return (
      <p>
        <Message text={sentence(remedy)} />
      </p>
    );
  }
  return (
    <div className="row">
      <p>
        If this is intended, an admin can accept it. Otherwise, correct the backend configuration or move the
        state.
      </p>
      <AcceptBackendButton workspace={workspace} />
    </div>
  );
}

function Confirmation({ id }: { id: string }): ReactNode {
  const workspace = useRead("/api/v1/workspaces/{id}", { path: { id } }).data;
  const [changes, setChanges] = useState<Schema<"SelectorChanges">>();
  if (!workspace?.environment_confirmable) return <SelectorChanges changes={changes} />;
  return <ConfirmEnvironmentButton workspace={workspace} onConfirmed={setChanges} />;
}

function Adoption({ id }: { id: string }): ReactNode {
  const { can } = useUnit();
  const workspace = useRead("/api/v1/workspaces/{id}", { path: { id } }).data;
  if (!workspace) return null;
  if (workspace.state_mode === "external" || typeof workspace.resource_count === "number") {
    return <Status tone="good">Resolved since this run</Status>;
  }
  if (!can("administer_state")) return <span className="muted">An admin can adopt it.</span>;
  return <AdoptStateButton workspace={workspace} variant="primary" />;
}
