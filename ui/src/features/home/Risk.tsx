import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Status, type Tone } from "@/components/Status";

const RISKS: Record<Schema<"RiskClass">, [label: string, tone: Tone]> = {
  no_op: ["No change", "neutral"],
  tag_only: ["Tags only", "neutral"],
  additive: ["Adds", "neutral"],
  in_place: ["Updates", "neutral"],
  replace: ["Replaces", "warning"],
  destroy: ["Destroys", "danger"],
  iam_widening: ["Widens access", "danger"],
  stateful_destroy: ["Destroys data", "danger"],
};

export function RiskTag({ risk }: { risk?: Schema<"RiskClass"> | null }): ReactNode {
  const [label, tone] = risk ? RISKS[risk] : (["Unclassified", "danger"] as const);
  return (
    <Status tone={tone} icon={tone === "neutral" ? "circle" : "warning"}>
      {label}
    </Status>
  );
}
