import type { UseQueryResult } from "@tanstack/react-query";
import { use, useEffect } from "react";
import { taskResult } from "@/api/actions";
import { queryClient, UnitSlug, useLoad, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { type Declared, missingOf } from "./declared";

export type Code = UseQueryResult<Schema<"Declarations">>;

const FRESH_MS = 5_000;

/** What the workspace's code declares. It contacts the Git server, so it reloads when a view opens, not after each change. */
export function useDeclarations(id: string, enabled = true): Code {
  const unit = use(UnitSlug);
  const code = useLoad(
    ["declarations", id],
    async (api) => {
      const task = await api.post("/api/v1/workspaces/{id}/declarations", { path: { id } });
      const found = await taskResult<Schema<"Declarations">>(api, task);
      // The task updates whether the state must be adopted.
      void queryClient.invalidateQueries({ queryKey: [unit, "/api/v1/workspaces/{id}"] });
      return found;
    },
    { immutable: true, enabled },
  );
  const { refetch } = code;
  useEffect(() => {
    const readAt = queryClient.getQueryState([unit, "declarations", id])?.dataUpdatedAt;
    if (readAt && Date.now() - readAt > FRESH_MS) void refetch({ cancelRefetch: false });
  }, [unit, id, refetch]);
  return code;
}

/** Waits until the code is read. Undefined if that fails. */
export async function loadedCode(code: Code): Promise<Code["data"]> {
  return code.data ?? (await code.refetch({ cancelRefetch: false })).data;
}

export interface Requirements {
  code: Code;
  effective?: Schema<"EffectiveVariable">[];
  /** The required variables without a value. Undefined until they are known. */
  missing?: Declared[];
  /** Why `missing` may be wrong. */
  problems: string[];
}

export function useRequirements(id: string): Requirements {
  const code = useDeclarations(id);
  const stored = useRead("/api/v1/workspaces/{id}/variables/effective", { path: { id } });
  const effective = stored.data?.items;
  const error = code.error ?? stored.error;
  return {
    code,
    effective,
    missing: code.data && effective && missingOf(code.data.variables, effective),
    problems: error ? [error.message] : (code.data?.problems ?? []),
  };
}
