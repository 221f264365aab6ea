// The result of each planned change, while the apply runs and afterwards.

import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { loadQuery, POLL_ACTIVE_MS } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import type { IconName } from "@/components/Icon";
import { Status, type Tone } from "@/components/Status";
import { number } from "@/text/format";
import type { Run } from "./queries";

const PAGE_SIZE = 500;

/** `next_cursor` is set if some changes are missing from `items`. */
export type Apply = Schema<"RunProgress">;

const STATUSES: Record<Schema<"ChangeStatus">, [label: string, tone: Tone, icon?: IconName]> = {
  done: ["Done", "good"],
  failed: ["Failed", "danger"],
  unknown: ["Result unknown", "warning"],
  running: ["Running", "info", "running"],
  pending: ["Pending", "neutral", "clock"],
  not_started: ["Not started", "neutral", "dash"],
};

/** Null until the apply has started. */
export function useApply(run: Run): UseQueryResult<Apply | null> {
  const hasEnded = Boolean(run.completed_at);
  return useQuery({
    ...loadQuery<Apply | null>(
      useUnit().slug,
      ["apply", run.id, hasEnded],
      async (api, signal) => {
        const load = (cursor: number) =>
          api.get("/api/v1/runs/{id}/progress", {
            path: { id: run.id },
            query: { cursor, limit: PAGE_SIZE },
            signal,
          });
        let apply = await load(0);
        // Changes move between pages while the apply runs. The first page has the failed and running ones.
        while (hasEnded && apply.has_started && apply.next_cursor) {
          const page = await load(Number(apply.next_cursor));
          apply = { ...page, items: [...apply.items, ...page.items] };
        }
        return apply.has_started ? apply : null;
      },
      {
        enabled:
          ["apply", "destroy"].includes(run.command) &&
          Boolean(run.approved_at && run.plan_summary) &&
          !run.expired?.artifacts,
        poll: hasEnded ? undefined : POLL_ACTIVE_MS,
      },
    ),
    placeholderData: (previous, query) => (query?.queryKey.includes(run.id) ? previous : undefined),
  });
}

export function ChangeStatus({ status }: { status: Schema<"ChangeStatus"> }): ReactNode {
  const [label, tone, icon] = STATUSES[status];
  return <Status {...{ tone, icon }}>{label}</Status>;
}

export function ApplyCounts({ counts }: Pick<Apply, "counts">): ReactNode {
  const statuses = (Object.keys(STATUSES) as (keyof typeof STATUSES)[]).filter((name) => counts[name] > 0);
  if (statuses.length === 0) return null;
  return (
    <p className="row">
      Apply:{" "}
      {statuses.map((status) => {
        const [label, tone, icon] = STATUSES[status];
        return (
          <Status key={status} {...{ tone, icon }}>
            {number(counts[status])} {label.toLowerCase()}{" "}
          </Status>
        );
      })}
    </p>
  );
}
