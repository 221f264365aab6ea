import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import type { IconName } from "@/components/Icon";
import { Status, type Tone } from "@/components/Status";
import { isSavedPlan, waitsToApply } from "./labels";

type Run = Pick<Schema<"Run">, "status" | "status_reason"> &
  Partial<Pick<Schema<"Run">, "command" | "has_changes" | "waiting" | "doubt_codes" | "caveat_codes">>;
type Look = [label: string, tone: Tone, icon?: IconName];

export const STATUSES: Record<Schema<"RunStatus">, Look> = {
  pending: ["Queued", "neutral", "clock"],
  running: ["Running", "info", "running"],
  planning: ["Planning", "info", "running"],
  planned: ["Planned", "good"],
  awaiting_approval: ["Awaiting approval", "warning", "clock"],
  applying: ["Applying", "info", "running"],
  applied: ["Applied", "good"],
  failed: ["Failed", "danger"],
  cancelled: ["Cancelled", "neutral", "dash"],
};

/** The reasons that say more than their status. */
const REASONS: Partial<Record<Schema<"EndReason">, Look>> = {
  rejected: ["Rejected", "neutral", "cross"],
  expired: ["Expired", "neutral", "dash"],
  superseded: ["Superseded", "neutral", "dash"],
  stale_plan: ["Stale plan", "warning"],
  no_changes: ["No changes", "good"],
  gate_closed: ["Gate failed", "danger"],
  lost: ["Executor lost", "danger"],
  timed_out: ["Timed out", "danger"],
};

function lookOf({
  command,
  status,
  status_reason: reason,
  has_changes,
  waiting,
  doubt_codes,
  caveat_codes,
}: Run): Look {
  if (waitsToApply({ status, waiting })) return ["Waiting to apply", "neutral", "clock"];
  if (command && isSavedPlan({ command, status })) return ["Saved plan", "neutral", "clock"];
  if (command === "drift" && status === "planned" && typeof has_changes === "boolean") {
    if (has_changes) return ["Drifted", "warning"];
    // A check with such warnings does not rule drift out.
    return doubt_codes?.length || caveat_codes?.length ? ["Checked", "neutral"] : ["No drift", "good"];
  }
  return (reason && REASONS[reason]) ?? STATUSES[status];
}

export function RunStatus({ run }: { run: Run }): ReactNode {
  const [label, tone, icon] = lookOf(run);
  return (
    <Status tone={tone} icon={icon}>
      {label}
    </Status>
  );
}
