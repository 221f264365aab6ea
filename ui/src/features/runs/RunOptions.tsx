import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { Checkbox, SelectField, TextArea, TextField } from "@/components/Fields";
import { FieldRow, Folded } from "@/components/Folded";
import type { FormValues } from "@/components/formValues";

interface Props {
  command: Schema<"RunCommand">;
  isTerraform: boolean;
  /** Approving an empty plan automatically needs permission to approve. */
  mayApprove: boolean;
  /** The initial text of the Replace field. */
  replace?: string;
}

/** The options that apply to a command. */
export function RunOptions({ command, isTerraform, mayApprove, replace }: Props): ReactNode {
  const applies = command === "apply" || command === "destroy";
  const canCreate = command === "apply" || command === "plan";
  if (command === "drift" && !isTerraform) return null;
  return (
    <Folded title="More options" open={Boolean(replace)}>
      {isTerraform && command !== "drift" && (
        <>
          <TextArea
            name="targets"
            label="Targets"
            hint="Limits the run to these resources and their dependencies. One address per line."
            rows={2}
            mono
          />
          <TextArea
            name="exclude"
            label="Exclude"
            hint="OpenTofu only. Skips these resources and their dependents. One address per line."
            rows={2}
            mono
          />
          {canCreate && (
            <TextField
              name="invoke"
              label="Invoke action"
              hint="Terraform only. Runs this action instead of changing resources."
              placeholder="action.TYPE.NAME"
              mono
            />
          )}
          {canCreate && (
            <TextArea
              name="replace"
              label="Replace"
              defaultValue={replace}
              hint="Destroys and recreates these resources. One address per line."
              rows={2}
              mono
            />
          )}
          <SelectField
            name="refresh"
            label="Refresh"
            options={[
              ["", "Refresh the state, then plan"],
              ["skip", "Skip the refresh"],
              ...(canCreate ? [["only", "Refresh only: change no resources"] as const] : []),
            ]}
          />
        </>
      )}
      {isTerraform && (
        <FieldRow>
          <TextField
            name="parallelism"
            label="Parallelism"
            type="number"
            min={1}
            max={256}
            placeholder="10"
          />
          {applies && (
            <TextField
              name="lock_timeout_seconds"
              label="Lock timeout in seconds"
              type="number"
              min={0}
              max={3600}
              placeholder="0"
            />
          )}
        </FieldRow>
      )}
      {applies && mayApprove && (
        <SelectField
          name="auto_approve_if_no_changes"
          label="If the plan has no changes"
          options={[
            ["", "Wait for approval"],
            ["apply", "Approve and apply automatically"],
            ["skip", "Approve automatically and skip the apply"],
          ]}
        />
      )}
      {canCreate && (
        <Checkbox
          name="allow_destroy"
          label="Deletions are intended"
          hint="For policies that refuse plans that destroy resources."
        />
      )}
    </Folded>
  );
}

export function runOptions(values: FormValues): Partial<Schema<"CreateRun">> {
  const [refresh, withoutChanges] = [values.text("refresh"), values.text("auto_approve_if_no_changes")];
  return {
    allow_destroy: values.flag("allow_destroy"),
    auto_approve_if_no_changes: withoutChanges !== "",
    auto_approve_skip_apply: withoutChanges === "skip",
    selection: { exclude: values.lines("exclude"), invoke: values.optional("invoke") },
    options: {
      targets: values.lines("targets"),
      replace: values.lines("replace"),
      refresh: refresh === "skip" ? false : undefined,
      refresh_only: refresh === "only",
      parallelism: values.number("parallelism"),
      lock_timeout_seconds: values.number("lock_timeout_seconds"),
    },
  };
}
