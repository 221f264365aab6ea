import type { Schema } from "@/api/types";
import type { FormValues } from "@/components/formValues";
import { describeSelector, readSelector } from "@/features/access/selectors";

type Limits = Pick<Schema<"ApprovalRule">, "environment" | "selector">;

/** An approval rule's environment and selector as one selector. Undefined if neither limits the rule. */
export function selectorOf({ environment, selector }: Limits): Schema<"Selector"> | undefined {
  const both = { ...selector, ...(environment ? { environments: [environment] } : {}) };
  return ["", "all workspaces"].includes(describeSelector(both)) ? undefined : both;
}

/** The limits that `SelectorFields` holds. One environment is sent as `environment`. */
export function readLimits(values: FormValues): Limits {
  const { environments = [], ...rest } = readSelector(values);
  const environment = environments.length === 1 ? environments[0] : undefined;
  const selector = selectorOf({ selector: environment ? rest : { ...rest, environments } });
  return { environment: environment ?? null, selector: selector ?? null };
}
