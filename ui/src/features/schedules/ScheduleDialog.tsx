import { type ReactNode, useId, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { operationOf } from "@/app/operations";
import { useUnit } from "@/app/user";
import { FormDialog } from "@/components/Dialog";
import { Checkbox, Options, SelectField, TextField } from "@/components/Fields";
import type { FormValues } from "@/components/formValues";
import { COMMANDS } from "@/features/runs/labels";

type Command = Schema<"ScheduledCommand">;

const SCHEDULED: Command[] = ["drift", "plan", "apply", "destroy"];

interface Props {
  workspace: Schema<"Workspace">;
  schedule?: Schema<"Schedule">;
  onClose(): void;
}

export function ScheduleDialog({ workspace, schedule, onClose }: Props): ReactNode {
  const api = useApi();
  const { may } = useAccess(workspace);
  const commands = SCHEDULED.filter((command) => may(operationOf(command)));
  const zones = useId();
  const isAdmin = useUnit().can("administer_gates");
  const [chosen, setChosen] = useState(schedule?.command ?? "drift");
  const wasApproving = schedule?.auto_approve && schedule.command === chosen;
  function save(values: FormValues): Promise<unknown> {
    const body = {
      name: values.text("name"),
      command: values.text<Command>("command"),
      cron: values.text("cron"),
      time_zone: values.text("time_zone"),
      auto_approve: values.flag("auto_approve"),
    };
    return schedule
      ? api.patch("/api/v1/schedules/{id}", { path: { id: schedule.id }, body, version: values.version })
      : api.post("/api/v1/workspaces/{id}/schedules", { path: { id: workspace.id }, body });
  }
  return (
    <FormDialog
      title={schedule ? `Edit ${schedule.name}` : "Add schedule"}
      submit="Save schedule"
      version={schedule?.version}
      onSubmit={save}
      onClose={onClose}
    >
      <TextField name="name" label="Name" required autoFocus defaultValue={schedule?.name} />
      <SelectField
        name="command"
        label="Run"
        options={commands.map((command) => [command, COMMANDS[command]])}
        value={chosen}
        onChange={(event) => setChosen(event.target.value as Command)}
        hint="Drift checks replace the business unit's drift interval. An apply or destroy needs approval."
      />
      {operationOf(chosen) === "apply" && (isAdmin || wasApproving) && (
        <Checkbox
          key={chosen}
          name="auto_approve"
          label="Approve automatically"
          defaultChecked={wasApproving}
          hint={`${chosen === "destroy" ? "All resources and their data are destroyed" : "The tracked branch is applied"} without a review. Gates and approval rules still apply. Only an admin can then change the times.`}
        />
      )}
      <TextField
        name="cron"
        label="Cron expression"
        required
        mono
        defaultValue={schedule?.cron}
        hint="Minute, hour, day of month, month and day of week, such as 0 3 * * mon-fri. Or @hourly, @daily, @weekly, @monthly."
      />
      <TextField
        name="time_zone"
        label="Time zone"
        required
        list={zones}
        defaultValue={schedule?.time_zone ?? "UTC"}
      />
      <datalist id={zones}>
        <Options options={["UTC", ...Intl.supportedValuesOf("timeZone")]} />
      </datalist>
    </FormDialog>
  );
}
