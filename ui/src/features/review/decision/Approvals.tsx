import { Fragment, type ReactNode } from "react";
import { useAll } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Icon } from "@/components/Icon";
import { Time } from "@/components/Time";
import { isSavedPlan } from "@/features/runs/labels";
import { UserName } from "@/features/users/UserName";
import { words } from "@/text/format";
import type { Run } from "../queries";
import styles from "./Decision.module.css";
import { approvalsMissing } from "./standing";

/** A pull request's plan can be approved in advance of the merge. */
export function isDecidable(run: Run): boolean {
  if (run.status !== "planned") return run.status === "awaiting_approval";
  return Boolean(run.pull_request) || isSavedPlan(run);
}

/** Who has approved, and who still has to. After the approval, the rules of that time. */
export function Approvals({ run, approvals }: { run: Run; approvals: Schema<"Approvals"> }): ReactNode {
  const unmet = isDecidable(run) ? approvals.rules.filter(({ missing }) => missing) : [];
  const rules = useAll("/api/v1/approval-rules", {}, { enabled: unmet.length > 0 }).data;
  const hasVoted = approvals.approvals.some(({ user_id }) => user_id === run.approved_by);
  const vote = (name: string, at: string) => (
    <li key={name + at} data-tone="good">
      <Icon name="check" />
      <div>
        {name}
        <div className="muted small">
          Approved <Time at={at} />
        </div>
      </div>
    </li>
  );
  return (
    <ul className={styles.votes} aria-label="Approvals">
      {approvals.approvals.map(({ user_name, at }) => vote(user_name, at))}
      {run.approved_at && !hasVoted && vote(run.approved_by_name ?? "Plumbline", run.approved_at)}
      {approvals.uncounted.map(({ user_id, user_name, reason }) => (
        <li key={user_id} data-tone="neutral">
          <Icon name="blocked" />
          <div>
            {user_name}
            <div className="muted small">This approval no longer counts: {reason}.</div>
          </div>
        </li>
      ))}
      {unmet.map(({ name, missing, obstacle }) => (
        <li key={name} data-tone={obstacle ? "danger" : "warning"}>
          <Icon name={obstacle ? "warning" : "clock"} />
          <div>
            {missing}
            {obstacle && <div>This rule cannot be met: {obstacle}.</div>}
            <div className="muted small">
              Rule {name}
              <Conditions rule={rules?.find((rule) => rule.name === name)} run={run} />
            </div>
          </div>
        </li>
      ))}
      {run.approved_at &&
        approvals.rules.map(({ name, counted, needed, missing }) => (
          <li key={name} data-tone={missing ? "warning" : "good"}>
            <Icon name={missing ? "warning" : "check"} />
            <div>
              Rule {name}
              <div className="muted small">
                {missing ? "Not met" : "Met"} at the approval, with {counted} of {needed}
              </div>
            </div>
          </li>
        ))}
      {!approvals.are_rules_known && (
        <li data-tone="neutral">
          <Icon name="info" /> There is no record of which approval rules applied
        </li>
      )}
      {isDecidable(run) &&
        approvals.are_rules_known &&
        approvals.rules.length + approvals.approvals.length === 0 && (
          <li data-tone="warning">
            <Icon name="clock" /> Any user with permission to approve can decide
          </li>
        )}
      {run.status === "awaiting_approval" && approvalsMissing(approvals) === 0 && (
        <li data-tone="warning">
          <Icon name="clock" /> The rules are met. Approve again to start the apply.
        </li>
      )}
    </ul>
  );
}

function Conditions({ rule, run }: { rule?: Schema<"ApprovalRule">; run: Run }): ReactNode {
  const { users, not_author, window } = rule ?? {};
  return (
    <>
      {users?.map((id, index) => (
        <Fragment key={id}>
          {index === 0 ? ", from " : " or "}
          <UserName id={id} />
        </Fragment>
      ))}
      {not_author && `, not the author${run.triggered_by_name ? ` (${run.triggered_by_name})` : ""}`}
      {window &&
        `, ${rule?.early_votes ? "applies begin " : ""}${window.days.map(words).join(" ")} ${window.from}–${window.to} ${window.zone}`}
    </>
  );
}
