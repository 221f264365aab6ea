import type { ReactNode } from "react";
import { Facts } from "@/components/Page";
import { dateTime, words } from "@/text/format";

const LABELS = new Map([
  ["address", "Client address"],
  ["approvers_min", "Approvals needed"],
  ["risk_min", "Lowest risk class"],
  ["tf_working_dir", "Directory"],
]);
const ACRONYMS = /\b(api|arn|aws|hcl|id|sha256|url)\b/gi;
const TIME = /^\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)$/;

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** An entry's details as labels and values, without the empty ones. */
export function factsOf(details: unknown, names: Map<string, string>): [string, ReactNode][] {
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
      // A plan summary counts a dozen kinds of change, most of which do not occur.
      const entries = Object.entries(value).filter(([, item]) => key !== "summary" || item);
      return <Facts items={factsOf(Object.fromEntries(entries), names)} />;
    }
    const text = String(value);
    if (key === "user_id" || key === "approvers") return names.get(text) ?? text;
    return <span className="prose">{key.endsWith("_at") && TIME.test(text) ? dateTime(text) : text}</span>;
  }
  return Object.entries(isRecord(details) ? details : {})
    .filter(([, value]) => value !== null && value !== "" && !(Array.isArray(value) && value.length === 0))
    .map(([key, value]) => [
      LABELS.get(key) ?? words(key).replaceAll(ACRONYMS, (word) => word.toUpperCase()),
      show(key, value),
    ]);
}
