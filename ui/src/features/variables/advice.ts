// The server's recommendations and warnings for variables.

import { useEffect, useState } from "react";
import { useApi } from "@/api/queries";
import type { Api } from "@/api/transport";
import type { Schema } from "@/api/types";
import { type Declared, supplyOf } from "./declared";
import type { Scope } from "./scopes";

type Draft = Schema<"VariableDraft">;
type Advice = Schema<"VariableAdvice">;

const TYPING_PAUSE_MS = 150;

export async function checkVariables(api: Api, items: Draft[], scope?: Scope): Promise<Advice[]> {
  if (items.length === 0) return [];
  const workspace_id = scope?.kind === "workspace" ? scope.id : undefined;
  const variable_set_id = scope?.kind === "set" ? scope.id : undefined;
  const body = { workspace_id, variable_set_id, items };
  return (await api.post("/api/v1/variables/check", { body })).items;
}

/**
 * The latest advice, which lags behind typing: a form must call {@link checkVariables} before it saves.
 * It is not cached, because drafts can hold secrets. A change of `declared` repeats the check.
 */
export function useAdvice(
  drafts: Draft[],
  scope?: Scope,
  declared?: Declared[],
): { items: Advice[]; hasFailed: boolean } {
  const api = useApi();
  const [advice, setAdvice] = useState<Advice[] | null>([]);
  const request = JSON.stringify({ items: drafts.filter(({ key }) => key), owner: scope });
  const code = JSON.stringify(declared);
  useEffect(() => {
    let isCurrent = true;
    const timer = setTimeout(async () => {
      const { items, owner } = JSON.parse(request) as { items: Draft[]; owner?: Scope };
      const found = await checkVariables(api, items, owner).catch(() => null);
      if (isCurrent) setAdvice(found);
    }, TYPING_PAUSE_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [api, request, code]);
  return { items: advice ?? [], hasFailed: advice === null };
}

export function warningOf(advice: Advice | undefined, wanted: string): string | undefined {
  return advice?.warnings.find(({ code }) => code === wanted)?.message;
}

/** Finds the advice for the stored variable that sets a declared one. */
export function useStoredAdvice(
  workspaceId: string,
  declared: Declared[] = [],
  effective: Schema<"EffectiveVariable">[] = [],
): { adviceOf: (variable: Declared) => Advice | undefined; hasFailed: boolean } {
  function draftOf(variable: Declared): Draft | undefined {
    const supply = supplyOf(variable, effective);
    if (supply.kind !== "variable") return undefined;
    const { key, category, value, is_hcl, is_secret } = supply.variable;
    return { key, category, value, is_hcl, is_secret };
  }
  const drafts = declared.flatMap((variable) => draftOf(variable) ?? []);
  const { items, hasFailed } = useAdvice(drafts, { kind: "workspace", id: workspaceId }, declared);
  function adviceOf(variable: Declared): Advice | undefined {
    const draft = draftOf(variable);
    return items.find(({ key }) => key === draft?.key);
  }
  return { adviceOf, hasFailed };
}
