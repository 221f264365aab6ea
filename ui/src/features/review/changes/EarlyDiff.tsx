import type { ReactNode } from "react";
import { useLoad } from "@/api/queries";
import { useAccess } from "@/app/access";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { Link } from "@/components/Link";
import { Notice } from "@/components/Status";
import { count } from "@/text/format";
import type { Run } from "../queries";
import { ChangeRow } from "./ChangeRow";
import styles from "./Changes.module.css";

/** The changes of a run that has no plan yet. */
export function EarlyDiff({ run }: { run: Run }): ReactNode {
  const showsValues = useAccess(run).may("read_logs");
  const isAvailable = run.early_diff === "available";
  const { data } = useLoad(
    ["early-diff", run.id],
    (api, signal) => api.get("/api/v1/runs/{id}/early-diff", { path: { id: run.id }, signal }),
    { enabled: isAvailable },
  );
  const diff = isAvailable && data?.early_diff;
  if (!diff) return <Empty title="No plan yet">The changes appear here when planning ends.</Empty>;
  return (
    <section aria-label="Preliminary changes" className="stack tight">
      <Notice title="Preliminary changes">
        Planned without a refresh. The full plan replaces them, and can differ.
      </Notice>
      <ul className={styles.rows}>
        {diff.changes.map((change) => (
          <ChangeRow
            key={`${change.kind} ${change.address} ${change.deposed ?? ""}`}
            runId={run.id}
            isApplied={false}
            startsOpen
            {...{ change, showsValues }}
          />
        ))}
      </ul>
      {diff.omitted > 0 && <p className="muted">{count(diff.omitted, "more change")} not shown.</p>}
    </section>
  );
}

export function EarlyDiffSuggestion({ run }: { run: Run }): ReactNode {
  const { path } = useUnit();
  if (run.early_diff !== "suggested") return null;
  return (
    <p className="muted small">
      This plan was slow. To see changes before the refresh, turn on the early diff in the{" "}
      <Link href={path(`workspaces/${run.workspace_id}`, { tab: "settings" })}>workspace settings</Link>.
    </p>
  );
}
