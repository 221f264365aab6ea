import type { ReactNode } from "react";
import { useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import type { Search } from "@/app/location";
import { useUnit } from "@/app/user";
import { Icon, type IconName } from "@/components/Icon";
import { Link } from "@/components/Link";
import { Message } from "@/components/Message";
import { Tag, type Tone } from "@/components/Status";
import { buttonOf } from "@/features/remedies/rules";
import { costAmount, isUploaded, stepLabel } from "@/features/runs/labels";
import { count, number } from "@/text/format";
import { type Apply, ApplyCounts } from "./apply";
import { Dangers } from "./changes/Dangers";
import { countFindings, GATES, isBlocking } from "./checks/gates";
import { approvalsMissing } from "./decision/standing";
import { hasPlan, type Progress, type Run } from "./queries";
import { planSentence, type Sentence } from "./sentences";
import styles from "./Verdict.module.css";

const AWAITED: Record<string, string> = { window: "its time window", sync: "a sync of its repository" };

const ICONS: Record<Tone, IconName> = {
  neutral: "info",
  info: "running",
  good: "check",
  warning: "warning",
  danger: "warning",
};

const APPLY_STEPS = ["Terraform Apply", "Helm Upgrade"];

const TOOL_ERRORS = ["terraform_error", "helm_error"];

const ENDINGS: Partial<Record<Schema<"EndReason">, string>> = {
  rejected: "The plan was rejected.",
  cancelled: "The run was cancelled.",
  expired: "The plan expired before it was applied.",
  superseded: "A newer run replaced this run.",
  stale_plan: "The plan became outdated, so nothing was applied.",
  workspace_locked: "The workspace was locked, so nothing was applied.",
  unit_archived: "The business unit was archived.",
  lost: "The executor was lost.",
  timed_out: "The run timed out.",
};

/** What the plan does, what it costs and what it waits for. Until then, or instead, how the run stands. */
export function Verdict({
  run,
  steps,
  approvals,
  plan,
  leading,
  apply,
}: Progress & {
  plan?: Schema<"PlanView">;
  leading?: Schema<"PlanChange">[];
  apply?: Apply | null;
}): ReactNode {
  const outcome = outcomeOf(run, steps, apply);
  const unpriced = run.cost_change?.unpriced ?? 0;
  const effect = planSentence(run, plan, leading);
  const isDriftCheck = run.command === "drift";
  const { tone, text } = outcome ?? effect;
  const missing = run.status === "awaiting_approval" && approvals ? approvalsMissing(approvals) : 0;
  // The error of a gate or of such a notice is shown below, with a button in place of its command.
  const hasButton = run.notices.some(
    (notice) => notice.severity === "error" && notice.advice && buttonOf(notice),
  );
  // So is the tool's own error, unless the run ended for another reason.
  const isQuoted =
    !(run.status_reason && ENDINGS[run.status_reason]) &&
    run.notices.some(({ code }) => TOOL_ERRORS.includes(code));
  const error = !run.gates.some((gate) => isBlocking(gate, run)) && !hasButton && !isQuoted && run.error;
  return (
    <section className={styles.verdict} data-tone={tone} aria-label="Verdict">
      <Icon name={run.status === "pending" ? "clock" : ICONS[tone]} />
      <div className={styles.body}>
        <p className={styles.sentence} role="status">
          {text}
        </p>
        {error && (
          <p className="prose">
            <Message text={error} />
          </p>
        )}
        <OtherBranch run={run} />
        {apply && <ApplyCounts counts={apply.counts} />}
        {outcome && hasPlan(run) && <p className="muted">Plan: {effect.text}</p>}
        <div className={styles.counts}>
          {run.plan_summary && <Counts run={run} summary={run.plan_summary} />}
          <NoticeCounts run={run} />
          <Conditions run={run} />
        </div>
        {!isDriftCheck && <Dangers plan={plan} leading={leading} />}
      </div>
      <dl className={styles.figures}>
        {run.cost_change && (
          <div>
            <dt>
              {run.cost_change.monthly === 0 ? "cost change" : "per month"}
              {unpriced > 0 && `, ${number(unpriced)} unpriced`}
            </dt>
            <dd>{costAmount(run.cost_change)}</dd>
          </div>
        )}
        {!run.cost_change && run.planned_at && run.workspace_kind === "terraform" && !isDriftCheck && (
          <div>
            <dt>cost change</dt>
            <dd className={styles.absent}>Not estimated</dd>
          </div>
        )}
        {missing > 0 && (
          <div>
            <dt>still needed</dt>
            <dd>{count(missing, "approval")}</dd>
          </div>
        )}
      </dl>
    </section>
  );
}

function outcomeOf(run: Run, steps: Schema<"Step">[], apply?: Apply | null): Sentence | undefined {
  const step = (status: Schema<"StepStatus">) => {
    const found = steps.find((step) => step.status === status);
    return found && stepLabel(found.name);
  };
  if (run.status === "planned" && run.trigger_source === "rehearsal") {
    return { tone: "neutral", text: "This run keeps no plan. Its result is in the rehearsal’s report." };
  }
  if (run.status === "failed" || run.status === "cancelled") {
    const gates = run.gates.filter((gate) => isBlocking(gate, run)).map(({ gate }) => GATES[gate]);
    const text =
      run.status_reason === "gate_closed"
        ? `${gates.length > 0 ? `The ${gates.join(" and the ").toLowerCase()} gate` : "A gate"} failed. Nothing was applied.`
        : ((run.status_reason && ENDINGS[run.status_reason]) ?? `${step("failed") ?? "The run"} failed.`);
    const hasBegun = steps.some(
      ({ name, status }) => APPLY_STEPS.includes(name) && ["failed", "succeeded"].includes(status),
    );
    const isUncounted = !apply || apply.counts.unknown > 0;
    return {
      tone: run.status === "failed" ? "danger" : "neutral",
      text:
        hasBegun && isUncounted && run.status_reason !== "stale_plan"
          ? `${text} Some changes may have been applied.`
          : text,
    };
  }
  if (run.waiting && run.status !== "pending") {
    const phase = run.status === "applying" ? "apply" : "plan";
    const awaited = AWAITED[run.waiting_code ?? ""] ?? "an executor";
    return { tone: "neutral", text: `The ${phase} is waiting for ${awaited}.` };
  }
  if (run.status === "applying") return { tone: "info", text: "Applying the approved plan…" };
  if (hasPlan(run)) return undefined;
  if (run.status !== "pending") return { tone: "info", text: `${step("running") ?? "Planning"}…` };
  return { tone: "neutral", text: run.waiting ? "This run is queued." : "Waiting for an executor." };
}

/** Says so if the run would deploy other code than the workspace tracks. */
function OtherBranch({ run }: { run: Run }): ReactNode {
  const enabled = run.command === "apply" && !run.completed_at && !isUploaded(run);
  const tracked = useRead("/api/v1/workspaces/{id}", { path: { id: run.workspace_id } }, { enabled }).data
    ?.repo_ref;
  if (!enabled || !tracked || tracked === run.branch) return null;
  return (
    <p className="prose">
      This run applies <code>{run.branch}</code>, not the tracked branch <code>{tracked}</code>.
    </p>
  );
}

/** Each count links to its changes. */
function Counts({ run, summary }: { run: Run; summary: Schema<"PlanSummary"> }): ReactNode {
  const { path } = useUnit();
  const resources = (action: string) => ({ kind: "resource", action });
  const counts: [amount: number, label: string, filter: Search, sign?: string, tone?: Tone][] = [
    [summary.add - summary.replace, "create", resources("create"), "+", "good"],
    [summary.change, "update", resources("update"), "~", "warning"],
    [summary.replace, "replace", resources("replace"), "±", "danger"],
    [summary.destroy - summary.replace, "destroy", resources("delete"), "−", "danger"],
    [summary.outputs, summary.outputs === 1 ? "output" : "outputs", { kind: "output" }],
    [summary.drift, "drifted", { kind: "drift" }],
    [summary.deferred, "deferred", { kind: "deferred" }],
  ];
  const findings = countFindings(run);
  const rest = (["import", "move", "forget"] as const).filter((name) => summary[name] > 0);
  return (
    <>
      {counts
        .filter(([amount]) => amount > 0)
        .map(([amount, label, filter, sign, tone]) => (
          <Link key={label} href={path(`runs/${run.id}`, { tab: "changes", ...filter })}>
            <strong className={tone && "toned"} data-tone={tone}>
              {sign}
              {number(amount)}
            </strong>{" "}
            {label}
          </Link>
        ))}
      {rest.map((name) => (
        <span key={name}>
          <strong>{number(summary[name])}</strong> {name}
        </span>
      ))}
      {findings > 0 && (
        <Link href={path(`runs/${run.id}`, { tab: "checks" })}>
          <strong className="toned" data-tone="warning">
            {number(findings)}
          </strong>{" "}
          {findings === 1 ? "finding" : "findings"}
        </Link>
      )}
    </>
  );
}

function NoticeCounts({ run }: { run: Run }): ReactNode {
  const amounts = (["error", "warning"] as const).map((severity) => {
    const amount = run.notices.reduce(
      (sum, notice) => sum + (notice.severity === severity ? notice.count : 0),
      0,
    );
    return (
      amount > 0 && (
        <span key={severity}>
          <strong className="toned" data-tone={severity === "error" ? "danger" : "warning"}>
            {number(amount)}
          </strong>{" "}
          {amount === 1 ? severity : `${severity}s`}
        </span>
      )
    );
  });
  return (
    <>
      {amounts}
      {run.notices_omitted > 0 && <span>{count(run.notices_omitted, "more warning")}</span>}
    </>
  );
}

/** How the run differs from an ordinary one. */
function Conditions({ run }: { run: Run }): ReactNode {
  const { targets = [], refresh, refresh_only: isRefreshOnly } = run.options;
  const { exclude = [], invoke } = run.selection ?? {};
  const variables = run.one_off_variables.length;
  return (
    <>
      {variables > 0 && <Tag tone="warning">{count(variables, "one-off variable")}</Tag>}
      {targets.length > 0 && <Tag tone="warning">limited to {count(targets.length, "target")}</Tag>}
      {exclude.length > 0 && <Tag tone="warning">{count(exclude.length, "exclusion")}</Tag>}
      {invoke && <Tag tone="warning">limited to 1 action</Tag>}
      {refresh === false && <Tag tone="warning">planned without refresh</Tag>}
      {isRefreshOnly && <Tag>refresh only</Tag>}
    </>
  );
}
