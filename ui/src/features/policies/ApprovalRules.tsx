import { Fragment, type ReactNode } from "react";
import { useApi, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Section } from "@/components/Page";
import { Notice } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { describeSelector } from "@/features/access/selectors";
import { HeldApplies } from "@/features/runs/HeldApplies";
import { UserName } from "@/features/users/UserName";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { count } from "@/text/format";
import { ApprovalRuleDialog, RISKS } from "./ApprovalRuleDialog";
import { selectorOf } from "./limits";
import { describeWindow } from "./windows";

export function ApprovalRules(): ReactNode {
  const canEdit = useUnit().can("administer_gates");
  return (
    <Section
      title="Approval rules"
      description="A plan must satisfy every rule that matches it. If none does, one approval is enough."
      actions={
        canEdit && (
          <DialogButton variant="primary" icon="plus" label="New rule">
            {(close) => <ApprovalRuleDialog onClose={close} />}
          </DialogButton>
        )
      }
    >
      <PagedTable
        label="Approval rules"
        stacked
        query={usePages("/api/v1/approval-rules", {})}
        rowKey={({ id }) => id}
        managed={{ section: "approval_rules" }}
        empty={
          <Empty title="No approval rules">Operators can approve any run alone, including their own.</Empty>
        }
        columns={[
          { header: "Rule", cell: (rule) => <Sentences rule={rule} /> },
          canEdit && { header: "", cell: (rule) => <Buttons rule={rule} /> },
        ]}
      />
    </Section>
  );
}

function Buttons({ rule }: { rule: Schema<"ApprovalRule"> }): ReactNode {
  const api = useApi();
  const { id, name } = rule;
  return (
    <div className="row">
      <DialogButton small label="Edit" aria-label={`Edit ${name}`}>
        {(close) => <ApprovalRuleDialog rule={rule} onClose={close} />}
      </DialogButton>
      <DialogButton small label="Delete" aria-label={`Delete ${name}`}>
        {(close) => (
          <FormDialog
            title={`Delete ${name}?`}
            submit="Delete rule"
            danger
            onClose={close}
            onSubmit={() => api.delete("/api/v1/approval-rules/{id}", { path: { id } })}
          >
            <p>
              The rule stops applying at once, also to plans that await approval.{" "}
              {rule.window
                ? "Approved applies that only its time window holds begin now."
                : "No apply is started."}
            </p>
            <HeldApplies filter={{ approval_rule_id: id }}>
              These approved applies wait for a time window, and may begin at once:
            </HeldApplies>
          </FormDialog>
        )}
      </DialogButton>
    </div>
  );
}

function Sentences({ rule }: { rule: Schema<"ApprovalRule"> }): ReactNode {
  const { workspace_id, risk_min, approvers_min = 1, teams, users, not_author, window } = rule;
  const approvers = [
    ...teams.map((team) => ({ key: team, node: `members of team ${team}` })),
    ...users.map((id) => ({ key: id, node: <UserName id={id} /> })),
  ];
  const selector = selectorOf(rule);
  return (
    <div className="stack tight">
      <strong className="prose">{rule.name}</strong>
      <p>
        In {workspace_id ? <WorkspaceLink id={workspace_id} /> : "every workspace"}
        {selector && ` with ${describeSelector(selector)}`}, {RISKS[risk_min]} needs{" "}
        {count(approvers_min, "approval")}.
      </p>
      <p className="muted">
        {approvers.map(({ key, node }, index) => (
          <Fragment key={key}>
            {index === 0 ? "Only " : index === approvers.length - 1 ? " and " : ", "}
            {node}
          </Fragment>
        ))}
        {approvers.length > 0 && " can approve. "}
        {not_author && "The run's author cannot approve. "}
        {window &&
          `Approvals are accepted ${rule.early_votes ? "at any time, " : ""}and applies begin ${describeWindow(rule)}.`}
      </p>
      {rule.mismatch && <Notice tone="warning">This rule matches no workspace: {rule.mismatch}.</Notice>}
      {rule.obstacle && <Notice tone="warning">This rule cannot be met: {rule.obstacle}.</Notice>}
    </div>
  );
}
