import type { UseQueryResult } from "@tanstack/react-query";
import { type ReactNode, useState } from "react";
import { useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { type Unit, useUnit } from "@/app/user";
import { LinkButton } from "@/components/Button";
import { Message } from "@/components/Message";
import { Status } from "@/components/Status";
import { ResumeButton } from "@/features/drift/ResumeButton";
import { StartRunButton } from "@/features/runs/StartRunButton";
import { AdoptStateButton } from "@/features/state/AdoptStateButton";
import { AcceptBackendButton } from "@/features/state/KeptBackend";
import { ConfirmEnvironmentButton } from "@/features/workspaces/ConfirmEnvironmentButton";
import { SelectorChanges } from "@/features/workspaces/SelectorChanges";
import { UnblockButton } from "@/features/workspaces/UnblockDialog";
import { UnlockButton } from "@/features/workspaces/UnlockButton";
import { sentence } from "@/text/format";
import { type ButtonName, buttonOf, isAvailable, linkOf, type Problem, remedyText, startOf } from "./rules";

type Props = { workspace: Schema<"Workspace"> };
type Run = { id: string; workspace_id: string };
type Condition = Schema<"WorkspaceCondition">;

/** The action of a workspace's status, or of another of its conditions. */
export function StatusAction({
  workspace,
  status = workspace.status,
}: Props & { status?: Condition }): ReactNode {
  const { path } = useUnit();
  const start = startOf(status);
  if (start) return <StartRunButton small workspace={workspace} {...start} />;
  if (buttonOf(status) && !linkOf(workspace.id, status))
    return <RemedyButton problem={status} workspace={workspace} />;
  return <StatusLink id={workspace.id} {...{ status, path }} />;
}

/** Only an action that leads to a page, for lists that lack what a dialog needs. */
export function StatusLink({
  id,
  status,
  path,
}: {
  id: string;
  status: Condition;
  path: Unit["path"];
}): ReactNode {
  const link = linkOf(id, status);
  return (
    link && (
      <LinkButton small href={path(link.page, { tab: link.tab })}>
        {link.label}
      </LinkButton>
    )
  );
}

/** The button that resolves a workspace's problem, if the console has one and the user may use it. */
function RemedyButton({ problem, workspace }: Props & { problem: Problem }): ReactNode {
  const name = buttonOf(problem);
  const Button = name && BUTTONS[name];
  return Button && <Button workspace={workspace} />;
}

/** The same for a problem of a run. */
export function RunRemedyButton({ problem, run }: { problem: Problem; run: Run }): ReactNode {
  const action = buttonOf(problem);
  const workspace = useWorkspace(run, Boolean(action)).data;
  if (!workspace || (action === "accept_backend" && !isAvailable(action, workspace, run.id))) return null;
  if (
    action === "adopt_state" &&
    (workspace.state_mode === "external" || typeof workspace.resource_count === "number")
  ) {
    return <Status tone="good">Resolved since this run</Status>;
  }
  return <RemedyButton {...{ problem, workspace }} />;
}

/** The remedy of a run's problem, without the command that its button replaces. */
export function RemedyText({ problem, run }: { problem: Problem; run: Run }): ReactNode {
  const name = problem.advice ? buttonOf(problem) : undefined;
  const { data: workspace, isLoading } = useWorkspace(run, Boolean(name));
  if (name && isLoading) return null;
  const text = remedyText(problem, Boolean(name && workspace && isAvailable(name, workspace, run.id)));
  return text && <Message text={sentence(text)} />;
}

function useWorkspace(run: Run, enabled: boolean): UseQueryResult<Schema<"Workspace">> {
  return useRead("/api/v1/workspaces/{id}", { path: { id: run.workspace_id } }, { enabled });
}

const BUTTONS: Record<ButtonName, (props: Props) => ReactNode> = {
  accept_backend: AcceptBackendButton,
  adopt_state: AdoptStateButton,
  confirm_environment: Confirmation,
  open_drift: (props) => <OpenTab {...props} tab="drift" label="Open the drift report" />,
  open_policies: OpenPolicies,
  open_settings: OpenSettings,
  open_variables: (props) => <OpenTab {...props} tab="variables" label="Open variables" />,
  resume_repair: Resumption,
  unblock: UnblockButton,
  unlock: UnlockButton,
};

function OpenTab({ workspace, tab, label }: Props & { tab: string; label: string }): ReactNode {
  return (
    <LinkButton small href={useUnit().path(`workspaces/${workspace.id}`, { tab })}>
      {label}
    </LinkButton>
  );
}

function OpenSettings(props: Props): ReactNode {
  return (
    useUnit().can("administer_workspaces") && <OpenTab {...props} tab="settings" label="Open settings" />
  );
}

function OpenPolicies(): ReactNode {
  const { can, path } = useUnit();
  return (
    can("administer_gates") && (
      <LinkButton small href={path("rules", { tab: "policies" })}>
        Open policies
      </LinkButton>
    )
  );
}

function Confirmation({ workspace }: Props): ReactNode {
  // The confirmation removes the button with its dialog, so its consequences take the button's place.
  const [changes, setChanges] = useState<Schema<"SelectorChanges">>();
  if (!workspace.environment_confirmable) return <SelectorChanges changes={changes} />;
  return <ConfirmEnvironmentButton workspace={workspace} onConfirmed={setChanges} />;
}

function Resumption({ workspace }: Props): ReactNode {
  const enabled = useAccess(workspace).may("approve");
  const report = useRead("/api/v1/drift/{id}", { path: { id: workspace.id } }, { enabled }).data;
  return enabled && report?.repair.can_resume && <ResumeButton id={workspace.id} />;
}
