// A plan in one sentence, the most dangerous effect first.

import type { Schema } from "@/api/types";
import type { Tone } from "@/components/Status";
import { count, number, words } from "@/text/format";
import { onlyMayWiden } from "./changes/attributes";
import type { Run } from "./queries";

export interface Sentence {
  tone: Tone;
  text: string;
}

type Facts = Pick<Run, "command" | "status" | "workspace_kind" | "plan_summary" | "has_changes" | "risk"> &
  Partial<Pick<Run, "gates" | "doubt_codes" | "caveat_codes">>;
type Plan = Pick<Schema<"PlanView">, "changes" | "risk">;

const LIST = new Intl.ListFormat("en-GB");

/** Waived findings are not counted. */
export function blockingFindings(gates: Run["gates"] = []): number {
  return gates.reduce((sum, { counts }) => sum + counts.block, 0);
}

/** Whether a notice limits what the summary proves. An advisory warning, such as a deprecation, does not. */
export function isQualified(run: Facts): boolean {
  return Boolean(run.doubt_codes?.length) || Boolean(run.caveat_codes?.length);
}

/** `leading` is the loaded changes, unfiltered and highest risk first. */
export function planSentence(run: Facts, plan?: Plan, leading: Schema<"PlanChange">[] = []): Sentence {
  const { tone, text } = effectOf(run, plan, leading);
  const label = run.doubt_codes?.includes("mock_outputs") ? " Uses mock outputs." : "";
  return { tone: tone !== "danger" && isQualified(run) ? "warning" : tone, text: text + label };
}

function effectOf(run: Facts, plan: Plan | undefined, leading: Schema<"PlanChange">[]): Sentence {
  const summary = run.plan_summary;
  if (!summary) return { tone: "danger", text: "The plan could not be read. It may destroy data." };
  if (summary.errored)
    return { tone: "danger", text: "Planning ended with an error. The plan is incomplete." };
  if (run.command === "drift") return driftSentence(run, summary.drift);
  if (run.has_changes === false) return { tone: "good", text: "No changes." };

  const isPast = run.status === "applied";
  const verb = (stem: string) =>
    !isPast ? `${stem}s` : stem === "defer" ? "deferred" : stem.replace(/e?$/, "ed");
  let named = false;
  /** Only the first clause has the noun: "creates 2 resources and updates 1". */
  const clauses = (...effects: [stem: string, amount: number][]) =>
    effects.flatMap(([stem, amount]) => {
      if (amount === 0) return [];
      const text = `${verb(stem)} ${named ? number(amount) : count(amount, "resource")}`;
      named = true;
      return text;
    });
  const clause = (stem: string, amount: number, noun: string) =>
    amount > 0 ? [`${verb(stem)} ${count(amount, noun)}`] : [];

  // A change that cannot be classified has every risk class. So has a provider action in some stored plans.
  const oldActions = leading.filter(
    ({ kind, risk }) => kind === "invocation" && risk.includes("stateful_destroy"),
  );
  const unclassified = summary.unknown + oldActions.length;
  const highest = (risk: string) => plan?.changes.find((entry) => entry.risk === risk)?.changes ?? 0;
  const stateful = Math.min(highest("stateful_destroy") - unclassified, summary.destroy);
  const widens =
    run.risk === "iam_widening" ||
    highest("iam_widening") > 0 ||
    (unclassified === 0 && plan?.risk.classes.includes("iam_widening"));
  const widening = leading.filter(
    ({ risk, action }) => risk.includes("iam_widening") && action !== "unknown",
  );
  const isUncertain =
    plan &&
    leading.length >= highest("stateful_destroy") + highest("iam_widening") &&
    widening.length > 0 &&
    widening.every(onlyMayWiden);
  const mayWiden = isPast ? "may have widened" : "may widen";
  const losses = clauses(["destroy", summary.destroy - summary.replace], ["replace", summary.replace]);
  const others = [
    ...(widens ? [`${isUncertain ? mayWiden : verb("widen")} access`] : []),
    ...clause("invoke", summary.invoke ?? 0, "provider action"),
    ...clause("include", summary.unknown, "unrecognized change"),
  ];
  if (stateful > 0) {
    const holds = `that ${isPast ? "held" : stateful === 1 ? "holds" : "hold"} data`;
    const which =
      stateful === summary.destroy && losses.length === 1 ? "" : `, including ${number(stateful)}`;
    const also = others.length > 0 ? ` Also ${LIST.format(others)}.` : "";
    return { tone: "danger", text: `${sentence(losses)}${which} ${holds}.${also}` };
  }
  if (losses.length + others.length > 0)
    return { tone: "danger", text: `${sentence([...losses, ...others])}.` };

  const effects = [
    ...clauses(["create", summary.add], ["update", summary.change], ["import", summary.import]),
    ...clauses(["move", summary.move]),
    ...clause("remove", summary.forget, "resource").map((text) => `${text} from the state`),
    ...clause("defer", summary.deferred, "change"),
  ];
  if (effects.length === 0) effects.push(...clause("change", summary.outputs, "output"));
  if (effects.length === 0) return { tone: "warning", text: "The plan is not empty, but lists no changes." };
  // Not green before the apply: a plan without a known danger can still do harm.
  const tone = isPast ? "good" : blockingFindings(run.gates) > 0 ? "warning" : "neutral";
  return { tone, text: `${sentence(effects)}. Nothing ${isPast ? "was" : "is"} destroyed.` };
}

function driftSentence(run: Facts, drifted: number): Sentence {
  const tool = run.workspace_kind === "helm" ? "Helm" : "Terraform";
  if (drifted > 0) return { tone: "warning", text: `${count(drifted, "resource")} changed outside ${tool}.` };
  if (run.caveat_codes?.includes("unmanaged_additions"))
    return { tone: "warning", text: `Access was added outside ${tool}.` };
  return run.has_changes === false
    ? {
        tone: "good",
        text: isQualified(run) ? "No differences, but the check has warnings." : "No drift.",
      }
    : { tone: "warning", text: `Nothing changed outside ${tool}, but an apply would make changes.` };
}

function sentence(clauses: string[]): string {
  return words(LIST.format(clauses));
}
