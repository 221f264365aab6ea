import { type InfiniteData, useInfiniteQuery, type UseInfiniteQueryResult } from "@tanstack/react-query";
import { POLL_ACTIVE_MS, POLL_LIST_MS, useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";

const PAGE_SIZE = 200;

/** The totals and the workspaces with a status. `usePages` would drop the totals. */
export function useDriftSummary(
  status?: Schema<"DriftStatus">,
): UseInfiniteQueryResult<InfiniteData<Schema<"DriftSummary">>> {
  const api = useApi();
  return useInfiniteQuery({
    queryKey: [useUnit().slug, "drift summary", status],
    queryFn: ({ pageParam: cursor, signal }) =>
      api.get("/api/v1/drift/summary", { query: { drift_status: status, limit: PAGE_SIZE, cursor }, signal }),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: (page) => page.next_cursor,
    refetchInterval: ({ state: { data } }) =>
      (data?.pages[0]?.workspaces_checking ? POLL_ACTIVE_MS : POLL_LIST_MS) * (data?.pages.length ?? 1),
  });
}
