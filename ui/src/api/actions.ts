import { useRef, useState } from "react";
import { isTemporary } from "./errors";
import { queryClient } from "./queries";
import type { Api } from "./transport";
import type { Schema } from "./types";

const TASK_POLL_MS = 500;
const TASK_POLL_MAX_MS = 3_000;

export interface Action<Args extends unknown[]> {
  /** Does nothing while an earlier call is pending, and never throws. */
  run(...args: Args): Promise<void>;
  isPending: boolean;
  error: unknown;
  clearError(): void;
}

/** Runs a change, then reloads what is on screen. Neither its input nor its result is cached. */
export function useAction<Args extends unknown[]>(perform: (...args: Args) => unknown): Action<Args> {
  const [isPending, setPending] = useState(false);
  const [error, setError] = useState<unknown>();
  // State updates too late for the second click of a double click.
  const isRunning = useRef(false);
  async function run(...args: Args): Promise<void> {
    if (isRunning.current) return;
    isRunning.current = true;
    setPending(true);
    setError(undefined);
    try {
      await perform(...args);
      await queryClient.invalidateQueries();
    } catch (failure) {
      setError(failure);
      // A refusal often means that the page is out of date.
      void queryClient.invalidateQueries();
    }
    isRunning.current = false;
    setPending(false);
  }
  return { run, isPending, error, clearError: () => setError(undefined) };
}

/** Waits for a task and returns its result, whose type depends on the task's kind. */
export async function taskResult<T>(api: Api, { task_id }: Schema<"TaskAccepted">): Promise<T> {
  for (let delay = TASK_POLL_MS; ; delay = Math.min(delay * 1.2, TASK_POLL_MAX_MS)) {
    const task = await api.get("/api/v1/tasks/{id}", { path: { id: task_id } }).catch((error: unknown) => {
      if (!isTemporary(error)) throw error;
    });
    if (task?.status === "done") return task.result as T;
    if (task && task.status !== "queued" && task.status !== "running") {
      throw new Error(task.last_error ?? `The task ended as ${task.status}.`);
    }
    await new Promise((resolve) => setTimeout(resolve, delay));
  }
}
