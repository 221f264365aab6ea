import type { Schema } from "@/api/types";
import { count, number } from "@/text/format";

export type Settings = Schema<"NewAutoApplyRule">;

/** What each limit allows, from the lowest risk class to the highest. Each includes those before it. */
export const MAX_RISKS: Record<Schema<"RiskClass">, string> = {
  no_op: "Only plans without changes",
  tag_only: "Changes of tags and labels",
  additive: "Tag changes, additions, imports and moves",
  in_place: "Additions and in-place updates",
  replace: "Additions, updates and replacements",
  destroy: "Anything but wider access and loss of data",
  iam_widening: "Anything but loss of data",
  stateful_destroy: "Anything, including loss of data",
};

/** The label of each list of types and attributes. */
export const LISTS = [
  ["limits", "Only"],
  ["waivers", "Waives"],
  ["allow", "Allows"],
] as const;

export function settingsOf(rule: Schema<"AutoApplyRule">): Settings {
  const { name, selector, max_risk, max_changes, max_cost_increase, currency, limits, waivers, allow } = rule;
  return { name, selector, max_risk, max_changes, max_cost_increase, currency, limits, waivers, allow };
}

export function describeLimits({ max_changes, max_cost_increase, currency }: Settings): string {
  const limits = [
    typeof max_changes === "number" && count(max_changes, "change"),
    typeof max_cost_increase === "number" && `${number(max_cost_increase)} ${currency} more per month`,
  ].filter(Boolean);
  return limits.length > 0 ? `At most ${limits.join(" and ")}` : "No limit on changes or cost";
}

/** The warnings that stop automatic approvals and that the server accepts, by code. */
export function acceptableNotices(
  { notices, caveat_codes }: Pick<Schema<"RunDetail">, "notices" | "caveat_codes">,
  accepted: Pick<Schema<"AcceptedNotice">, "code" | "summary">[],
): { code: string; summaries: string[] }[] {
  // All failed check blocks have the same summary.
  const codes = caveat_codes.filter((code) => code !== "check_failed");
  return codes.flatMap((code) => {
    const found = notices.filter((notice) => notice.code === code);
    const summaries = [...new Set(found.map(({ summary }) => summary))].filter(
      (summary) => !accepted.some((one) => one.code === code && one.summary === summary),
    );
    return summaries.length > 0 && found.every(({ severity }) => severity === "warning")
      ? [{ code, summaries }]
      : [];
  });
}

export function describeDryRun(runs: Pick<Schema<"AutoApplyVerdict">, "outcome">[]): string {
  const total = (wanted: string) => runs.filter(({ outcome }) => outcome === wanted).length;
  const unknown = total("unknown") > 0 ? ` Facts are missing for ${count(total("unknown"), "run")}.` : "";
  return `The rule would have applied ${total("applied")} of ${count(runs.length, "recent run")}.${unknown}`;
}
