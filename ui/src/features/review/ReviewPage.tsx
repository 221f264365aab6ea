import { lazy, type ReactNode } from "react";
import { hasStatus } from "@/api/errors";
import { useAccess } from "@/app/access";
import { type Search, useParam, useSearch } from "@/app/location";
import { NotFound } from "@/app/NotFound";
import { useUnit } from "@/app/user";
import { Await, Loading } from "@/components/Await";
import { Tabs } from "@/components/Tabs";
import { RemedyText, RunRemedyButton } from "@/features/remedies/Remedy";
import { number } from "@/text/format";
import { useApply } from "./apply";
import { ChangesTab } from "./changes/ChangesTab";
import { countFindings } from "./checks/gates";
import { Comments } from "./decision/Comments";
import { DecisionPanel } from "./decision/DecisionPanel";
import { LogsTab } from "./logs/LogsTab";
import { NoticeList } from "./NoticeList";
import { PlanEffects } from "./PlanEffects";
import {
  changeFilters,
  hasPlanDetails,
  type Progress,
  type Run,
  useChanges,
  usePlan,
  useProgress,
  useReview,
} from "./queries";
import { Recovery } from "./Recovery";
import styles from "./ReviewPage.module.css";
import { RunNotices } from "./RunNotices";
import { RunPage } from "./RunPage";
import { StepRail } from "./StepRail";
import { useSeenPlan } from "./useSeenPlan";
import { Verdict } from "./Verdict";

const ChecksTab = lazy(() => import("./checks/ChecksTab"));
const CostTab = lazy(() => import("./CostTab"));
const InputsTab = lazy(() => import("./InputsTab"));
const GraphTab = lazy(() => import("./graph/GraphTab"));

export default function ReviewPage(): ReactNode {
  const progress = useProgress(useParam("id"));
  if (hasStatus(progress.error, 400, 404)) {
    return <NotFound>This run does not exist in this business unit.</NotFound>;
  }
  return <Await query={progress}>{(loaded) => <Review {...loaded} />}</Await>;
}

function Review({ run, steps, approvals }: Progress): ReactNode {
  const { may, isPending } = useAccess(run);
  const { path } = useUnit();
  const [search] = useSearch();
  const initial = openingTab(run, search, may("read_logs") && steps.some(({ started_at }) => started_at));
  const filters = (search.tab ?? initial) === "changes" ? changeFilters(search) : {};
  const planQuery = usePlan(run);
  const plan = planQuery.data;
  const changes = useChanges(run, filters);
  const leading = useChanges(run, {}).data?.items;
  const reviewQuery = useReview(run);
  const review = reviewQuery.data;
  const seen = useSeenPlan(run, planQuery, changes, reviewQuery);
  const apply = useApply(run);
  const reads = run.plan_summary?.read ?? 0;
  const total =
    plan &&
    Math.max(
      plan.changes.reduce((sum, { changes }) => sum + changes, -reads),
      0,
    );
  const findings = countFindings(run);
  const isWide = search.tab === "logs" && search.width === "full";
  if (isPending) return <Loading />;
  return (
    <RunPage run={run}>
      <Verdict {...{ run, steps, approvals, plan, leading }} apply={apply.data} />
      <PlanEffects
        runId={run.id}
        review={review}
        path={path}
        button={(problem) => <RunRemedyButton problem={problem} run={run} />}
        remedy={(problem) => <RemedyText problem={problem} run={run} />}
      />
      <NoticeList run={run} />
      <RunNotices run={run} seen={seen} />
      <Recovery run={run} />
      <div className={styles.columns} data-wide={isWide || undefined}>
        <div className={styles.side}>
          <DecisionPanel {...{ run, approvals, plan, leading, review, seen }} />
          <Comments run={run} />
        </div>
        <div className={styles.tabs}>
          <Tabs
            label="Run details"
            initial={initial}
            tabs={[
              {
                id: "changes",
                label: "Changes",
                badge: total && number(total),
                content: <ChangesTab {...{ run, plan, changes, filters, apply }} />,
              },
              run.command !== "drift" && {
                id: "checks",
                label: "Gates",
                badge: findings && number(findings),
                content: <ChecksTab run={run} />,
              },
              run.command !== "drift" &&
                run.workspace_kind !== "helm" && {
                  id: "cost",
                  label: "Cost",
                  content: <CostTab run={run} />,
                },
              hasPlanDetails(run) && {
                id: "graph",
                label: "Graph",
                content: <GraphTab run={run} />,
              },
              may("read_logs") && { id: "logs", label: "Logs", content: <LogsTab run={run} steps={steps} /> },
              { id: "inputs", label: "Inputs", content: <InputsTab run={run} /> },
            ]}
          />
        </div>
        {!run.expired?.steps && <StepRail run={run} steps={steps} />}
      </div>
    </RunPage>
  );
}

function openingTab(run: Run, search: Search, hasLogs: boolean): string {
  // Filtering a tab or picking a step is a choice too.
  if (search.step && hasLogs) return "logs";
  if (Object.keys(changeFilters(search)).length > 0) return "changes";
  if (run.early_diff === "available") return "changes";
  if (run.status_reason === "gate_closed") return "checks";
  // Terraform reports the result of each change; Helm does not.
  if (run.approved_at && run.workspace_kind !== "helm") return "changes";
  return hasLogs && ["running", "planning", "applying", "failed"].includes(run.status) ? "logs" : "changes";
}
