import { Fragment, type ReactNode, useId, useState } from "react";
import { taskResult } from "@/api/actions";
import { useApi, useLoad, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { useGoTo } from "@/app/location";
import { operationOf } from "@/app/operations";
import { useUnit } from "@/app/user";
import { FormDialog } from "@/components/Dialog";
import { TextField } from "@/components/Fields";
import formStyles from "@/components/Form.module.css";
import type { FormValues } from "@/components/formValues";
import { Notice } from "@/components/Status";
import { AccessLink } from "@/features/access/AccessLink";
import { IncompleteBackend, isUnpinned } from "@/features/state/KeptBackend";
import { UnadoptedState } from "@/features/state/UnadoptedState";
import { MissingVariables } from "@/features/variables/MissingVariables";
import { runCommand } from "@/features/workspace-details/commandName";
import { MissingAccounts } from "@/features/workspaces/MissingAccounts";
import { isUnadopted } from "@/features/workspaces/statuses";
import { SuggestingField } from "@/features/workspaces/WorkspaceFields";
import { WorkspacePicker } from "@/features/workspaces/WorkspacePicker";
import { COMMANDS } from "./labels";
import { RunOptions, runOptions } from "./RunOptions";
import styles from "./Runs.module.css";
import { RunVariables, runVariables } from "./RunVariables";

type Command = Schema<"RunCommand">;
type Workspace = Schema<"Workspace">;

const EFFECTS: [Command, string][] = [
  ["plan", "Shows the changes. It is never applied."],
  ["apply", "Plans, then applies after approval."],
  ["drift", "Looks for changes made outside Plumbline."],
  ["destroy", "Plans to delete everything, then waits for approval."],
];

interface Props {
  /** Without it, the dialog asks for a workspace. */
  workspace?: Workspace;
  /** The command that is selected at first. */
  command?: Command;
  /** The address of a resource to replace. */
  replace?: string;
  onClose(): void;
}

/** Starts a run and goes to its page. */
export function StartRunDialog({
  workspace: given,
  command: initial = "plan",
  replace,
  onClose,
}: Props): ReactNode {
  const [api, unit, goTo] = [useApi(), useUnit(), useGoTo()];
  const [chosen, setCommand] = useState(initial);
  const [pickedId, setPickedId] = useState("");
  const picked = useRead("/api/v1/workspaces/{id}", { path: { id: pickedId } }, { enabled: pickedId !== "" });
  const workspace = given ?? picked.data;
  const access = useAccess(workspace);
  const mayApply = access.may("apply");
  const hasRepository = workspace?.repo_url !== "";
  const effects = EFFECTS.filter(
    ([value]) =>
      (mayApply || !changesResources(value)) && (hasRepository || value === "drift" || value === "destroy"),
  );
  const command = effects.some(([value]) => value === chosen) ? chosen : hasRepository ? "plan" : "drift";
  const isTerraform = workspace?.kind !== "helm";

  async function start(values: FormValues): Promise<void> {
    const branch = values.optional("branch");
    // Another branch may have no backend block.
    const isTracked = !branch || branch === workspace?.repo_ref;
    if (workspace && isUnadopted(workspace) && command !== "plan" && isTracked) {
      throw new Error(
        "This run would fail, because the state is not adopted. Until then, only a plan can run.",
      );
    }
    const run = await api.post("/api/v1/runs", {
      body: {
        ...runOptions(values),
        workspace_id: given?.id ?? pickedId,
        command,
        branch,
        message: values.optional("message"),
        variables: await runVariables(api, values),
      },
    });
    goTo(unit.path(`runs/${run.id}`));
  }

  return (
    <FormDialog
      title={given ? `Start a run in ${given.name}` : "Start a run"}
      submit={`Start ${COMMANDS[command].toLowerCase()}`}
      danger={command === "destroy"}
      onSubmit={start}
      onClose={onClose}
    >
      {!given && (
        <WorkspacePicker name="workspace_id" label="Workspace" needs="plan" required onChange={setPickedId} />
      )}
      {workspace && !hasRepository && (
        <Notice title="This workspace has no repository">
          A drift check or a destroy uses the last applied upload. Plan and apply from your machine, with
          Terraform’s cloud block or <code className="prose">{runCommand("plan", workspace)}</code>
        </Notice>
      )}
      <CommandField {...{ command, effects }} onChange={setCommand} />
      {workspace && !mayApply && (
        <p className="muted small">
          You cannot start an apply or a destroy in this workspace. <AccessLink workspaceId={workspace.id} />
        </p>
      )}
      {workspace && changesResources(command) && <Obstacle workspace={workspace} />}
      {workspace && isTerraform && hasRepository && (
        <>
          <UnadoptedState workspace={workspace} />
          {isUnpinned(workspace) && <IncompleteBackend workspace={workspace} />}
          <MissingAccounts workspace={workspace} />
          <MissingVariables workspace={workspace} />
        </>
      )}
      <TextField
        name="message"
        label="Message"
        maxLength={1000}
        placeholder="Why you are starting this run"
      />
      {hasRepository && <BranchField workspace={workspace} />}
      <RunVariables isTerraform={isTerraform} />
      <RunOptions
        replace={replace}
        command={command}
        isTerraform={isTerraform}
        mayApprove={access.may("approve")}
      />
    </FormDialog>
  );
}

function changesResources(command: Command): boolean {
  return operationOf(command) === "apply";
}

interface CommandProps {
  command: Command;
  effects: typeof EFFECTS;
  onChange(to: Command): void;
}

function CommandField({ command, effects, onChange }: CommandProps): ReactNode {
  const id = useId();
  return (
    <fieldset className={`${formStyles.field} ${styles.group}`}>
      <legend>Command</legend>
      <div className={styles.commands}>
        {effects.map(([value, effect]) => (
          <Fragment key={value}>
            <input
              type="radio"
              name="command"
              id={id + value}
              aria-describedby={`${id}${value}-effect`}
              checked={value === command}
              onChange={() => onChange(value)}
            />
            <label htmlFor={id + value}>{COMMANDS[value]}</label>
            <span id={`${id}${value}-effect`} className="muted">
              {effect}
            </span>
          </Fragment>
        ))}
      </div>
    </fieldset>
  );
}

function Obstacle({ workspace: { blocked, locked, active_run_id } }: { workspace: Workspace }): ReactNode {
  if (blocked) {
    return (
      <Notice tone="danger" icon="blocked" title="The workspace is blocked">
        {blocked.reason}
      </Notice>
    );
  }
  if (locked) {
    return (
      <Notice tone="warning" icon="lock" title={`Locked by ${locked.who}`}>
        {locked.reason}
      </Notice>
    );
  }
  return active_run_id && <Notice>Another run holds this workspace. This one will wait for it.</Notice>;
}

function BranchField({ workspace }: { workspace?: Workspace }): ReactNode {
  // Listing branches contacts the Git server, and most runs use the default.
  const [isWanted, setWanted] = useState(false);
  const id = workspace?.id ?? "";
  const { data } = useLoad(
    ["branches", id],
    async (api) =>
      taskResult<{ branches: string[] }>(
        api,
        await api.post("/api/v1/workspaces/{id}/branches", { path: { id } }),
      ),
    { enabled: isWanted && id !== "", immutable: true },
  );
  return (
    <SuggestingField
      name="branch"
      label="Branch"
      hint="A branch, a tag as refs/tags/NAME, or a full commit ID."
      placeholder={workspace?.repo_ref}
      suggestions={data?.branches ?? []}
      onFocus={() => setWanted(true)}
      mono
    />
  );
}
