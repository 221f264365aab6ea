import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { ErrorNotice } from "@/components/Await";
import { Button } from "@/components/Button";
import { FormDialog } from "@/components/Dialog";
import { SelectField, TextArea, TextField } from "@/components/Fields";
import { FormValues } from "@/components/formValues";
import { SelectorFields } from "@/features/access/SelectorFields";
import { readSelector } from "@/features/access/selectors";
import { WindowFields } from "@/features/policies/WindowFields";
import { readWindow } from "@/features/policies/windows";
import { HeldApplies } from "@/features/runs/HeldApplies";
import { DryRun } from "./DryRun";
import { MAX_RISKS, type Settings } from "./sentences";

function read(values: FormValues): Settings {
  return {
    name: values.text("name"),
    selector: readSelector(values),
    max_risk: values.text<Schema<"RiskClass">>("max_risk"),
    max_changes: values.number("max_changes") ?? null,
    max_cost_increase: values.number("max_cost_increase") ?? null,
    currency: values.text("currency").toUpperCase(),
    limits: values.lines("limits"),
    waivers: values.lines("waivers"),
    allow: values.lines("allow"),
    ...readWindow(values),
  };
}

export function AutoApplyDialog({
  rule,
  onClose,
}: {
  rule?: Schema<"AutoApplyRule">;
  onClose(): void;
}): ReactNode {
  const api = useApi();
  const [preview, setPreview] = useState<{ settings?: Settings; error?: unknown }>({});

  function save(values: FormValues): Promise<unknown> {
    const body = read(values);
    return rule
      ? api.patch("/api/v1/auto-apply-rules/{id}", { path: { id: rule.id }, body, version: values.version })
      : api.post("/api/v1/auto-apply-rules", { body });
  }

  function show(form: HTMLFormElement | null): void {
    try {
      const settings = read(new FormValues(new FormData(form ?? undefined), "*"));
      setPreview({ settings: { ...settings, name: settings.name || "preview" } });
    } catch (error) {
      setPreview({ error });
    }
  }

  return (
    <FormDialog
      wide
      title={rule ? `Edit ${rule.name}` : "New auto-apply rule"}
      submit={rule ? "Save rule" : "Create rule"}
      version={rule?.version}
      actions={<Button onPress={({ target }) => show(target.closest("form"))}>Preview</Button>}
      onSubmit={save}
      onClose={onClose}
    >
      <p className="muted">Runs that already await approval keep waiting.</p>
      {rule && (
        <HeldApplies filter={{ auto_apply_rule_id: rule.id }}>
          These approved applies follow the edit:
        </HeldApplies>
      )}
      <div className="stack" onChange={() => setPreview({})}>
        <TextField name="name" label="Name" required defaultValue={rule?.name} />
        <SelectorFields selector={rule?.selector} />
        <SelectField
          name="max_risk"
          label="Applies"
          hint="Wider access is recognized only for known resource types. Cover others with a policy or an approval rule."
          defaultValue={rule?.max_risk ?? "additive"}
          options={Object.entries(MAX_RISKS)}
        />
        <TextArea
          name="limits"
          label="Only these types and attributes"
          hint="One per line, such as aws_sqs_* or aws_ecs_service:task_definition. Without entries, any type is allowed."
          defaultValue={rule?.limits.join("\n")}
          mono
        />
        <TextArea
          name="waivers"
          label="Waived commands and cautions"
          hint="These need no user. One exact entry per line, such as helm_hook or aws_ecs_service:desired_count, or an unknown provider, such as snowflake_*. A waived hook or provisioner can run any command."
          defaultValue={rule?.waivers.join("\n")}
          mono
        />
        {rule && rule.allow.length > 0 && (
          <TextArea
            name="allow"
            label="Allowed types and attributes"
            hint="Each entry both limits the rule and waives its exact attribute. Move the entries to the two lists above."
            defaultValue={rule.allow.join("\n")}
            mono
          />
        )}
        <TextField
          name="max_changes"
          label="Maximum changes"
          hint="Imports, moves, removals from the state and Helm hooks count too."
          type="number"
          min={0}
          defaultValue={rule?.max_changes ?? undefined}
        />
        <TextField
          name="max_cost_increase"
          label="Maximum monthly cost increase"
          hint="With a limit, a user decides about every change that is not fully priced."
          type="number"
          min={0}
          defaultValue={rule?.max_cost_increase ?? undefined}
        />
        <TextField name="currency" label="Currency" required defaultValue={rule?.currency ?? "USD"} />
        <WindowFields label="Apply only at certain times" rule={rule}>
          <p className="muted small">
            Outside these times, the plan of a push is approved and waits. A run that a user starts needs an
            approval.
          </p>
        </WindowFields>
      </div>
      <ErrorNotice error={preview.error} />
      {preview.settings && <DryRun rule={preview.settings} />}
    </FormDialog>
  );
}
