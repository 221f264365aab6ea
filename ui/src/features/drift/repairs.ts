import type { Schema } from "@/api/types";

type Run = Pick<Schema<"DriftRepairRun">, "status" | "rule" | "is_empty">;
type Report = Pick<Schema<"DriftReport">, "is_checking" | "checked_at"> & {
  repair: Pick<Schema<"DriftRepair">, "last_run">;
};

const STATUSES: Partial<Record<Run["status"], string>> = {
  awaiting_approval: "awaits approval",
  applying: "is being applied",
  applied: "was applied",
  failed: "failed",
  cancelled: "was cancelled",
};

/** Includes the check after the apply: until it ends, the report still lists the reverted drift. */
export function isRepairing({ repair: { last_run: run }, is_checking, checked_at }: Report): boolean {
  if (!run) return false;
  if (!run.completed_at) return true;
  const isReportOlder = Date.parse(checked_at ?? "") < Date.parse(run.completed_at);
  return run.status === "applied" && !run.is_empty && is_checking && isReportOlder;
}

/** It never says "repaired": only the check after a repair shows that the drift is gone. */
export function describeRepair({ status, rule, is_empty }: Run): string {
  const outcome = is_empty ? "repaired nothing" : (STATUSES[status] ?? "is being planned");
  return `A repair${rule ? ` by rule ${rule}` : ""} ${outcome}`;
}
