import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Notice } from "@/components/Status";
import { sentence } from "@/text/format";
import { AcceptNotices } from "./AcceptedNotices";

const KINDS: Record<Schema<"AutomaticKind">, string> = {
  auto_apply: "is within the limits of the auto-apply rule",
  drift_repair: "is within the limits of the drift repair rule",
  schedule: "was approved by the schedule",
};

/** The rule or schedule that approved a run or, until a user approves it, why it did not. */
export function AutomaticDecision({ run }: { run: Schema<"RunDetail"> }): ReactNode {
  const { automatic_approval: approval, automatic_refusal: refusal } = run;
  if (approval) {
    return (
      <Notice title="Approved automatically">
        The plan {KINDS[approval.kind]} “{approval.rule}”.
      </Notice>
    );
  }
  if (!refusal || run.approved_at) return null;
  return (
    <Notice
      title={`The ${refusal.is_schedule ? "schedule" : "rule"} “${refusal.rule}” did not approve this plan`}
      actions={run.caveat_codes.length > 0 && <AcceptNotices run={run} />}
    >
      {refusal.reasons.map((reason) => (
        <p key={reason}>{sentence(reason)}</p>
      ))}
    </Notice>
  );
}
