import type { ReactNode } from "react";
import { hasStatus } from "@/api/errors";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { Link } from "@/components/Link";
import { Notice } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { None } from "@/components/Time";
import { Restricted } from "@/features/access/AccessLink";
import { count, money } from "@/text/format";
import styles from "./CostTab.module.css";
import { type Run, useCosts, useProgress } from "./queries";

type Resource = Schema<"RunResourceCost">;

const COST_STEP = "Cost Estimation";

export default function CostTab({ run }: { run: Run }): ReactNode {
  const { cost_change: change } = run;
  const costs = useCosts(run);
  if (!change) return <NoEstimate run={run} />;
  if (hasStatus(costs.error, 404) || run.expired?.artifacts) {
    return (
      <Empty title={`${money(change.monthly, change.currency, { signed: true })} per month`}>
        The details of this estimate were deleted after their retention period.
      </Empty>
    );
  }
  return (
    <Await query={costs}>
      {({ currency, monthly_before, monthly_after, monthly_change, unpriced, source, resources }) => (
        <>
          <dl className={styles.totals}>
            {[
              ["Change per month", money(monthly_change, currency, { signed: true })],
              ["Before", money(monthly_before, currency)],
              ["After", money(monthly_after, currency)],
            ].map(([label, amount]) => (
              <div key={label}>
                <dt>{label}</dt>
                <dd>{amount}</dd>
              </div>
            ))}
          </dl>
          {unpriced > 0 && (
            <Notice tone="warning">
              The totals leave out {count(unpriced, "resource")} without a price, so the real cost can differ.
            </Notice>
          )}
          {resources ? (
            <Resources {...{ run, resources, currency }} />
          ) : (
            <Restricted workspaceId={run.workspace_id}>
              The cost of a resource reveals its size, so only users who can plan or approve here see it.
            </Restricted>
          )}
          <p className="muted small">
            Monthly estimate in {currency}. Source: {source}
          </p>
        </>
      )}
    </Await>
  );
}

function Resources({
  run,
  resources,
  currency,
}: {
  run: Run;
  resources: Resource[];
  currency: string;
}): ReactNode {
  const unit = useUnit();
  // A change of unknown size could be the largest.
  const weight = ({ monthly_change }: Resource) => Math.abs(monthly_change ?? Number.MAX_VALUE);
  const rows = resources.toSorted(
    (a, b) => weight(b) - weight(a) || (b.monthly_after ?? 0) - (a.monthly_after ?? 0),
  );
  const amount = (value: number | null | undefined, signed = false) => (
    <span className="nowrap">
      {typeof value === "number" ? money(value, currency, { signed }) : "Unknown"}
    </span>
  );
  return (
    <LongTable
      label="Monthly cost by resource"
      rows={rows}
      rowKey={(_, index) => index}
      empty={<Empty title="No resource in this plan has a cost" />}
      columns={[
        {
          header: "Resource",
          cell: ({ address, monthly_change, reason, remarks }) => (
            <>
              <code className="prose">
                {monthly_change === 0 ? (
                  address
                ) : (
                  <Link href={unit.path(`runs/${run.id}`, { tab: "changes", q: address })}>{address}</Link>
                )}
              </code>
              {[...(reason ? [`No price: ${reason}`] : []), ...remarks].map((note, index) => (
                <div key={index} className="muted small prose">
                  {note}
                </div>
              ))}
            </>
          ),
        },
        { header: "Before", align: "end", secondary: true, cell: (row) => amount(row.monthly_before) },
        { header: "After", align: "end", cell: (row) => amount(row.monthly_after) },
        {
          header: "Change",
          align: "end",
          cell: (row) =>
            row.monthly_change === 0 ? <None /> : <strong>{amount(row.monthly_change, true)}</strong>,
        },
      ]}
    />
  );
}

function NoEstimate({ run }: { run: Run }): ReactNode {
  const unit = useUnit();
  const { may } = useAccess(run);
  const progress = useProgress(run.id);
  const title = "No cost estimate";
  if (!run.planned_at && !run.completed_at) {
    return <Empty title={`${title} yet`}>Costs are estimated when the plan is ready.</Empty>;
  }
  return (
    <Await query={progress}>
      {({ steps }) => {
        const step = steps.find(({ name }) => name === COST_STEP);
        if (step?.started_at) {
          const log = unit.path(`runs/${run.id}`, { tab: "logs", step: String(step.position) });
          return (
            <Empty
              title={title}
              action={may("read_logs") && <LinkButton href={log}>Open the log</LinkButton>}
            >
              The estimate did not complete. The log of the {COST_STEP} step has the reason.
            </Empty>
          );
        }
        if (!run.planned_at) return <Empty title={title}>The run ended before costs were estimated.</Empty>;
        return (
          <Empty
            title={title}
            action={
              unit.can("administer_integrations") && (
                <LinkButton href={unit.path("settings/integrations")}>Set up Infracost</LinkButton>
              )
            }
          >
            The plan has no AWS resources, or AWS prices are off. An admin can add an Infracost API key or a
            price catalog.
          </Empty>
        );
      }}
    </Await>
  );
}
