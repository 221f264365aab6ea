import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import type { Tone } from "@/components/Status";
import { None } from "@/components/Time";
import { number } from "@/text/format";
import styles from "./Runs.module.css";

/** A plan's changes by action. Unlike in Terraform's summary, a replacement counts only once. */
export function ChangeCounts({ summary }: { summary: Schema<"PlanSummary"> | null | undefined }): ReactNode {
  if (!summary) return <None />;
  const all: [amount: number, symbol: string, word: string, tone: Tone][] = [
    [summary.add - summary.replace, "+", "create", "good"],
    [summary.change, "~", "update", "warning"],
    [summary.replace, "±", "replace", "danger"],
    [summary.destroy - summary.replace, "−", "destroy", "danger"],
    [summary.import, "", "import", "neutral"],
    [summary.move, "", "move", "neutral"],
    [summary.forget, "", "forget", "neutral"],
    [summary.invoke ?? 0, "", "invoke", "neutral"],
    [summary.deferred, "", "deferred", "neutral"],
    [summary.unknown, "", "unknown", "warning"],
  ];
  const shown = all.filter(([amount]) => amount > 0);
  if (shown.length === 0) return <span className="muted">{withoutResourceChanges(summary)}</span>;
  return (
    <span className={styles.counts}>
      {shown.map(([amount, symbol, word, tone]) => (
        <span key={word} className="toned nowrap" data-tone={tone}>
          {symbol}
          {number(amount)} {word}{" "}
        </span>
      ))}
    </span>
  );
}

function withoutResourceChanges({ errored, drift, outputs }: Schema<"PlanSummary">): string {
  if (errored) return "Incomplete plan";
  if (drift > 0) return `${number(drift)} drifted`;
  return outputs > 0 ? "Outputs only" : "No changes";
}
