// What is read from a plan is cached under its approval digest, so a new plan never shows an old plan's data.

import {
  infiniteQueryOptions,
  useInfiniteQuery,
  type UseInfiniteQueryResult,
  useQuery,
  type UseQueryResult,
} from "@tanstack/react-query";
import { apiOf } from "@/api/client";
import { loadQuery, POLL_ACTIVE_MS, POLL_LIST_MS, queryClient, useLoad } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import type { Search } from "@/app/location";
import { useUnit } from "@/app/user";

const CHANGES_PER_PAGE = 50;

export type Run = Schema<"RunDetail">;

export interface Progress {
  run: Run;
  steps: Schema<"Step">[];
  approvals?: Schema<"Approvals">;
}

export type Changes = UseInfiniteQueryResult<{ items: Schema<"PlanChange">[]; total: number }>;

export function hasPlan(run: Run): boolean {
  return Boolean(run.approval_digest ?? run.plan_summary);
}

/** Whether the plan's changes can be loaded. Its summary outlives them. */
export function hasPlanDetails(run: Run): boolean {
  return hasPlan(run) && !run.expired?.artifacts;
}

export function hasNotice(run: Run, code: string): boolean {
  return run.notices.some((notice) => notice.code === code);
}

export function prefetchReview({ unit, id = "" }: Search): Promise<void> {
  return queryClient.prefetchQuery(progressQuery(unit, id));
}

export function useProgress(id: string): UseQueryResult<Progress> {
  return useQuery(progressQuery(useUnit().slug, id));
}

function progressQuery(unit: string | undefined, id: string) {
  return loadQuery<Progress>(
    unit,
    ["run-progress", id],
    async (api, signal) => {
      const options = { path: { id }, signal };
      // The run comes first, so that an ended run never has steps that still run.
      const run = (await api.get("/api/v1/runs/{id}", options)) as Run;
      // The changes load beside the steps, not after the first render.
      if (hasPlanDetails(run) && !queryClient.getQueryState(planQuery(unit, run).queryKey)) {
        void queryClient.prefetchQuery(planQuery(unit, run));
        void queryClient.prefetchQuery(reviewQuery(unit, run));
        void queryClient.prefetchInfiniteQuery(changesQuery(unit, run, {}));
      }
      const [steps, approvals] = await Promise.all([
        api.get("/api/v1/runs/{id}/steps", options),
        run.approval_digest ? api.get("/api/v1/runs/{id}/approvals", options) : undefined,
      ]);
      return { run, steps: steps.items, approvals };
    },
    { poll: (data) => (data && !data.run.completed_at ? POLL_ACTIVE_MS : POLL_LIST_MS) },
  );
}

export function usePlan(run: Run): UseQueryResult<Schema<"PlanView">> {
  return useQuery(planQuery(useUnit().slug, run));
}

function planQuery(unit: string | undefined, run: Run) {
  return loadQuery(
    unit,
    ["plan", run.id, run.approval_digest],
    (api, signal) => api.get("/api/v1/runs/{id}/plan", { path: { id: run.id }, signal }),
    { enabled: hasPlanDetails(run), immutable: true },
  );
}

export function useReview(run: Run): UseQueryResult<Schema<"RunReview">> {
  return useQuery(reviewQuery(useUnit().slug, run));
}

function reviewQuery(unit: string | undefined, run: Run) {
  return loadQuery(
    unit,
    ["run-review", run.id, run.approval_digest],
    (api, signal) => api.get("/api/v1/runs/{id}/review", { path: { id: run.id }, signal }),
    { enabled: hasPlan(run), poll: POLL_LIST_MS },
  );
}

export function changeFilters({ q, action, risk, kind, address }: Search): Search {
  return Object.fromEntries(Object.entries({ q, action, risk, kind, address }).filter(([, value]) => value));
}

export function useChanges(run: Run, filters: Search): Changes {
  return useInfiniteQuery(changesQuery(useUnit().slug, run, filters));
}

function changesQuery(unit: string | undefined, run: Run, filters: Search) {
  return infiniteQueryOptions({
    queryKey: [unit, "plan-changes", run.id, run.approval_digest, filters],
    queryFn: ({ pageParam: cursor, signal }) =>
      apiOf(unit).get("/api/v1/runs/{id}/plan/changes", {
        path: { id: run.id },
        query: { ...filters, cursor, limit: CHANGES_PER_PAGE },
        signal,
      }),
    initialPageParam: 0,
    getNextPageParam: ({ next_cursor }) => (next_cursor ? Number(next_cursor) : undefined),
    select: ({ pages }) => ({ items: pages.flatMap(({ items }) => items), total: pages[0]?.total ?? 0 }),
    placeholderData: (previous, query) =>
      query?.queryKey.includes(run.approval_digest) ? previous : undefined,
    enabled: hasPlanDetails(run),
    staleTime: "static",
  });
}

/** Disabled for users who cannot read logs. They see only the counts in `run.gates`. */
export function useFindings(run: Run): UseQueryResult<Schema<"RunFindings">> {
  return useLoad(
    ["findings", run.id, run.approval_digest, run.gates],
    (api, signal) => api.get("/api/v1/runs/{id}/findings", { path: { id: run.id }, signal }),
    {
      // A failed plan has no results, but may have findings.
      enabled: useAccess(run).may("read_logs") && (run.gates.length > 0 || run.status_reason === "error"),
      // The findings that failed a run can be accepted later.
      immutable: run.status_reason !== "gate_closed",
    },
  );
}

export function useCosts(run: Run): UseQueryResult<Schema<"RunCosts">> {
  return useLoad(
    ["resource-costs", run.id, run.approval_digest],
    (api, signal) => api.get("/api/v1/runs/{id}/costs", { path: { id: run.id }, signal }),
    { enabled: Boolean(run.cost_change) && !run.expired?.artifacts, immutable: true },
  );
}
