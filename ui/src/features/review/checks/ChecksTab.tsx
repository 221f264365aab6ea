import type { ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { Await, Empty } from "@/components/Await";
import { SearchFilter } from "@/components/Filters";
import { Restricted } from "@/features/access/AccessLink";
import { sentence } from "@/text/format";
import { type Run, useFindings } from "../queries";
import { Findings } from "./Findings";
import styles from "./Checks.module.css";
import { GATES, GatesOff, GateStatus, inOrder, isBlocking, isUnchecked } from "./gates";
import { NextSteps } from "./NextSteps";

/** Fewer findings are quicker to read than to search. */
const SEARCH_FROM = 4;
const MODES: Record<Schema<"GateMode">, string> = { enforce: "Enforced", warn: "Reports only", off: "" };

export default function ChecksTab({ run }: { run: Run }): ReactNode {
  const { may } = useAccess(run);
  const reports = useFindings(run);
  if (isUnchecked(run)) {
    return (
      <Empty title="No gates ran">
        <GatesOff />
      </Empty>
    );
  }
  if (run.gates.length === 0 && !reports.isLoading && !reports.data?.items.length) {
    return run.completed_at ? (
      <Empty title="No results">The run ended before its gates reported a result.</Empty>
    ) : (
      <Empty title="No results yet">The scan, policies and the budget are checked while planning.</Empty>
    );
  }
  const blocking = run.gates.filter((gate) => isBlocking(gate, run));
  const section = (gate: Schema<"GateResult">, findings?: ReactNode) => (
    <section key={gate.gate} aria-label={GATES[gate.gate]}>
      <div className={styles.gate}>
        <h2>{GATES[gate.gate]}</h2>
        <GateStatus gate={gate} run={run} />
        <span className="muted small">{MODES[gate.mode]}</span>
      </div>
      {gate.reason && <p className={styles.note}>{sentence(gate.reason)}</p>}
      {findings}
    </section>
  );
  if (run.expired?.artifacts) return inOrder(run.gates).map((gate) => section(gate));
  return (
    <>
      {blocking.length > 0 && <NextSteps run={run} gates={blocking} />}
      {may("read_logs") ? (
        <Await query={reports}>
          {({ items: reports, file_urls: urls }) => (
            <>
              {reports.flatMap(({ findings }) => findings).length >= SEARCH_FROM && (
                <SearchFilter name="finding" label="Search findings" />
              )}
              {inOrder(reports).map((report) => section(report, <Findings {...{ run, report, urls }} />))}
            </>
          )}
        </Await>
      ) : (
        <>
          <Restricted workspaceId={run.workspace_id}>
            Findings can quote values from the plan, so only users who can plan or approve here see them.
          </Restricted>
          {inOrder(run.gates).map((gate) => section(gate))}
        </>
      )}
    </>
  );
}
