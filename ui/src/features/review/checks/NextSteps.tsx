import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Button } from "@/components/Button";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { TextField } from "@/components/Fields";
import { Link } from "@/components/Link";
import { Notice } from "@/components/Status";
import { count } from "@/text/format";
import { OverrideDialog } from "../decision/RunDialogs";
import { type Run, useFindings } from "../queries";
import styles from "./Checks.module.css";

interface Props {
  run: Run;
  gates: Schema<"GateResult">[];
}

/** The ways past the gates that block a run. */
export function NextSteps({ run, gates }: Props): ReactNode {
  // The dialog shows its result after its button is gone.
  const [isAccepting, setAccepting] = useState(false);
  const isAccepted = useFindings(run).data?.is_scan_accepted;
  const open = gates.filter(({ gate }) => gate !== "scan" || !isAccepted);
  return (
    <>
      {open.length > 0 ? (
        <Remedies run={run} gates={open} onAccept={() => setAccepting(true)} />
      ) : (
        <Notice title="Resolved; plan again">The baseline now contains these scan findings.</Notice>
      )}
      {isAccepting && <BaselineDialog run={run} onClose={() => setAccepting(false)} />}
    </>
  );
}

function Remedies({ run, gates, onAccept }: Props & { onAccept(): void }): ReactNode {
  const { can, path } = useUnit();
  const violates = (kind: string) =>
    gates.some(({ gate, verdict }) => gate === kind && verdict === "violated");
  const isAdmin = can("administer_gates");
  const canOverride =
    can("break_glass") &&
    run.command !== "plan" &&
    run.actions?.repeat.allowed &&
    gates.every(({ gate }) => gate !== "scan");
  const settings = <Link href={path("rules", { tab: "gates" })}>gate settings</Link>;
  return (
    <Notice title="To continue, do one of these and plan again">
      <ul className={styles.steps}>
        {gates.some(({ verdict }) => verdict === "broken") && (
          <li>Fix the cause of the incomplete check. The log of its step has the error.</li>
        )}
        {gates.some(({ verdict }) => verdict === "violated") && (
          <li>Fix the findings in the code and push.</li>
        )}
        {(violates("scan") || violates("policy")) && (
          <li>{isAdmin ? "Waive each finding below" : "Ask an admin to waive the findings"}.</li>
        )}
        {violates("scan") && isAdmin && (
          <li>
            If the scan findings existed before this change:{" "}
            <Button small aria-haspopup="dialog" onPress={onAccept}>
              Accept as baseline
            </Button>
          </li>
        )}
        {violates("budget") && (
          <li>
            {isAdmin ? <p>Raise the budget in the {settings}.</p> : "Ask an admin to raise the budget."}
          </li>
        )}
        {canOverride && (
          <li>
            In an emergency:{" "}
            <DialogButton small label="Break glass">
              {(close) => <OverrideDialog run={run} onClose={close} />}
            </DialogButton>
          </li>
        )}
      </ul>
    </Notice>
  );
}

/** The rules that report code that was not scanned. The server accepts none of them. */
const UNSCANNED_RULES = ["module-not-scanned", "object-not-scanned", "unreadable-file", "scanner-error"];

export function IncompleteScan({ findings }: { findings: Schema<"Finding">[] }): ReactNode {
  if (!findings.some(({ rule, waived }) => UNSCANNED_RULES.includes(rule) && !waived)) return null;
  return (
    <Notice tone="warning" title="The scan was incomplete">
      Some code was not scanned, and those findings cannot be accepted. A complete scan can report more
      findings, or the same ones under other addresses. Fix the cause and plan again before you accept.
    </Notice>
  );
}

function BaselineDialog({ run, onClose }: { run: Run; onClose(): void }): ReactNode {
  const api = useApi();
  const scan = useFindings(run).data?.items.find(({ gate }) => gate === "scan");
  return (
    <FormDialog
      title="Accept the scan findings as baseline"
      submit="Accept findings"
      onClose={onClose}
      onSubmit={(values) =>
        api.post("/api/v1/workspaces/{id}/baseline", {
          path: { id: run.workspace_id },
          body: { run_id: run.id, reason: values.text("reason") },
        })
      }
      result={({ accepted, not_acceptable, not_listed }) => (
        <p>
          Accepted {count(accepted.length, "finding")}. Plan again to continue.
          {not_acceptable > 0 &&
            ` ${count(not_acceptable, "finding")} about unscanned code must be fixed or waived.`}
          {not_listed > 0 &&
            ` Accept again after that plan to add the other ${count(not_listed, "finding")}.`}
        </p>
      )}
    >
      <IncompleteScan findings={scan?.findings ?? []} />
      <p>
        This run's scan findings stop blocking {run.workspace_name}, without an expiry date. New findings
        still block.
      </p>
      <TextField name="reason" label="Reason" required autoFocus />
    </FormDialog>
  );
}
