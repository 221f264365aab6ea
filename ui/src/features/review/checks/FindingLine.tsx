import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import type { IconName } from "@/components/Icon";
import { Status, type Tone } from "@/components/Status";

type Finding = Schema<"Finding">;

const SEVERITIES: Record<Schema<"Severity"> | "waived", [string, Tone, IconName?]> = {
  block: ["Blocking", "danger", "blocked"],
  warn: ["Warning", "warning"],
  info: ["Note", "neutral", "info"],
  waived: ["Waived", "neutral", "dash"],
};

export function Severity({ finding }: { finding: Finding }): ReactNode {
  const [label, tone, icon] = SEVERITIES[finding.waived ? "waived" : finding.severity];
  return <Status {...{ tone, icon }}>{label}</Status>;
}

/** A finding beside its resource. */
export function FindingLine({ finding }: { finding: Finding }): ReactNode {
  return (
    <p>
      <Severity finding={finding} />
      &ensp;{finding.message} <span className="muted">· {finding.waived?.reason ?? finding.rule}</span>
    </p>
  );
}
