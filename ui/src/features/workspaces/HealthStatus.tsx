import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import type { IconName } from "@/components/Icon";
import { Status, type Tone } from "@/components/Status";
import { capitalize, words } from "@/text/format";

type Health = Schema<"WorkspaceHealth">;
type Look = [label: string, tone: Tone, icon?: IconName];

export const HEALTH: Record<Health["status"], Look> = {
  attention: ["Needs attention", "warning"],
  not_checked: ["Not checked", "neutral", "dash"],
  ok: ["OK", "good"],
};

const REASONS: Partial<Record<string, Look>> = {
  blocked: ["Blocked", "danger", "blocked"],
  apply_failed: ["Apply failed", "danger"],
  post_apply_failed: ["Failed after apply", "danger"],
  unadopted_state: ["State not adopted", "warning"],
  unaccepted_backend: ["Backend not accepted", "warning"],
  directory_missing: ["Directory missing", "warning"],
  drifted: ["Drifted", "warning"],
  gate_failed: ["Gate failed", "danger"],
  check_failed: ["Assertion failed", "warning"],
  run_failed: ["Run failed", "danger"],
};

export function lookOfReason({ code }: Schema<"HealthReason">): Look {
  return REASONS[code] ?? [words(code), "warning"];
}

/** A health or drift summary without the status that it starts with, for use below that status. */
export const detailOf = (summary: string): string => capitalize(summary.replace(/^Not checked: /, ""));

export const isUnadopted = ({ reasons }: Health): boolean =>
  reasons.some(({ code }) => code === "unadopted_state");

/** Each problem of a workspace, or else its status. */
export function HealthStatus({ health: { status, reasons } }: { health: Health }): ReactNode {
  return (
    <span className="row">
      {(reasons.length > 0 ? reasons.map(lookOfReason) : [HEALTH[status]]).map(([label, tone, icon]) => (
        <Status key={label} {...{ tone, icon }}>
          {label}
        </Status>
      ))}
    </span>
  );
}
