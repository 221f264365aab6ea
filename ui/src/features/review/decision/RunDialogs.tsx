import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useGoTo } from "@/app/location";
import { useUnit } from "@/app/user";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Checkbox, TextArea, TextField } from "@/components/Fields";
import { isUploaded } from "@/features/runs/labels";
import { shortSha } from "@/text/format";
import type { DialogProps } from "./Actions";

export function CancelDialog({ run, onClose }: DialogProps): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title="Cancel this run"
      submit="Cancel run"
      dismiss="Keep the run"
      danger
      onClose={onClose}
      onSubmit={(values) =>
        api.post("/api/v1/runs/{id}/cancel", {
          path: { id: run.id },
          body: { reason: values.optional("reason") },
        })
      }
    >
      <p>
        {run.status === "applying" && !run.waiting
          ? "The apply is interrupted and the run fails. Changes that it has made are not rolled back."
          : "The run ends immediately. Nothing is applied."}
      </p>
      <TextField name="reason" label="Reason" maxLength={1_000} autoFocus />
    </FormDialog>
  );
}

/** Repeats a run whose deletions a policy blocked. */
export function AllowDestroyButton({ run }: Pick<DialogProps, "run">): ReactNode {
  return (
    <DialogButton small label="Plan again with deletions">
      {(close) => <RepeatDialog run={run} onClose={close} allowsDestroy />}
    </DialogButton>
  );
}

type RepeatProps = Pick<DialogProps, "run" | "onClose"> & { allowsDestroy?: boolean };

export function RepeatDialog({ run, onClose, allowsDestroy }: RepeatProps): ReactNode {
  const api = useApi();
  const open = useOpenRun();
  const path = { id: run.id };
  async function repeat(at_same_commit: boolean): Promise<void> {
    const reason = run.is_stale ? "Stale plan" : "Variables changed since the plan";
    if (!run.completed_at) await api.post("/api/v1/runs/{id}/cancel", { path, body: { reason } });
    open(
      await api.post("/api/v1/runs/{id}/repeat", {
        path,
        body: { at_same_commit, allow_destroy: allowsDestroy },
      }),
    );
  }
  return (
    <FormDialog
      title={run.command === "drift" ? "Check again" : "Plan again"}
      submit="Start run"
      onClose={onClose}
      onSubmit={(values) => repeat(values.flag("at_same_commit"))}
    >
      <p>
        {run.completed_at ? "Starts" : "Cancels this run and starts"} a new {run.command} run of{" "}
        {isUploaded(run) ? "the same uncommitted code" : <code>{run.branch}</code>} against the current state,
        with the current workspace variables. It keeps this run’s options and one-off variables.
        {allowsDestroy && " The policy against deletions does not block it."}
      </p>
      {run.commit_sha && (
        <Checkbox
          name="at_same_commit"
          label={`Use commit ${shortSha(run.commit_sha)} instead of the latest`}
        />
      )}
    </FormDialog>
  );
}

/** Repeats a run that a gate blocked, with break-glass. */
export function OverrideDialog({ run, onClose }: Pick<DialogProps, "run" | "onClose">): ReactNode {
  const api = useApi();
  const open = useOpenRun();
  return (
    <FormDialog
      title={`Break glass for ${run.workspace_name}`}
      submit="Override and plan again"
      danger
      onClose={onClose}
      onSubmit={async (values) => {
        const body = {
          at_same_commit: values.flag("at_same_commit"),
          break_glass: values.text("break_glass"),
        };
        open(await api.post("/api/v1/runs/{id}/repeat", { path: { id: run.id }, body }));
      }}
    >
      <p>
        For emergencies only. Starts a new {run.command} run with this run’s options and one-off variables,
        and the current workspace variables. It overrides policies, the budget and approval rules, so one
        approval applies its plan. The audit log records your name and reason.
      </p>
      <TextArea name="break_glass" label="Reason" maxLength={1_000} required autoFocus />
      {run.commit_sha && (
        <Checkbox
          name="at_same_commit"
          label={`Use commit ${shortSha(run.commit_sha)} instead of the latest`}
          defaultChecked
        />
      )}
    </FormDialog>
  );
}

export function PromoteDialog({ run, onClose }: DialogProps): ReactNode {
  const api = useApi();
  const open = useOpenRun();
  return (
    <FormDialog
      title="Start an apply"
      submit="Start run"
      onClose={onClose}
      onSubmit={async (values) => {
        const body = { allow_destroy: values.flag("allow_destroy") };
        open(await api.post("/api/v1/runs/{id}/promote", { path: { id: run.id }, body }));
      }}
    >
      <p>
        Starts an apply run with this {isUploaded(run) ? "uncommitted code" : "commit"} and these run
        variables. It plans again and waits for approval.
      </p>
      {run.allow_destroy && <Checkbox name="allow_destroy" label="Deletions are intended" defaultChecked />}
    </FormDialog>
  );
}

export function ReleaseDialog({ run, onClose }: DialogProps): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title="Release this run"
      submit="Release run"
      onClose={onClose}
      onSubmit={() => api.post("/api/v1/runs/{id}/release", { path: { id: run.id } })}
    >
      <p>
        The run starts although its upstream workspace has not applied its change, so it may read old outputs.
      </p>
    </FormDialog>
  );
}

function useOpenRun(): (run: Schema<"Run">) => void {
  const { path } = useUnit();
  const goTo = useGoTo();
  return ({ id }) => goTo(path(`runs/${id}`));
}
