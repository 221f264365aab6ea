import type { ReactNode } from "react";
import { useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { LinkButton } from "@/components/Button";
import { Notice, Status } from "@/components/Status";

export const SEVERITIES: Record<Schema<"Severity">, string> = { block: "Block", warn: "Warn", info: "Info" };

export function CheckStatus({ check }: { check: Schema<"PolicyCheck"> }): ReactNode {
  if (check.status === "refused") return <Status tone="danger">Invalid</Status>;
  if (check.status === "passed") return <Status tone="good">Valid</Status>;
  return <Status icon="clock">Validating</Status>;
}

export function PolicyStatus({ policy }: { policy: Schema<"Policy"> }): ReactNode {
  if (!policy.enabled) return <Status icon="dash">Disabled</Status>;
  if (policy.check.status !== "passed") return <CheckStatus check={policy.check} />;
  if (!policy.enforcement.is_evaluated) return <Status tone="warning">Not evaluated</Status>;
  return <Status tone="good">Enabled</Status>;
}

const INPUTS: Record<string, string> = {
  plan: "Plan",
  manifest: "One manifest",
  manifests: "All manifests",
  "hcp-terraform": "HCP Terraform",
  scalr: "Scalr",
  spacelift: "Spacelift",
  gatekeeper: "Gatekeeper",
};
const RUNS: Record<string, string> = { terraform: "Terraform runs", helm: "Helm runs", all: "All runs" };

/** The kind of run that evaluates a policy, and the input that the policy reads. */
export function Applicability({ policy }: { policy: Schema<"Policy"> }): ReactNode {
  const { input, applies_to: runs, is_overridden } = policy.applicability;
  return (
    <>
      {RUNS[runs] ?? runs}
      <p className="muted small">
        Input: {INPUTS[input] ?? input} ({is_overridden ? "overridden in METADATA" : "detected"})
      </p>
    </>
  );
}

/** Says so if an enabled policy cannot block a run. */
export function GateNotice(): ReactNode {
  const unit = useUnit();
  const gate = useRead("/api/v1/policies/gate", {}).data?.enforcement;
  if (!gate?.warning) return null;
  return (
    <Notice
      tone={gate.is_evaluated ? "info" : "warning"}
      actions={
        unit.can("read_integrations") && (
          <LinkButton small href={unit.path("rules", { tab: "gates" })}>
            Gate settings
          </LinkButton>
        )
      }
    >
      {gate.warning}
    </Notice>
  );
}
