import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { Status } from "@/components/Status";
import { Time } from "@/components/Time";
import { capitalize } from "@/text/format";

/** The kinds of drift that make a workspace drifted. */
export const COUNTED_KINDS = ["modified", "deleted", "mismatch"] as const;

export const KIND_LABELS: Record<Schema<"DriftType">, string> = {
  modified: "Modified",
  deleted: "Deleted",
  mismatch: "Unapplied changes",
  tolerated: "Tolerated",
};

export const KIND_MEANINGS: Record<Schema<"DriftType">, string> = {
  modified: "Changed outside Plumbline. The next apply reverts the change.",
  deleted: "Deleted outside Plumbline. The next apply creates them again.",
  mismatch: "Other planned changes, such as a commit that has not been applied.",
  tolerated:
    "Differences that an apply leaves alone, that follow from other drift, or that a chart generates on every render. They are not counted.",
};

const RESULTS = {
  confirmed: <Status tone="good">No drift</Status>,
  problem: <Status tone="warning">Drifted</Status>,
  not_checked: <Status icon="dash">Not checked</Status>,
};

/** The result of the latest drift check. Its age links to the run. */
export function DriftResult({
  drift,
}: {
  drift: Pick<Schema<"WorkspaceDrift">, "verdict" | "is_checking">;
}): ReactNode {
  const { path } = useUnit();
  const { outcome, code, examined, summary } = drift.verdict;
  const age = examined && outcome !== "not_checked" && <Time at={examined.at} />;
  return (
    <>
      <span className="row">
        {RESULTS[outcome]}
        {age && (examined.run_id ? <Link href={path(`runs/${examined.run_id}`)}>{age}</Link> : age)}
        {drift.is_checking && (
          <Status tone="info" icon="running">
            Checking
          </Status>
        )}
      </span>
      {(outcome !== "confirmed" || code === "partly_checked") && (
        <p className="muted small prose">{capitalize(summary.replace(/^Not checked: /, ""))}</p>
      )}
    </>
  );
}
