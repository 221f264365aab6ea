import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { Time } from "@/components/Time";
import { waitsToApply } from "@/features/runs/labels";
import { GATES, GatesOff, GateStatus, inOrder, isUnchecked } from "../checks/gates";
import { windowOf } from "../PlanEffects";
import type { Run } from "../queries";
import type { SeenPlan } from "../useSeenPlan";
import { Actions } from "./Actions";
import { Approvals, isDecidable } from "./Approvals";
import styles from "./Decision.module.css";
import { progressText } from "./standing";

export interface Decision {
  run: Run;
  approvals?: Schema<"Approvals">;
  plan?: Schema<"PlanView">;
  /** The loaded changes, unfiltered and highest risk first. */
  leading?: Schema<"PlanChange">[];
  review?: Schema<"RunReview">;
  seen: SeenPlan;
}

export function DecisionPanel(decision: Decision): ReactNode {
  const { path } = useUnit();
  const { run, approvals } = decision;
  const given = approvals?.approvals.length ?? 0;
  const hold = isDecidable(run) && windowOf(decision.review);
  return (
    <section className={styles.panel} aria-label="Decision">
      {approvals && (isDecidable(run) || run.approved_at || given > 0) && (
        <div className={styles.part}>
          <h2>{isDecidable(run) ? progressText(approvals) : "Approvals"}</h2>
          <Approvals run={run} approvals={approvals} />
          {hold && <p className="small prose">{hold}</p>}
          {(isDecidable(run) || waitsToApply(run)) && run.plan_expires_at && (
            <p className="muted small">
              The {run.approved_at ? "approval" : "plan"}{" "}
              {Date.parse(run.plan_expires_at) > Date.now() ? "expires" : "expired"}{" "}
              <Time at={run.plan_expires_at} />
            </p>
          )}
        </div>
      )}
      <Actions {...decision} />
      {isUnchecked(run) && (
        <div className={styles.part}>
          <h2>No gates ran</h2>
          <p className="muted small">
            <GatesOff />
          </p>
        </div>
      )}
      {run.gates.length > 0 && !isUnchecked(run) && (
        <div className={styles.part}>
          <h2>Gates</h2>
          <ul className={styles.gates}>
            {inOrder(run.gates).map((gate) => (
              <li key={gate.gate}>
                <Link href={path(`runs/${run.id}`, { tab: "checks" })}>
                  {GATES[gate.gate]} <GateStatus gate={gate} run={run} />
                </Link>
              </li>
            ))}
          </ul>
        </div>
      )}
    </section>
  );
}
