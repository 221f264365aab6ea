import type { Schema } from "@/api/types";
import { count } from "@/text/format";

type Standing = Pick<Schema<"Approvals">, "approvals" | "rules"> & { are_rules_known?: boolean };

/** The fewest approvals that are still required. One approval can count for several rules. */
export function approvalsMissing({ approvals, rules, are_rules_known }: Standing): number {
  if (are_rules_known === false) return 0;
  if (rules.length === 0) return approvals.length > 0 ? 0 : 1;
  return Math.max(...rules.map(({ needed, counted }) => needed - counted), 0);
}

/** With teams, the unmet rules may need different users, and so more than the strictest rule. */
export function mayNeedMore({ rules }: Standing): boolean {
  const unmet = rules.filter(({ missing }) => missing);
  return unmet.length > 1 && unmet.some(({ teams }) => teams.length > 0);
}

export function progressText(standing: Standing): string {
  const given = standing.approvals.length;
  if (standing.are_rules_known === false) return count(given, "approval");
  const total = count(given + approvalsMissing(standing), "approval");
  return `${given} of ${mayNeedMore(standing) ? "at least " : ""}${total}`;
}
