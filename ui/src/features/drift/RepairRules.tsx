import type { ReactNode } from "react";
import { useApi, usePages } from "@/api/queries";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { TextArea, TextField } from "@/components/Fields";
import { Section } from "@/components/Page";
import { PagedTable } from "@/components/Table";
import { SelectorFields } from "@/features/access/SelectorFields";
import { readSelector } from "@/features/access/selectors";
import { SelectorSummary } from "@/features/access/SelectorSummary";

export function RepairRules(): ReactNode {
  const api = useApi();
  const canEdit = useUnit().can("administer_gates");
  return (
    <Section
      title="Repair rules"
      description="Drift in these attributes is repaired without approval, if the plan does nothing else. Helm workspaces are never repaired automatically."
      actions={
        canEdit && (
          <DialogButton variant="primary" icon="plus" label="New rule">
            {(close) => <RepairRuleDialog onClose={close} />}
          </DialogButton>
        )
      }
    >
      <PagedTable
        label="Repair rules"
        stacked
        query={usePages("/api/v1/drift-repair-rules", {})}
        rowKey={({ id }) => id}
        managed={{ section: "drift_repair_rules" }}
        empty={<Empty title="No repair rules">Every repair waits for approval.</Empty>}
        columns={[
          { header: "Rule", cell: ({ name }) => <strong className="prose">{name}</strong> },
          { header: "Workspaces", cell: ({ selector }) => <SelectorSummary selector={selector} /> },
          { header: "Resource types", cell: (rule) => <code>{rule.resource_types.join(", ")}</code> },
          { header: "Attributes", cell: (rule) => <code>{rule.attributes.join(", ")}</code> },
          canEdit && {
            header: "",
            cell: ({ id, name }) => (
              <DialogButton small label="Delete" aria-label={`Delete ${name}`}>
                {(close) => (
                  <FormDialog
                    title={`Delete ${name}?`}
                    submit="Delete rule"
                    danger
                    onClose={close}
                    onSubmit={() => api.delete("/api/v1/drift-repair-rules/{id}", { path: { id } })}
                  >
                    <p>Repairs that only this rule allows will wait for approval.</p>
                  </FormDialog>
                )}
              </DialogButton>
            ),
          },
        ]}
      />
    </Section>
  );
}

function RepairRuleDialog({ onClose }: { onClose(): void }): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title="New repair rule"
      submit="Create rule"
      onClose={onClose}
      onSubmit={(values) =>
        api.post("/api/v1/drift-repair-rules", {
          body: {
            name: values.text("name"),
            selector: readSelector(values),
            resource_types: values.lines("resource_types"),
            attributes: values.lines("attributes"),
          },
        })
      }
    >
      <TextField name="name" label="Name" maxLength={100} required autoFocus />
      <SelectorFields />
      <TextArea
        name="resource_types"
        label="Resource types"
        hint="One per line, such as aws_sqs_queue. * matches any characters."
        rows={2}
        mono
        required
      />
      <TextArea
        name="attributes"
        label="Attributes"
        hint="One path per line, as in a drift report, such as tags or tags.team. A path includes everything below it."
        rows={2}
        mono
        required
      />
    </FormDialog>
  );
}
