import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { Status } from "@/components/Status";
import { count, number } from "@/text/format";
import type { Run } from "../queries";

type Gate = Schema<"GateResult">;

export const GATES: Record<Schema<"GateKind">, string> = { scan: "Scan", policy: "Policy", budget: "Budget" };

export function inOrder<T extends Gate>(gates: T[]): T[] {
  return Object.keys(GATES).flatMap((kind) => gates.filter(({ gate }) => gate === kind));
}

export function isBlocking({ gate, mode, verdict }: Gate, run: Run): boolean {
  const isOverridden = Boolean(run.break_glass) && gate !== "scan";
  return mode === "enforce" && (verdict === "violated" || verdict === "broken") && !isOverridden;
}

export function isUnchecked({ planned_at, command, gates }: Run): boolean {
  return Boolean(planned_at) && command !== "drift" && gates.every(({ verdict }) => verdict === "off");
}

/** Explains a run that `isUnchecked`. */
export function GatesOff(): ReactNode {
  const { can, path } = useUnit();
  return (
    <>
      No scan, policy or budget gate was on for this run.{" "}
      {can("read_integrations") && <Link href={path("rules", { tab: "gates" })}>Open Gates</Link>}
    </>
  );
}

/** Waived findings and notes are not counted. */
export function countFindings({ gates }: Run): number {
  return gates.reduce((sum, { counts }) => sum + counts.block + counts.warn, 0);
}

export function GateStatus({ gate, run }: { gate: Gate; run: Run }): ReactNode {
  const { verdict, counts, mode } = gate;
  if (verdict === "off") return <Status icon="dash">Off</Status>;
  if (verdict === "passed") {
    return <Status tone="good">Passed{counts.waived > 0 && `, ${number(counts.waived)} waived`}</Status>;
  }
  if (verdict === "warned")
    return <Status tone="warning">{count(counts.warn, "finding")}, not blocking</Status>;
  const problem = verdict === "broken" ? "Did not complete" : count(counts.block, "finding");
  return isBlocking(gate, run) ? (
    <Status tone="danger" icon="blocked">
      {problem}
    </Status>
  ) : (
    <Status tone="warning">
      {problem}, {mode === "enforce" ? "overridden" : "not enforced"}
    </Status>
  );
}
