// The server's checks of a policy that need not be saved. The OpenAPI document does not type their results.

import { taskResult } from "@/api/actions";
import type { Api } from "@/api/transport";
import type { Schema } from "@/api/types";
import type { Diagnostic } from "@/components/CodeEditor";

export interface Draft {
  rego: string;
  tests_rego: string;
  severity: Schema<"Severity">;
}

export interface Evaluation {
  ok: boolean;
  rules_evaluated: number;
  findings_total: number;
  findings: Pick<Schema<"Finding">, "severity" | "message" | "resource" | "guideline">[];
  /** `policy` is null if the failure is not the policy's fault. */
  errors: { policy: string | null; reason: string }[];
  warnings: { text: string }[];
}

export interface UnitTests {
  ok: boolean;
  /** Why no test could run. */
  reason?: string;
  tests: { name: string; outcome: "passed" | "failed" | "error"; reason?: string | null }[];
}

const EMPTY_PLAN = { format_version: "1.2", planned_values: {}, configuration: {}, resource_changes: [] };

/** Without a run, the policy is only compiled and evaluated against a plan without changes. */
export async function evaluate(api: Api, { rego, severity }: Draft, runId?: string): Promise<Evaluation> {
  const plan = runId ? { run_id: runId } : { plan_json: EMPTY_PLAN };
  const body = { rego, rego_severity: severity, ...plan };
  return taskResult(api, await api.post("/api/v1/policies/test", { body }));
}

export async function runUnitTests(api: Api, { rego, tests_rego }: Draft): Promise<UnitTests> {
  return taskResult(api, await api.post("/api/v1/policies/verify", { body: { rego, tests_rego } }));
}

/** Reads an error such as `policy_test.rego:4: rego_parse_error: unexpected } token`. */
export function locate(reason: string): Diagnostic & { field: "rego" | "tests_rego" } {
  const match = /^policy(_test)?\.rego:(\d+): (?:(?:rego|eval)_\w+_error: )?(.*)$/s.exec(reason);
  if (!match) return { field: "rego", message: reason };
  return { field: match[1] ? "tests_rego" : "rego", line: Number(match[2]), message: match[3] ?? reason };
}
