import type { ReactNode } from "react";
import { useApi, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { Dialog, DialogButton, FormDialog } from "@/components/Dialog";
import { Message } from "@/components/Message";
import { Section } from "@/components/Page";
import { Notice } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { SelectorSummary } from "@/features/access/SelectorSummary";
import { describeWindow } from "@/features/policies/windows";
import { HeldApplies } from "@/features/runs/HeldApplies";
import { AutoApplyDialog } from "./AutoApplyDialog";
import { DryRun } from "./DryRun";
import { describeLimits, LISTS, MAX_RISKS, settingsOf } from "./sentences";

export function AutoApplyRules(): ReactNode {
  const canEdit = useUnit().can("administer_gates");
  return (
    <Section
      title="Auto-apply rules"
      description="A plan of the tracked branch that stays within a rule's limits is applied without approval."
      actions={
        canEdit && (
          <DialogButton variant="primary" icon="plus" label="New rule">
            {(close) => <AutoApplyDialog onClose={close} />}
          </DialogButton>
        )
      }
    >
      <PagedTable
        label="Auto-apply rules"
        stacked
        query={usePages("/api/v1/auto-apply-rules", {})}
        rowKey={({ id }) => id}
        managed={{ section: "auto_apply_rules" }}
        empty={<Empty title="No auto-apply rules">Plans with changes wait for a user's approval.</Empty>}
        columns={[
          { header: "Rule", cell: ({ name }) => <strong className="prose">{name}</strong> },
          { header: "Workspaces", cell: ({ selector }) => <SelectorSummary selector={selector} /> },
          {
            header: "Applies",
            cell: (rule) => (
              <>
                <div>{MAX_RISKS[rule.max_risk]}</div>
                <div className="muted small">{describeLimits(settingsOf(rule))}</div>
                {rule.window && <div className="muted small">Applies begin {describeWindow(rule)}</div>}
                {LISTS.filter(([list]) => rule[list].length > 0).map(([list, label]) => (
                  <div key={list} className="muted small prose">
                    {label} {rule[list].join(", ")}
                  </div>
                ))}
                {rule.warnings.map((warning) => (
                  <Notice key={warning} tone="warning">
                    <Message text={`${warning}.`} />
                  </Notice>
                ))}
              </>
            ),
          },
          canEdit && { header: "", cell: (rule) => <Actions rule={rule} /> },
        ]}
      />
    </Section>
  );
}

function Actions({ rule }: { rule: Schema<"AutoApplyRule"> }): ReactNode {
  const api = useApi();
  const { id, name } = rule;
  return (
    <div className="row">
      <DialogButton small label="Preview" aria-label={`Preview ${name}`}>
        {(close) => (
          <Dialog wide title={`Preview of ${name}`} onClose={close}>
            <DryRun rule={settingsOf(rule)} />
          </Dialog>
        )}
      </DialogButton>
      <DialogButton small label="Edit" aria-label={`Edit ${name}`}>
        {(close) => <AutoApplyDialog rule={rule} onClose={close} />}
      </DialogButton>
      <DialogButton small label="Delete" aria-label={`Delete ${name}`}>
        {(close) => (
          <FormDialog
            title={`Delete ${name}?`}
            submit="Delete rule"
            danger
            onClose={close}
            onSubmit={() => api.delete("/api/v1/auto-apply-rules/{id}", { path: { id } })}
          >
            <p>
              The rule approves no further plans. Runs that it has approved end, unless their apply has begun.
            </p>
            <HeldApplies filter={{ auto_apply_rule_id: id }}>
              These approved applies will end without beginning:
            </HeldApplies>
          </FormDialog>
        )}
      </DialogButton>
    </div>
  );
}
