import type { Schema } from "@/api/types";

/** Each kind of rule, with the tab that edits it and what holds without one. */
export const RULE_KINDS: Record<Schema<"RuleKind">, { title: string; tab: string; none?: string }> = {
  gate: { title: "Gates", tab: "gates" },
  policy: { title: "Policies", tab: "policies", none: "No policy has been written here." },
  approval_rule: {
    title: "Approval rules and time windows",
    tab: "approval-rules",
    none: "One approval is enough, at any time.",
  },
  auto_apply: { title: "Auto-apply", tab: "auto-apply", none: "No rule applies a plan automatically." },
  drift_repair: { title: "Drift repair", tab: "repair", none: "Every repair waits for approval." },
};
