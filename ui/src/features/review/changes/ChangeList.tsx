import { Fragment, type ReactNode, useDeferredValue, useEffect, useMemo, useRef } from "react";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { ErrorNotice } from "@/components/Await";
import { Button } from "@/components/Button";
import { money, number } from "@/text/format";
import { type Changes, type Run, useFindings, useCosts } from "../queries";
import { ChangeRow, type Findings } from "./ChangeRow";
import styles from "./Changes.module.css";

type Change = Schema<"PlanChange">;
type Group = [id: string, title: string, note?: string];

const FIRST_ROWS = 12;
const INVOCATIONS: Group = [
  "invocation",
  "Provider actions",
  "The apply runs these, and their effect is unknown.",
];
const DRIFT: Group = ["drift", "Drift", "Changed by something other than an apply."];
const READS: Group = ["read", "Data sources", "Read during the apply. They change nothing."];
const MINOR: Group[] = [
  ["import", "Imports"],
  ["move", "Moves"],
  ["output", "Outputs"],
  ["deferred", "Deferred", "Left for a later plan."],
];
const GROUPS: Group[] = [INVOCATIONS, ["resource", "Resources"], ...MINOR, DRIFT, READS];
const DRIFT_CHECK_GROUPS: Group[] = [
  DRIFT,
  INVOCATIONS,
  ["resource", "An apply would change"],
  ...MINOR,
  READS,
];

interface Props {
  run: Run;
  changes: Changes;
  items: Change[];
  results?: Schema<"ChangeProgress">[];
  startsOpen?: boolean;
}

/** The loaded changes by group, each in the server's order. */
export function ChangeList({ run, changes, items, results, startsOpen }: Props): ReactNode {
  const [reports, costs] = [useFindings(run), useCosts(run)];
  const showsValues = useAccess(run).may("read_logs");
  const findings = useMemo(() => findingsByResource(reports.data?.items), [reports.data]);
  const prices = useMemo(
    () => new Map(costs.data?.resources?.map((cost) => [cost.address, cost])),
    [costs.data],
  );
  const progress = useMemo(() => new Map(results?.map((result) => [keyOf(result), result])), [results]);
  const priceOf = ({ kind, address }: Change): string | undefined => {
    const cost = kind === "resource" ? prices.get(address) : undefined;
    if (cost?.reason && cost.monthly_change !== 0) return "No price";
    const change = cost?.monthly_change;
    return change ? `${money(change, costs.data?.currency ?? "", { signed: true })}/mo` : undefined;
  };
  // The first screen is shown before the other rows are rendered.
  const rowsMax = useDeferredValue(Infinity, FIRST_ROWS);
  const groups = (run.command === "drift" ? DRIFT_CHECK_GROUPS : GROUPS)
    .map(([id, title, note]) => ({ id, title, note, rows: items.filter((item) => groupOf(item) === id) }))
    .filter(({ rows }) => rows.length > 0);
  // New rows mostly join the largest group, so that is where scrolling loads them.
  const largest = groups.toSorted((a, b) => b.rows.length - a.rows.length)[0];
  return (
    <>
      <ErrorNotice error={reports.error} title="Findings could not be loaded" onRetry={reports.refetch} />
      {groups.map((group) => (
        <Fragment key={group.id}>
          <section aria-label={group.title}>
            <div className={styles.group}>
              <h2>{group.title}</h2>
              {!changes.hasNextPage && <span>{number(group.rows.length)}</span>}
              {group.note && <span>{group.note}</span>}
            </div>
            <ul className={styles.rows}>
              {group.rows.slice(0, rowsMax).map((change) => (
                <ChangeRow
                  key={keyOf(change)}
                  runId={run.id}
                  price={priceOf(change)}
                  progress={
                    ["resource", "invocation"].includes(change.kind) ? progress.get(keyOf(change)) : undefined
                  }
                  isApplied={run.status === "applied" && change.kind !== "deferred"}
                  findings={findings.size > 0 ? findings : undefined}
                  {...{ change, showsValues, startsOpen }}
                />
              ))}
            </ul>
          </section>
          {group === largest && group.rows.length <= rowsMax && <More changes={changes} />}
        </Fragment>
      ))}
      {!largest && <More changes={changes} />}
    </>
  );
}

function More({ changes }: { changes: Changes }): ReactNode {
  const { data, hasNextPage, isFetching, isError, fetchNextPage } = changes;
  const ref = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (!ref.current || isFetching || isError) return;
    const observer = new IntersectionObserver(
      (entries) => entries.at(-1)?.isIntersecting && void fetchNextPage(),
      { rootMargin: "0px 0px 600px" },
    );
    observer.observe(ref.current);
    return () => observer.disconnect();
  }, [data, isFetching, isError, fetchNextPage]);
  if (!hasNextPage || !data) return null;
  return (
    <div ref={ref} className={`row ${styles.more}`}>
      <Button isPending={isFetching} onPress={() => fetchNextPage()}>
        Load more
      </Button>
      <span className="muted">
        Showing {number(data.items.length)} of {number(data.total)} changes, highest risk first.
      </span>
    </div>
  );
}

function keyOf({ address, deposed }: Change | Schema<"ChangeProgress">): string {
  return `${address} ${deposed ?? ""}`;
}

/** A resource that is imported or moved and also changed stays among the resources. */
function groupOf({ kind, action, import_id }: Change): string {
  if (kind === "resource" && action === "read") return "read";
  if (kind !== "resource" || action !== "no_op") return kind;
  return import_id ? "import" : "move";
}

function findingsByResource(reports: Schema<"GateReport">[] = []): Findings {
  const findings: Findings = new Map();
  for (const finding of reports.flatMap((report) => report.findings)) {
    if (finding.resource)
      findings.set(finding.resource, [...(findings.get(finding.resource) ?? []), finding]);
  }
  return findings;
}
