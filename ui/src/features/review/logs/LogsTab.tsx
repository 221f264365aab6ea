import type { ReactNode } from "react";
import { hasStatus } from "@/api/errors";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { Empty } from "@/components/Await";
import { ActionButton } from "@/components/Dialog";
import { downloadText, downloadUrl } from "@/components/download";
import { Checkbox, Options } from "@/components/Fields";
import form from "@/components/Form.module.css";
import { Notice, Status } from "@/components/Status";
import { stepLabel } from "@/features/runs/labels";
import { bytes, duration, sentence } from "@/text/format";
import { readChunk } from "./log";
import styles from "./Logs.module.css";
import { StepLog } from "./StepLog";
import { pageReader } from "./useLog";

type Step = Schema<"Step">;

const STATUSES: Record<Step["status"], ReactNode> = {
  pending: <Status icon="clock">Not started</Status>,
  running: (
    <Status tone="info" icon="running">
      Running
    </Status>
  ),
  succeeded: <Status tone="good">Succeeded</Status>,
  failed: <Status tone="danger">Failed</Status>,
  skipped: <Status icon="dash">Skipped</Status>,
};

const WITHOUT_OUTPUT: Record<Step["status"], string> = {
  pending: "This step has not started",
  running: "No output yet",
  succeeded: "This step printed nothing",
  failed: "This step failed without output",
  skipped: "This step was skipped",
};

/** Only for users who can read logs. */
export function LogsTab({ run, steps }: { run: Schema<"RunDetail">; steps: Step[] }): ReactNode {
  const api = useApi();
  const [search, setSearch] = useSearch();
  const step = steps.find(({ position }) => String(position) === search.step) ?? defaultStep(run, steps);
  if (run.expired?.logs) return <Empty title="The logs have expired" />;
  if (!step) return <Empty title="No logs yet">Logs appear when the run starts.</Empty>;
  const choose = (position: string) => void setSearch({ tab: "logs", step: position });

  async function download({ position, log_bytes }: Step): Promise<void> {
    const path = { id: run.id, kind: `log-${position}` };
    try {
      downloadUrl(await api.get("/api/v1/runs/{id}/artifacts/{kind}", { path, query: { redirect: false } }));
    } catch (error) {
      // A log has a download URL only some time after its run has ended.
      if (!hasStatus(error, 409)) throw error;
      const { text } = await readChunk(pageReader(api, run.id, position), 0, log_bytes);
      downloadText(`${run.id}-step-${position}.log`, [text]);
    }
  }

  const options = steps
    .filter(
      (other) => other === step || other.log_bytes > 0 || (other.started_at && other.phase !== "approval"),
    )
    .map(
      ({ position, name, status }) =>
        [String(position), status === "failed" ? `${stepLabel(name)} (failed)` : stepLabel(name)] as const,
    );
  return (
    <>
      <div className="row spread">
        <div className="row">
          <select
            className={`${form.control} ${form.filter}`}
            aria-label="Step"
            value={step.position}
            onChange={(event) => choose(event.target.value)}
          >
            <Options options={options} />
          </select>
          {STATUSES[step.status]}
          <span className="muted">
            {[
              step.duration_seconds && duration(step.duration_seconds),
              step.log_bytes && bytes(step.log_bytes),
            ]
              .filter(Boolean)
              .join(" · ")}
          </span>
        </div>
        {step.log_bytes > 0 && (
          <div className="row">
            <Checkbox
              name="wrap"
              label="Wrap lines"
              checked={search.wrap !== "off"}
              onChange={({ target }) => void setSearch({ tab: "logs", wrap: target.checked ? "" : "off" })}
            />
            <div className={styles.widthSwitch}>
              <Checkbox
                name="width"
                label="Full width"
                checked={search.width === "full"}
                onChange={({ target }) =>
                  void setSearch({ tab: "logs", width: target.checked ? "full" : "" })
                }
              />
            </div>
            <ActionButton icon="download" label="Download" onAction={() => download(step)} />
          </div>
        )}
      </div>
      {step.attempt > 1 && (
        <Notice role="status">
          This is attempt {step.attempt}. The logs of earlier attempts are not kept.
        </Notice>
      )}
      {warningsOf(step).map((warning, index) => (
        <Notice key={index} tone="warning">
          {sentence(warning)}
        </Notice>
      ))}
      {step.log_bytes > 0 ? (
        <StepLog
          key={`${run.id}/${step.position}/${step.attempt}`}
          runId={run.id}
          step={step}
          onRead={() => choose(String(step.position))}
        />
      ) : (
        <Empty title={WITHOUT_OUTPUT[step.status]} />
      )}
    </>
  );
}

function warningsOf({ summary }: Step): string[] {
  const warnings = (summary as { warnings?: unknown } | null | undefined)?.warnings;
  return Array.isArray(warnings) ? warnings.filter((warning) => typeof warning === "string") : [];
}

function defaultStep(run: Schema<"Run">, steps: Step[]): Step | undefined {
  const started = steps.filter(({ phase, started_at }) => started_at && phase !== "approval");
  const active = started.find(({ status }) => status === "running" || status === "failed");
  const last = started.at(-1);
  if (active || !(run.completed_at || run.status === "awaiting_approval")) return active ?? last;
  // The plan or the apply itself prints the most.
  return started.filter(({ phase }) => phase === last?.phase).sort((a, b) => b.log_bytes - a.log_bytes)[0];
}
