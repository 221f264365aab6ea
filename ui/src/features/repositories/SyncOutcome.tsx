import { type ReactNode, useEffect } from "react";
import { queryClient, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { Await } from "@/components/Await";
import { Notice, Status } from "@/components/Status";
import { count, sentence } from "@/text/format";

const POLL_MS = 1_000;

/** The result of a sync task, which the OpenAPI document leaves untyped. */
interface SyncResult {
  runs_started: number;
  error?: string | null;
  webhook_error?: string | null;
  show_diffs?: boolean;
  is_private?: boolean | null;
}

const isFinished = (task?: Schema<"TaskView">) =>
  Boolean(task && !["queued", "running"].includes(task.status));

interface Props {
  taskId: string;
  /** If the task also registers a webhook: how to add it manually, should that fail. */
  manualSetup?: ReactNode;
  /** Whether to say what pull request comments show. */
  explainsDiffs?: boolean;
}

/** Follows a sync task, and shows what it did. */
export function SyncOutcome({ taskId, manualSetup, explainsDiffs }: Props): ReactNode {
  const query = useRead(
    "/api/v1/tasks/{id}",
    { path: { id: taskId } },
    { poll: (task) => !isFinished(task) && POLL_MS },
  );
  const hasFinished = isFinished(query.data);
  useEffect(() => {
    if (hasFinished) void queryClient.invalidateQueries();
  }, [hasFinished]);
  return (
    <div className="stack" role="status">
      <Await query={query}>
        {(task) =>
          task.status === "done" ? (
            <>
              <Result result={task.result as SyncResult} manualSetup={manualSetup} />
              {explainsDiffs && <Diffs {...(task.result as SyncResult)} />}
            </>
          ) : hasFinished ? (
            <Notice tone="danger" title="The sync did not finish">
              {task.last_error ?? `The task ended as ${task.status}.`}
            </Notice>
          ) : (
            <div>
              <Status tone="info" icon="running">
                Syncing…
              </Status>
              {task.last_error && <p className="muted prose">Retrying after an error: {task.last_error}</p>}
            </div>
          )
        }
      </Await>
    </div>
  );
}

function Diffs({ is_private: isPrivate, show_diffs: showsDiffs }: SyncResult): ReactNode {
  if (typeof isPrivate !== "boolean") return null;
  if (!isPrivate) return <p className="muted">The repository is public, so comments show counts only.</p>;
  return (
    <p className="muted">
      Comments {showsDiffs ? "show" : "omit"} attribute diffs and error details. You can change this in the
      repository’s settings.
    </p>
  );
}

function Result({ result, manualSetup }: { result: SyncResult; manualSetup: ReactNode }): ReactNode {
  const started =
    result.runs_started > 0 ? `Started ${count(result.runs_started, "run")}.` : "No run was started.";
  return (
    <>
      {result.webhook_error ? (
        <Notice tone="warning" title="The webhook could not be registered">
          <p className="prose">{sentence(result.webhook_error)}</p>
          {manualSetup}
        </Notice>
      ) : (
        manualSetup && <Notice tone="good">The webhook is registered.</Notice>
      )}
      {result.error ? (
        <Notice tone="danger" title="The sync failed or was incomplete">
          <p className="prose">{sentence(result.error)}</p>
          <p>{started}</p>
        </Notice>
      ) : (
        <Notice tone="good">Synced. {started}</Notice>
      )}
    </>
  );
}
