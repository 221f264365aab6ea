import type { ReactNode } from "react";
import { useApi, usePages } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { operationOf } from "@/app/operations";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { ActionButton, DialogButton, FormDialog } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Menu } from "@/components/Menu";
import { Section } from "@/components/Page";
import { Status } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { HeldApplies } from "@/features/runs/HeldApplies";
import { COMMANDS } from "@/features/runs/labels";
import { ScheduleDialog } from "./ScheduleDialog";

type Props = { schedule: Schema<"Schedule"> };

export function SchedulesTab({ workspace }: { workspace: Schema<"Workspace"> }): ReactNode {
  const { may } = useAccess(workspace);
  const canEdit = may("plan");
  const query = usePages("/api/v1/workspaces/{id}/schedules", { path: { id: workspace.id } });
  return (
    <Section
      title="Schedules"
      description="Recurring plans, drift checks, applies and destroys. A scheduled run is skipped while the previous one is active."
      actions={
        canEdit && (
          <DialogButton label="Add schedule" icon="plus">
            {(close) => <ScheduleDialog workspace={workspace} onClose={close} />}
          </DialogButton>
        )
      }
    >
      <PagedTable
        label="Schedules"
        query={query}
        rowKey={({ id }) => id}
        managed={{ within: workspace.id }}
        empty={<Empty title="No schedules">A schedule starts runs at times that you choose.</Empty>}
        columns={[
          { header: "Name", cell: (row) => row.name },
          {
            header: "Run",
            cell: (row) => (
              <>
                {COMMANDS[row.command]}
                {row.auto_approve && <div className="muted small">Approves automatically</div>}
              </>
            ),
          },
          {
            header: "When",
            secondary: true,
            cell: (row) => (
              <>
                <code className="nowrap">{row.cron}</code>
                <div className="muted small">{row.time_zone}</div>
              </>
            ),
          },
          { header: "Next", cell: (row) => <Next schedule={row} /> },
          { header: "Last", secondary: true, cell: (row) => <Last schedule={row} /> },
          canEdit && {
            header: "",
            cell: (row) => may(operationOf(row.command)) && <Actions workspace={workspace} schedule={row} />,
          },
        ]}
      />
    </Section>
  );
}

/** In the schedule's time zone, so that the times can be checked against the expression. */
function Next({ schedule: { enabled, next_times, time_zone } }: Props): ReactNode {
  if (!enabled) return <Status icon="dash">Paused</Status>;
  const format = new Intl.DateTimeFormat(undefined, {
    weekday: "short",
    year: "numeric",
    month: "short",
    day: "numeric",
    hour: "2-digit",
    minute: "2-digit",
    timeZoneName: "short",
    timeZone: knownZone(time_zone),
  });
  return (
    <>
      <Time at={next_times[0]} />
      {next_times.map((time) => (
        <div key={time} className="muted small">
          {format.format(new Date(time))}
        </div>
      ))}
    </>
  );
}

/** The server's time zone database can be newer than the browser's. */
function knownZone(timeZone: string): string {
  try {
    return new Intl.DateTimeFormat(undefined, { timeZone }).resolvedOptions().timeZone;
  } catch {
    return "UTC";
  }
}

function Last({ schedule: { last } }: Props): ReactNode {
  const { path } = useUnit();
  if (!last) return <None />;
  return (
    <>
      {last.run_id ? (
        <Link href={path(`runs/${last.run_id}`)}>Started a run</Link>
      ) : (
        <Status tone="warning">Skipped</Status>
      )}{" "}
      <Time at={last.due_at} />
      {last.refusal && <div className="muted small">{last.refusal}</div>}
    </>
  );
}

function Actions({ workspace, schedule }: Props & { workspace: Schema<"Workspace"> }): ReactNode {
  const api = useApi();
  const { id, name, enabled, version } = schedule;
  const toggle = enabled ? "Pause" : "Resume";
  const save = () =>
    api.patch("/api/v1/schedules/{id}", { path: { id }, body: { enabled: !enabled }, version });
  const held = (
    <HeldApplies filter={{ schedule_id: id }}>This approved apply will end without beginning:</HeldApplies>
  );
  return (
    <div className="row">
      {enabled && schedule.auto_approve ? (
        <DialogButton label="Pause" aria-label={`Pause ${name}`}>
          {(close) => (
            <FormDialog title={`Pause ${name}?`} submit="Pause schedule" onSubmit={save} onClose={close}>
              <p>The schedule starts and approves no runs until you resume it.</p>
              {held}
            </FormDialog>
          )}
        </DialogButton>
      ) : (
        <ActionButton label={toggle} aria-label={`${toggle} ${name}`} onAction={save} />
      )}
      <Menu
        label={`Actions for ${name}`}
        entries={[
          {
            label: "Edit",
            dialog: (close) => <ScheduleDialog {...{ workspace, schedule }} onClose={close} />,
          },
          {
            label: "Delete",
            dialog: (close) => (
              <FormDialog
                title={`Delete ${name}?`}
                submit="Delete schedule"
                danger
                onSubmit={() => api.delete("/api/v1/schedules/{id}", { path: { id } })}
                onClose={close}
              >
                <p>Runs that it has started continue, but an apply that it approved does not begin.</p>
                {held}
              </FormDialog>
            ),
          },
        ]}
      />
    </div>
  );
}
