import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { useGoTo } from "@/app/location";
import { useUnit } from "@/app/user";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Notice } from "@/components/Status";
import { Time } from "@/components/Time";
import { StartRunDialog } from "@/features/runs/StartRunDialog";
import { revealHidden } from "@/text/diff";
import { sentence, shortSha } from "@/text/format";
import { describeRepair, isRepairing } from "./repairs";
import { ResumeButton } from "./ResumeButton";

interface Props {
  workspace: Schema<"Workspace">;
  report: Schema<"DriftReport">;
}

/** Starts a repair. Without applied code, or if nothing was changed outside Plumbline, it starts a normal apply. */
export function RepairButton({ workspace, report: { repair, counts } }: Props): ReactNode {
  const [api, unit, goTo] = [useApi(), useUnit(), useGoTo()];
  const code = counts.modified + counts.deleted > 0 && (repair.commit_sha ?? repair.upload_sha256);

  async function start(): Promise<void> {
    const run = await api.post("/api/v1/drift/{id}/repair", { path: { id: workspace.id } });
    goTo(unit.path(`runs/${run.id}`));
  }

  return (
    <DialogButton label="Repair">
      {(close) =>
        code ? (
          <FormDialog title="Repair drift" submit="Start repair" onSubmit={start} onClose={close}>
            <p>
              The run plans the last applied {repair.commit_sha ? "commit" : "upload of uncommitted code"},{" "}
              <code>{shortSha(code)}</code>, and then waits for approval. Newer commits are not applied.
            </p>
            {repair.warning && (
              <Notice tone="warning" title="The plan may change more than drift">
                {sentence(repair.warning)}
              </Notice>
            )}
            {repair.unavailable_reason && (
              <Notice tone="warning" title="A repair cannot start now">
                {sentence(repair.unavailable_reason)}
              </Notice>
            )}
          </FormDialog>
        ) : (
          <StartRunDialog workspace={workspace} command="apply" onClose={close} />
        )
      }
    </DialogButton>
  );
}

/** The latest repair, and why rules do not repair the drift. Empty without repairs and rules. */
export function RepairStatus({ workspace, report }: Props): ReactNode {
  const { repair } = report;
  const unit = useUnit();
  const { may } = useAccess(workspace);
  const { stopped, reasons, rules, last_run: run } = repair;
  // The reasons then describe the outdated report, which the running check replaces.
  const isConfirming = run?.status === "applied" && isRepairing(report);
  const resume = repair.can_resume && may("approve") && <ResumeButton id={workspace.id} />;
  return (
    <>
      {stopped && (
        <Notice tone="warning" title="Automatic repair has stopped" actions={resume}>
          Since <Time at={stopped.at} />: {revealHidden(stopped.reason)}. Someone may be handling an incident.
        </Notice>
      )}
      {!stopped && reasons.length > 0 && !isConfirming && (
        <Notice title="This drift is not repaired automatically" actions={resume}>
          <ul>
            {reasons.map((reason) => (
              <li key={reason}>{revealHidden(reason)}</li>
            ))}
          </ul>
        </Notice>
      )}
      {run && (
        <p className="muted">
          <Link href={unit.path(`runs/${run.id}`)}>{describeRepair(run)}</Link>{" "}
          <Time at={run.completed_at ?? run.created_at} />
        </p>
      )}
      {rules.length > 0 && (
        <p className="muted">
          Repair rules: <Link href={unit.path("rules", { tab: "repair" })}>{rules.join(", ")}</Link>
        </p>
      )}
    </>
  );
}
