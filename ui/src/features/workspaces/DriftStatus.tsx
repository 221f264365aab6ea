import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Status, type Tone } from "@/components/Status";

export const DRIFT: Record<Schema<"DriftStatus">, [label: string, tone: Tone]> = {
  drifted: ["Drifted", "warning"],
  clean: ["No drift", "good"],
  unknown: ["Not checked", "neutral"],
};

type Workspace = Pick<Schema<"Workspace">, "drift_status" | "is_drift_stale">;

export function DriftStatus({ workspace }: { workspace: Workspace }): ReactNode {
  const [label, tone] = DRIFT[workspace.drift_status];
  return (
    <span>
      <Status tone={tone}>{label}</Status>
      {workspace.is_drift_stale && (
        <span className="muted small" title="A later drift check failed, or a partial apply has run since.">
          {" "}
          may be outdated
        </span>
      )}
    </span>
  );
}
