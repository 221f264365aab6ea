import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { Status } from "@/components/Status";
import { Time } from "@/components/Time";

type Verdict = Schema<"DriftVerdict">;

const isMatched = ({ code }: Verdict) => code === "matched_at_last_apply";
const isPartlyChecked = ({ code }: Verdict) => code === "partly_checked";

/** Whether the verdict's summary says more than `DriftStatus` does. */
export function needsSummary(verdict: Verdict): boolean {
  return isPartlyChecked(verdict) || (verdict.outcome !== "confirmed" && !isMatched(verdict));
}

/** A drift verdict in a few words. Its age links to the run that it is based on. */
export function DriftStatus({ verdict }: { verdict: Verdict }): ReactNode {
  const { path } = useUnit();
  const { outcome, examined, summary } = verdict;
  const age = examined && (outcome !== "not_checked" || isMatched(verdict)) && <Time at={examined.at} />;
  return (
    <span title={summary}>
      {outcome === "confirmed" && (
        <Status tone="good">{isPartlyChecked(verdict) ? "No drift (partly checked)" : "No drift"}</Status>
      )}
      {outcome === "problem" && <Status tone="warning">Drifted</Status>}
      {outcome === "not_checked" && (
        <Status icon="dash">{isMatched(verdict) ? "Matched at the last apply" : "Not checked"}</Status>
      )}{" "}
      {age && (examined.run_id ? <Link href={path(`runs/${examined.run_id}`)}>{age}</Link> : age)}
    </span>
  );
}
