import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Facts } from "@/components/Page";
import { ChangeCounts } from "@/features/runs/ChangeCounts";
import { UserName } from "@/features/users/UserName";
import { dateTime, words } from "@/text/format";

const LABELS = new Map([
  ["address", "Client address"],
  ["approvers_min", "Approvals needed"],
  ["risk_min", "Lowest risk class"],
  ["tf_working_dir", "Directory"],
]);
const ACRONYMS = /\b(api|arn|aws|hcl|id|sha256|url)\b/gi;
const DIGEST = /^[0-9a-f-]{32,64}$/;
const TIME = /^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)$/;

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** An entry's details as labels and values, without the empty ones. */
export function factsOf(details: unknown): [string, ReactNode][] {
  function show(key: string, value: unknown): ReactNode {
    if (typeof value === "boolean") return value ? "Yes" : "No";
    if (Array.isArray(value)) {
      return (
        <div className="stack tight">
          {value.map((item, index) => (
            <div key={index}>{show(key, item)}</div>
          ))}
        </div>
      );
    }
    if (isRecord(value)) {
      if (key === "summary" && "replace" in value)
        return <ChangeCounts summary={value as Schema<"PlanSummary">} />;
      return <Facts items={factsOf(value)} />;
    }
    const text = String(value);
    if (key === "user_id" || key === "approvers") return <UserName id={text} />;
    if (DIGEST.test(text)) return <code>{text}</code>;
    return <span className="prose">{key.endsWith("_at") && TIME.test(text) ? dateTime(text) : text}</span>;
  }
  return Object.entries(isRecord(details) ? details : {})
    .filter(([, value]) => value !== null && value !== "" && !(Array.isArray(value) && value.length === 0))
    .map(([key, value]) => [
      LABELS.get(key) ?? words(key).replaceAll(ACRONYMS, (word) => word.toUpperCase()),
      show(key, value),
    ]);
}
