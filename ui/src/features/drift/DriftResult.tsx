import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Status } from "@/components/Status";

/** The kinds of drift that make a workspace drifted. */
export const COUNTED_KINDS = ["modified", "deleted", "mismatch"] as const;

export const KIND_MEANINGS: Record<Schema<"DriftType">, string> = {
  modified: "Changed outside Plumbline. The next apply reverts the change.",
  deleted: "Deleted outside Plumbline. The next apply creates them again.",
  mismatch: "Other planned changes, such as a commit that has not been applied.",
  tolerated:
    "Differences that an apply leaves alone, that follow from other drift, or that a chart generates on every render. They are not counted.",
};

/** A stale result is never shown as clean. */
export function DriftResult({ drift }: { drift: Schema<"WorkspaceDrift"> }): ReactNode {
  const { drift_status: status, stale_reason: staleReason } = drift;
  return (
    <span className="row">
      {status === "drifted" && <Status tone="warning">Drifted</Status>}
      {status === "unknown" && <Status icon="dash">Not checked</Status>}
      {status === "clean" && !staleReason && <Status tone="good">No drift</Status>}
      {status !== "unknown" && staleReason && <Status icon="clock">Stale</Status>}
      {drift.is_checking && (
        <Status tone="info" icon="running">
          Checking
        </Status>
      )}
    </span>
  );
}
