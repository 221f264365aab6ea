import { type ReactNode, useState } from "react";
import { useApi, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { useUnit } from "@/app/user";
import { LinkButton } from "@/components/Button";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { TextArea } from "@/components/Fields";
import { Message } from "@/components/Message";
import { Notice } from "@/components/Status";
import { Time } from "@/components/Time";
import { StatusAction } from "@/features/remedies/Remedy";
import { isBlocking } from "@/features/review/checks/gates";
import { type Run, useFindings } from "@/features/review/queries";
import { IncompleteBackend, isUnpinned } from "@/features/state/KeptBackend";
import { MissingVariables } from "@/features/variables/MissingVariables";
import { ConfirmEnvironmentButton } from "@/features/workspaces/ConfirmEnvironmentButton";
import { MissingAccounts } from "@/features/workspaces/MissingAccounts";
import { SelectorChanges } from "@/features/workspaces/SelectorChanges";
import { STATUSES } from "@/features/workspaces/statuses";
import { UnlockButton } from "@/features/workspaces/UnlockButton";
import { AcceptFindingsButton } from "./Baseline";

type Props = { workspace: Schema<"Workspace"> };

/** What the server's reason leaves out, by the kind of its action. */
const HINTS: Partial<Record<string, string>> = {
  unblock: "Plans still run. Applies and destroys wait until an admin unblocks the workspace.",
  adopt_state: "An admin can upload the existing state, keep the backend or start empty.",
  change_setting:
    "Nothing was destroyed. If the code moved, change the directory. Otherwise start a destroy run, which uses the commit that was applied last.",
};

/** The status, the conditions that rank below it, and the lock. */
export function Conditions({ workspace }: Props): ReactNode {
  const { status, locked } = workspace;
  return (
    <section className="stack tight" aria-label="Status">
      {[status, ...status.others].map((condition, index) => (
        <Condition key={`${condition.action?.kind} ${index}`} workspace={workspace} status={condition} />
      ))}
      {locked && <Locked workspace={workspace} locked={locked} />}
    </section>
  );
}

function Condition({ workspace, status }: Props & { status: Schema<"WorkspaceCondition"> }): ReactNode {
  const { path } = useUnit();
  const { code, reason, run_id, action } = status;
  const { label, ...look } = STATUSES[code];
  const hint = action && HINTS[action.kind];
  return (
    <Notice
      {...look}
      title={label}
      actions={
        <>
          {code === "blocked" && run_id && (
            <LinkButton small href={path(`runs/${run_id}`)}>
              {action?.kind === "unblock" ? "View recovery steps" : "Open the run"}
            </LinkButton>
          )}
          <StatusAction {...{ workspace, status }} />
          {code === "failed" && run_id && <FailedScan runId={run_id} />}
        </>
      }
    >
      <p className="prose">
        <Message text={reason} />
      </p>
      {hint && <p className="muted">{hint}</p>}
    </Notice>
  );
}

/** What the workspace's setup lacks, each with its remedy. */
export function Notices({ workspace }: Props): ReactNode {
  const [{ tab }] = useSearch();
  const isNew = workspace.kind === "terraform" && !workspace.last_run;
  return (
    <>
      {isUnpinned(workspace) && <IncompleteBackend workspace={workspace} />}
      {isNew && Boolean(workspace.resource_count) && (
        <Notice tone="good" title="The state is stored">
          Start a plan, and expect no changes. A change usually means a missing variable or the wrong state.
        </Notice>
      )}
      {isNew && workspace.repo_url && tab !== "variables" && <MissingVariables workspace={workspace} quiet />}
      {workspace.repo_url && (isNew || isUnpinned(workspace)) && <MissingAccounts workspace={workspace} />}
      <GuessedEnvironment key={workspace.id} workspace={workspace} />
    </>
  );
}

/** The next step, if the findings of a scan failed the run. */
function FailedScan({ runId }: { runId: string }): ReactNode {
  const run = useRead("/api/v1/runs/{id}", { path: { id: runId } }).data as Run | undefined;
  const scan = run?.gates.find(({ gate, verdict }) => gate === "scan" && verdict === "violated");
  if (!run || !scan || !isBlocking(scan, run)) return null;
  return <ScanRemedy run={run} />;
}

function ScanRemedy({ run }: { run: Run }): ReactNode {
  const { can } = useUnit();
  const { data, isLoading } = useFindings(run);
  if (data?.is_scan_accepted) {
    const isStillBlocked = run.gates.some((result) => result.gate !== "scan" && isBlocking(result, run));
    return <strong>{isStillBlocked ? "Accepted; another gate also failed" : "Resolved; plan again"}</strong>;
  }
  if (isLoading || !can("administer_gates")) return null;
  return <AcceptFindingsButton id={run.workspace_id} label="Accept as baseline" small />;
}

export function LockButton({ workspace: { id, name } }: Props): ReactNode {
  const api = useApi();
  return (
    <DialogButton label="Lock" icon="lock">
      {(close) => (
        <FormDialog
          title={`Lock ${name}`}
          submit="Lock workspace"
          onSubmit={(values) =>
            api.post("/api/v1/workspaces/{id}/lock", {
              path: { id },
              body: { reason: values.text("reason") },
            })
          }
          onClose={close}
        >
          <p>
            Applies and destroys wait until you or an admin unlock it. Plans and an apply that has started
            continue.
          </p>
          <TextArea name="reason" label="Reason" required autoFocus />
        </FormDialog>
      )}
    </DialogButton>
  );
}

function GuessedEnvironment({ workspace }: Props): ReactNode {
  // The confirmation removes the notice with its dialog, so its consequences take the notice's place.
  const [changes, setChanges] = useState<Schema<"SelectorChanges">>();
  if (!workspace.environment_guessed) return <SelectorChanges changes={changes} />;
  return (
    <Notice
      tone="warning"
      title={`The environment ${workspace.environment} is a guess`}
      actions={<ConfirmEnvironmentButton workspace={workspace} onConfirmed={setChanges} />}
    >
      Approval rules and policies depend on the environment. Approvers see a warning until an admin confirms
      or corrects it.
    </Notice>
  );
}

function Locked({ workspace, locked }: Props & { locked: Schema<"Locked"> }): ReactNode {
  return (
    <Notice
      tone="neutral"
      icon="lock"
      title={
        <>
          Locked by {locked.who}, <Time at={locked.at} />
        </>
      }
      actions={<UnlockButton workspace={workspace} />}
    >
      <p className="prose">{locked.reason}</p>
      <p className="muted">Applies and destroys wait until the holder or an admin unlocks the workspace.</p>
    </Notice>
  );
}
