import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { FormDialog } from "@/components/Dialog";
import { Checkbox, SelectField, TextArea, TextField } from "@/components/Fields";
import { WorkspacePicker } from "@/features/workspaces/WorkspacePicker";

const DAYS_DEFAULT = 30;

interface Props {
  workspaceId?: string;
  gate?: Schema<"GateKind">;
  rule?: string;
  address?: string | null;
  onClose(): void;
}

export function WaiverDialog({ workspaceId, gate = "policy", rule, address, onClose }: Props): ReactNode {
  const api = useApi();
  const [isEverywhere, setEverywhere] = useState(false);
  return (
    <FormDialog
      title="Waive findings"
      submit="Create waiver"
      onClose={onClose}
      onSubmit={(values) =>
        api.post("/api/v1/gate-waivers", {
          body: {
            gate: values.text<Schema<"GateKind">>("gate"),
            rule: values.text("rule"),
            resource: values.optional("resource"),
            workspace_id: isEverywhere ? undefined : values.text("workspace_id"),
            reason: values.text("reason"),
            days: values.number("days") ?? DAYS_DEFAULT,
          },
        })
      }
    >
      <p className="muted">
        Matching findings stop blocking runs, starting with the next plan. Existing plans do not change.
      </p>
      <SelectField
        name="gate"
        label="Gate"
        defaultValue={gate}
        options={[
          ["policy", "Policies"],
          ["scan", "Security scan"],
        ]}
      />
      <TextField
        name="rule"
        label="Rule"
        hint="As shown in the finding, such as CKV_AWS_26 or backups/*. * is a wildcard."
        defaultValue={rule}
        mono
        required
      />
      <TextField
        name="resource"
        label="Resource"
        hint="An address, such as module.vpc.*. Leave empty for every resource."
        defaultValue={address ?? undefined}
        mono
      />
      {!isEverywhere && (
        <WorkspacePicker name="workspace_id" label="Workspace" defaultValue={workspaceId} required />
      )}
      <Checkbox
        name="everywhere"
        label="Apply to all workspaces"
        onChange={(event) => setEverywhere(event.target.checked)}
      />
      <TextArea name="reason" label="Reason" hint="Shown beside the finding." rows={2} required />
      <TextField
        name="days"
        label="Days until it expires"
        type="number"
        min={1}
        max={365}
        defaultValue={DAYS_DEFAULT}
        required
      />
    </FormDialog>
  );
}
