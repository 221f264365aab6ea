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
import { RemedyButton } from "@/features/remedies/Remedy";
import { isBlocking } from "@/features/review/checks/gates";
import { type Run, useFindings } from "@/features/review/queries";
import { IncompleteBackend, isUnpinned, UnacceptedBackend } from "@/features/state/KeptBackend";
import { UnadoptedState } from "@/features/state/UnadoptedState";
import { MissingVariables } from "@/features/variables/MissingVariables";
import { ConfirmEnvironmentButton } from "@/features/workspaces/ConfirmEnvironmentButton";
import { lookOfReason } from "@/features/workspaces/HealthStatus";
import { MissingAccounts } from "@/features/workspaces/MissingAccounts";
import { SelectorChanges } from "@/features/workspaces/SelectorChanges";
import { UnblockButton } from "@/features/workspaces/UnblockDialog";
import { UnlockButton } from "@/features/workspaces/UnlockButton";
import { AcceptFindingsButton } from "./Baseline";

type Props = { workspace: Schema<"Workspace"> };

/** Health reasons that have a notice of their own, or a tab. */
const SHOWN_ELSEWHERE = ["blocked", "directory_missing", "drifted", "unaccepted_backend", "unadopted_state"];

/** Health reasons whose run may have failed a gate. */
const FAILURES = ["gate_failed", "run_failed"];

/** What is wrong with the workspace or keeps it from being changed, each with its remedy. */
export function Notices({ workspace }: Props): ReactNode {
  const { path } = useUnit();
  const { id, blocked, locked } = workspace;
  const [{ tab }] = useSearch();
  const isNew = workspace.kind === "terraform" && !workspace.last_run;
  return (
    <>
      {blocked && <Blocked workspace={workspace} blocked={blocked} />}
      {locked && <Locked workspace={workspace} locked={locked} />}
      <UnacceptedBackend workspace={workspace} />
      <UnadoptedState workspace={workspace} />
      {isUnpinned(workspace) && <IncompleteBackend workspace={workspace} />}
      {isNew && Boolean(workspace.resource_count) && (
        <Notice tone="good" title="The state is stored">
          Start a plan, and expect no changes. A change usually means a missing variable or the wrong state.
        </Notice>
      )}
      {isNew && workspace.repo_url && tab !== "variables" && <MissingVariables workspace={workspace} quiet />}
      {workspace.repo_url && (isNew || isUnpinned(workspace)) && <MissingAccounts workspace={workspace} />}
      <GuessedEnvironment key={id} workspace={workspace} />
      {workspace.health.reasons
        .filter(({ code }) => !SHOWN_ELSEWHERE.includes(code))
        .map((reason) => (
          <Notice
            key={reason.code}
            tone={lookOfReason(reason)[1]}
            actions={
              reason.run_id && (
                <>
                  <LinkButton small href={path(`runs/${reason.run_id}`)}>
                    Open the run
                  </LinkButton>
                  {FAILURES.includes(reason.code) && <FailedScan runId={reason.run_id} />}
                </>
              )
            }
          >
            <Message text={reason.summary} />
          </Notice>
        ))}
      {workspace.path_status === "orphaned" && (
        <Notice
          tone="warning"
          title="The working directory is missing"
          actions={
            <RemedyButton
              problem={workspace.health.reasons.find(({ code }) => code === "directory_missing") ?? {}}
              workspace={workspace}
            />
          }
        >
          <code>{workspace.tf_working_dir}</code> no longer exists on <code>{workspace.repo_ref}</code>.
          Nothing was destroyed. If the code moved, change the directory. Otherwise start a destroy run, which
          uses the commit that was applied last.
        </Notice>
      )}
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
      tone="warning"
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

function Blocked({ workspace, blocked }: Props & { blocked: Schema<"Blocked"> }): ReactNode {
  const { path } = useUnit();
  return (
    <Notice
      tone="danger"
      icon="blocked"
      title={
        <>
          Blocked <Time at={blocked.at} />
        </>
      }
      actions={
        <>
          {blocked.run_id && (
            <LinkButton small href={path(`runs/${blocked.run_id}`)}>
              View recovery steps
            </LinkButton>
          )}
          <UnblockButton workspace={workspace} />
        </>
      }
    >
      <p className="prose">{blocked.reason}</p>
      <p className="muted">
        Plans still run. Applies and destroys wait until an admin unblocks the workspace.
      </p>
    </Notice>
  );
}
