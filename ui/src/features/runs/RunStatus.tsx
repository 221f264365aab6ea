import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import type { IconName } from "@/components/Icon";
import { Status, type Tone } from "@/components/Status";

type Run = Pick<Schema<"Run">, "status" | "status_reason">;
type Look = [label: string, tone: Tone, icon?: IconName];

const STATUSES: Record<Schema<"RunStatus">, Look> = {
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
  gate_closed: ["Blocked by gate", "danger", "blocked"],
  lost: ["Executor lost", "danger"],
  timed_out: ["Timed out", "danger"],
};

export function RunStatus({ run }: { run: Run }): ReactNode {
  const [label, tone, icon] = (run.status_reason && REASONS[run.status_reason]) ?? STATUSES[run.status];
  return (
    <Status tone={tone} icon={icon}>
      {label}
    </Status>
  );
}
