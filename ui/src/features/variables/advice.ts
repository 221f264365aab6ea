// The server's recommendations and warnings for variables.

import { useEffect, useState } from "react";
import { useApi } from "@/api/queries";
import type { Api } from "@/api/transport";
import type { Schema } from "@/api/types";
import { type Declared, supplyOf } from "./declared";

type Draft = Schema<"VariableDraft">;
type Advice = Schema<"VariableAdvice">;

const TYPING_PAUSE_MS = 150;

export async function checkVariables(api: Api, items: Draft[], workspace_id?: string): Promise<Advice[]> {
  if (items.length === 0) return [];
  return (await api.post("/api/v1/variables/check", { body: { workspace_id, items } })).items;
}

/**
 * The latest advice, which lags behind typing: a form must call {@link checkVariables} before it saves.
 * It is not cached, because drafts can hold secrets. A change of `declared` repeats the check.
 */
export function useAdvice(drafts: Draft[], workspaceId?: string, declared?: Declared[]): Advice[] {
  const api = useApi();
  const [advice, setAdvice] = useState<Advice[]>([]);
  const request = JSON.stringify(drafts.filter(({ key }) => key));
  const code = JSON.stringify(declared);
  useEffect(() => {
    let isCurrent = true;
    const timer = setTimeout(async () => {
      const found = await checkVariables(api, JSON.parse(request) as Draft[], workspaceId).catch(() => []);
      if (isCurrent) setAdvice(found);
    }, TYPING_PAUSE_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [api, request, workspaceId, code]);
  return advice;
}

export function warningOf(advice: Advice | undefined, wanted: string): string | undefined {
  return advice?.warnings.find(({ code }) => code === wanted)?.message;
}

/** Finds the advice for the stored variable that sets a declared one. */
export function useStoredAdvice(
  workspaceId: string,
  declared: Declared[] = [],
  effective: Schema<"EffectiveVariable">[] = [],
): (variable: Declared) => Advice | undefined {
  function draftOf(variable: Declared): Draft | undefined {
    const supply = supplyOf(variable, effective);
    if (supply.kind !== "variable") return undefined;
    const { key, category, value, is_hcl, is_secret } = supply.variable;
    return { key, category, value, is_hcl, is_secret };
  }
  const drafts = declared.flatMap((variable) => draftOf(variable) ?? []);
  const advice = useAdvice(drafts, workspaceId, declared);
  return (variable) => {
    const draft = draftOf(variable);
    return advice.find(({ key }) => key === draft?.key);
  };
}
