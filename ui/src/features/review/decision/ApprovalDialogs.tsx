import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Button } from "@/components/Button";
import { FormDialog } from "@/components/Dialog";
import { TextArea } from "@/components/Fields";
import { Notice } from "@/components/Status";
import { costText } from "@/features/runs/labels";
import { revealHidden } from "@/text/diff";
import { count } from "@/text/format";
import { Dangers } from "../changes/Dangers";
import { isUnchecked } from "../checks/gates";
import { NoticeList } from "../NoticeList";
import { hasEffects, PlanEffects, windowOf } from "../PlanEffects";
import { hasNotice, type Run } from "../queries";
import { blockingFindings, planSentence } from "../sentences";
import { targetText } from "../target";
import { UncommittedCode } from "../UncommittedCode";
import type { DialogProps } from "./Actions";
import { mayNeedMore } from "./standing";

const TEXT_MAX = 1_000;

export function ApproveDialog(props: DialogProps): ReactNode {
  const { run, approvals, onClose, onPlanAgain } = props;
  const approve = useApprove(props);
  const others = approvals && !run.break_glass ? approvals.missing_after_caller : 0;
  const atLeast = approvals && mayNeedMore(approvals) ? "at least " : "";
  const isInAdvance = run.status === "planned" && Boolean(run.pull_request);
  const hold = windowOf(props.review);
  return (
    <FormDialog
      title={`Approve the plan for ${run.workspace_name}`}
      submit={isInAdvance || others > 0 || hold ? "Approve" : "Approve and apply"}
      confirmText={confirmTextOf(run)}
      onClose={onClose}
      actions={
        onPlanAgain &&
        hasNotice(run, "variables_changed") && <Button onPress={onPlanAgain}>Plan again</Button>
      }
      onSubmit={(values) => approve({ comment: values.optional("comment") })}
    >
      <Effect {...props} />
      <p>
        {isInAdvance
          ? "After the merge, your approval carries over to the apply if its plan is equivalent."
          : others > 0
            ? `The apply starts after ${atLeast}${count(others, "more approval")}.`
            : hold
              ? "You can approve now."
              : "The apply starts immediately."}
        {hold && ` ${hold}`}
      </p>
      <TextArea name="comment" label="Comment" maxLength={TEXT_MAX} autoFocus={!hasWarnings(props)} />
    </FormDialog>
  );
}

export function BreakGlassDialog(props: DialogProps): ReactNode {
  const { run, onClose } = props;
  const approve = useApprove(props);
  return (
    <FormDialog
      title={`Break glass for ${run.workspace_name}`}
      submit="Override and apply"
      danger
      confirmText={confirmTextOf(run)}
      onClose={onClose}
      onSubmit={(values) => approve({ break_glass: values.text("break_glass") })}
    >
      <Effect {...props} />
      <p>
        For emergencies only. The apply starts immediately, regardless of policies, the budget and approval
        rules. The audit log records your name and reason.
      </p>
      <TextArea
        name="break_glass"
        label="Reason"
        maxLength={TEXT_MAX}
        required
        autoFocus={!hasWarnings(props)}
      />
    </FormDialog>
  );
}

export function RejectDialog({ run, onClose }: DialogProps): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title={`Reject the plan for ${run.workspace_name}`}
      submit="Reject plan"
      danger
      onClose={onClose}
      onSubmit={(values) =>
        api.post("/api/v1/approvals/{run_id}/reject", {
          path: { run_id: run.id },
          body: { comment: values.optional("comment") },
        })
      }
    >
      <p>The plan and its approvals are discarded. Nothing is applied.</p>
      <TextArea name="comment" label="Comment" maxLength={TEXT_MAX} autoFocus />
    </FormDialog>
  );
}

/** The plan can change while the dialog is open, so the objection is checked again on submission. */
function useApprove({ run, seen }: DialogProps): (body: Schema<"Approve">) => Promise<unknown> {
  const api = useApi();
  return (body) => {
    if (seen.objection) throw new Error(`Nothing was approved. ${seen.objection}`);
    return api.post("/api/v1/approvals/{run_id}/approve", {
      path: { run_id: run.id },
      body: { ...body, digest: seen.digest },
    });
  };
}

/** Focusing a field would scroll past them. */
function hasWarnings({ run, review }: DialogProps): boolean {
  return run.notices.length > 0 || Boolean(run.upload) || hasEffects(review);
}

/** A plan without a risk class could not be read, and may destroy data too. */
function confirmTextOf(run: Run): string | undefined {
  return !run.risk || run.risk === "stateful_destroy" ? run.workspace_name : undefined;
}

function Effect({ run, plan, leading, review, seen }: DialogProps): ReactNode {
  const { path } = useUnit();
  const { tone, text } = planSentence(run, plan, leading);
  const unenforced = blockingFindings(run.gates.filter(({ mode }) => mode !== "enforce"));
  const cost = run.cost_change;
  const target = targetText(run.target);
  if (seen.hasChanged) {
    return (
      <Notice role="alert" tone="warning" title="The plan changed while this dialog was open">
        Close the dialog and review the new plan.
      </Notice>
    );
  }
  return (
    <>
      <Notice tone={tone} title={text}>
        {target && <p className="prose">Target: {target}</p>}
        <Dangers plan={plan} leading={leading} />
        {unenforced > 0 && <p>{count(unenforced, "finding")}, not enforced</p>}
        {isUnchecked(run) && <p>No gates ran</p>}
        {cost && <p>Monthly cost change: {costText(cost)}</p>}
      </Notice>
      <PlanEffects runId={run.id} review={review} path={path} />
      <UncommittedCode run={run} />
      <Conditions run={run} />
      <NoticeList run={run} />
    </>
  );
}

/** How the run differs from an ordinary one. */
function Conditions({ run }: { run: Run }): ReactNode {
  const { targets = [], replace = [], refresh, refresh_only: isRefreshOnly } = run.options;
  const { exclude = [], invoke } = run.selection ?? {};
  const named = (label: string, names: string[]) =>
    names.length > 0 && (
      <>
        {label}: <code>{revealHidden(names.join(", "))}</code>
      </>
    );
  const conditions = [
    named("One-off variables", run.one_off_variables),
    named("Only these targets were planned", targets),
    named("Excluded, with their dependents", exclude),
    named("Only this action is invoked", invoke ? [invoke] : []),
    named("Forced replacements", replace),
    refresh === false && "No refresh: the plan ignores changes made outside Terraform.",
    isRefreshOnly && "Refresh only: the apply updates the state and changes no resources.",
  ].filter(Boolean);
  if (conditions.length === 0) return null;
  return (
    <Notice tone="warning" title="Run options">
      {conditions.map((condition, index) => (
        <p key={index}>{condition}</p>
      ))}
    </Notice>
  );
}
