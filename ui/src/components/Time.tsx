import type { ReactNode } from "react";
import { createSignal, useSignal } from "@/api/signal";
import { dateTime, relativeTime } from "@/text/format";

const TICK_MS = 15_000;

const tick = createSignal(0);
setInterval(() => tick.set(tick.get() + 1), TICK_MS);

/** A relative time that stays current, with the exact time as its tooltip. */
export function Time({ at, exact = false }: { at: string | null | undefined; exact?: boolean }): ReactNode {
  useSignal(tick);
  if (!at) return <None />;
  const [relative, absolute] = [relativeTime(at, Date.now()), dateTime(at)];
  return (
    <time className={exact ? undefined : "nowrap"} dateTime={at} title={exact ? relative : absolute}>
      {exact ? absolute : relative}
    </time>
  );
}

/** The placeholder for a missing value. */
export function None(): ReactNode {
  return <span className="muted">—</span>;
}
