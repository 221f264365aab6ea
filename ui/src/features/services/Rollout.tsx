import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { TextField } from "@/components/Fields";
import { Notice } from "@/components/Status";
import { Time } from "@/components/Time";
import { count, words } from "@/text/format";
import { type Service, versionOf } from "./catalog";
import { FleetInstanceLink } from "./names";
import { type Look, LookStatus } from "./statuses";

interface Props {
  fleet: Schema<"FleetService">;
}

const STATUSES: Record<string, Look> = {
  halted: ["Halted", "danger", "blocked"],
  retired: ["Retired", "neutral", "dash"],
  rolling: ["Rolling out", "info", "clock"],
  up_to_date: ["Up to date", "good"],
};

export function RolloutStatus({ fleet: { status } }: Props): ReactNode {
  return <LookStatus look={STATUSES[status] ?? [words(status), "warning"]} />;
}

/** Why a rollout is paused or halted. */
export function RolloutNotice({ fleet: { service_type, rollout } }: Props): ReactNode {
  const { state, reason, instance_id, changed_at } = rollout;
  if (state === "rolling") return null;
  return (
    <Notice
      tone={state === "halted" ? "danger" : "warning"}
      title={
        <>
          The rollout of {service_type} {state === "halted" ? "halted" : "was paused"}{" "}
          <Time at={changed_at} />
        </>
      }
    >
      <div className="stack tight">
        {reason && (state === "halted" ? <pre className="prose">{reason}</pre> : <p>{reason}</p>)}
        {instance_id && (
          <p>
            The upgrade of <FleetInstanceLink id={instance_id} /> failed. Fix the catalog or restore an
            earlier version, then resume. A halt does not stop new orders, which get the version in the
            catalog.
          </p>
        )}
      </div>
    </Notice>
  );
}

export function RolloutButton({ fleet, service }: Props & { service: Service }): ReactNode {
  const api = useApi();
  const { service_type: name, rollout, behind, held } = fleet;
  const [action, label] =
    rollout.state === "rolling" ? (["pause", "Pause"] as const) : (["resume", "Resume"] as const);
  // The key closes an open dialog if another user pauses or resumes, so that it never does the opposite.
  return (
    <DialogButton key={action} label={label} aria-label={`${label} ${name}`}>
      {(close) => (
        <FormDialog
          title={`${label} the rollout of ${name}`}
          submit={`${label} rollout`}
          onSubmit={(values) =>
            api.post(`/api/v1/catalog/{service}/${action}`, {
              path: { service: name },
              body: { reason: values.optional("reason") },
            })
          }
          onClose={close}
        >
          {action === "pause" ? (
            <p>No new upgrade starts until the rollout is resumed. Upgrades in progress finish.</p>
          ) : (
            <p>
              {count(behind - held, "instance")} will be upgraded to version <code>{versionOf(service)}</code>
              {service.maintenance_window && " during the maintenance window"}.
              {rollout.state === "halted" && " The instance that failed is upgraded first."}
            </p>
          )}
          <TextField name="reason" label="Reason" maxLength={500} hint="Recorded in the audit log." />
        </FormDialog>
      )}
    </DialogButton>
  );
}
