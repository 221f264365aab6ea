import { useId, useState } from "react";
import { useLoad } from "@/api/queries";
import type { Api } from "@/api/transport";
import type { Schema } from "@/api/types";
import {
  append,
  CHARACTER_BYTES_MAX,
  emptyLog,
  type Log,
  PAGE_BYTES,
  prepend,
  readChunk,
  type ReadPage,
} from "./log";

/** The most that loads between two renders. */
const BATCH_BYTES = 8 * PAGE_BYTES;

export function pageReader(api: Api, id: string, position: number, signal?: AbortSignal): ReadPage {
  return (offset, limit) =>
    api.get("/api/v1/runs/{id}/logs", { path: { id }, query: { position, offset, limit }, signal });
}

interface LogLoader {
  log: Log;
  isLoadingEarlier: boolean;
  /** Loads the log back to a byte offset. */
  loadFrom(offset: number): void;
  error: unknown;
  retry(): void;
}

/** Loads the end of one attempt's log, and then whatever `log_bytes` grows by. */
export function useLog(runId: string, { position, log_bytes: size }: Schema<"Step">): LogLoader {
  const reader = useId();
  const [log, setLog] = useState(() => emptyLog(Math.max(0, size - PAGE_BYTES)));
  const [wanted, setWanted] = useState(log.start);
  const read = (start: number, end: number) => (api: Api, signal: AbortSignal) =>
    readChunk(pageReader(api, runId, position, signal), start, end);

  // Growth must not restart a request, except if the log ended inside a character.
  const later = useLoad(
    ["log", reader, "after", log.end, Math.min(size - log.end, CHARACTER_BYTES_MAX)],
    read(log.end, Math.min(size, log.end + BATCH_BYTES)),
    { enabled: size > log.end, immutable: true },
  );
  const isLoadingEarlier = wanted < log.start;
  const earlier = useLoad(
    ["log", reader, "before", log.start],
    read(Math.max(wanted, log.start - BATCH_BYTES), log.start),
    { enabled: isLoadingEarlier, immutable: true },
  );
  if (later.data && later.data.end > log.end) setLog(append(log, later.data));
  else if (earlier.data && earlier.data.end >= log.start) setLog(prepend(log, earlier.data));

  return {
    log,
    isLoadingEarlier,
    loadFrom: (offset) => setWanted((current) => Math.max(0, Math.min(current, offset))),
    error: later.error ?? earlier.error ?? later.failureReason ?? earlier.failureReason,
    retry: () => void (later.failureReason ? later : earlier).refetch(),
  };
}
