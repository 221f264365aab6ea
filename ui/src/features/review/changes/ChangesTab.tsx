import type { UseQueryResult } from "@tanstack/react-query";
import { type ReactNode, useState } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { type Search, useSearch } from "@/app/location";
import { Empty, ErrorNotice, Loading } from "@/components/Await";
import { Button } from "@/components/Button";
import { ActionButton } from "@/components/Dialog";
import { downloadUrl } from "@/components/download";
import { SearchFilter, SelectFilter } from "@/components/Filters";
import { Notice } from "@/components/Status";
import { Restricted } from "@/features/access/AccessLink";
import { RISKS } from "@/features/runs/labels";
import { count, number } from "@/text/format";
import type { Apply } from "../apply";
import { type Changes, hasNotice, hasPlan, type Run } from "../queries";
import { isQualified } from "../sentences";
import { AppliedOutputs } from "./AppliedOutputs";
import { ChangeList } from "./ChangeList";
import styles from "./Changes.module.css";
import { EarlyDiff, EarlyDiffSuggestion } from "./EarlyDiff";
import { ACTIONS } from "./looks";

/** A list this short starts with every row open. */
const SHORT_LIST = 5;
const KINDS: Record<Schema<"ChangeKind">, string> = {
  resource: "Resources",
  output: "Outputs",
  drift: "Drift",
  deferred: "Deferred",
  invocation: "Provider actions",
};

interface Props {
  run: Run;
  plan?: Schema<"PlanView">;
  changes: Changes;
  filters: Search;
  apply: UseQueryResult<Apply | null>;
}

export function ChangesTab({ run, plan, changes, filters, apply }: Props): ReactNode {
  const { may } = useAccess(run);
  const api = useApi();
  const [, setSearch] = useSearch();
  const [allOpen, setAllOpen] = useState<boolean>();
  const hidden = !may("read_logs") && (
    <Restricted workspaceId={run.workspace_id}>
      Attribute values, findings, error details and logs can contain secrets, so only users who can plan or
      approve here see them.
    </Restricted>
  );
  if (!hasPlan(run)) {
    return (
      <>
        {hidden}
        {run.completed_at ? (
          <Empty title="No plan">The run ended before it produced a plan.</Empty>
        ) : (
          <EarlyDiff run={run} />
        )}
      </>
    );
  }
  if (run.expired?.artifacts) return <Empty title="The planned changes have expired" />;
  const { data, error } = changes;
  const isFiltered = Object.keys(filters).length > 0;
  const startsOpen = allOpen ?? (data && data.total <= SHORT_LIST ? true : undefined);
  const downloadText = async () =>
    downloadUrl(
      await api.get("/api/v1/runs/{id}/plan/text", { path: { id: run.id }, query: { redirect: false } }),
    );
  return (
    <>
      <Caveats run={run} plan={plan} />
      {hidden}
      {!error && (
        <ErrorNotice
          error={apply.error}
          title="The results of the apply could not be loaded"
          onRetry={apply.refetch}
        />
      )}
      {apply.data?.next_cursor && (
        <Notice>
          Until the apply ends, only {number(apply.data.items.length)} changes show their status, failed and
          running changes first.
        </Notice>
      )}
      {apply.data?.outputs && !isFiltered && <AppliedOutputs {...apply.data.outputs} />}
      <div className="stack tight">
        <div className={styles.filters}>
          <SearchFilter label="Search addresses" />
          <SelectFilter
            name="action"
            label="Action"
            options={Object.entries(ACTIONS).map(([action, [, word]]) => [action, word])}
          />
          <SelectFilter
            name="risk"
            label="Highest risk"
            any="Any risk"
            options={(plan?.changes ?? []).map(({ risk, changes }) => [
              risk,
              `${RISKS[risk]} (${number(changes)})`,
            ])}
          />
          <SelectFilter name="kind" label="Kind" options={Object.entries(KINDS)} />
        </div>
        <div className="row spread">
          <div className="row">
            <span className="muted small" role="status">
              {changes.isPlaceholderData
                ? "Updating…"
                : data && (isFiltered ? count(data.total, "matching change") : "Highest risk first")}
            </span>
            {isFiltered && (
              <Button variant="quiet" small onPress={() => setSearch({ tab: "changes" }, { clear: true })}>
                Show all changes
              </Button>
            )}
          </div>
          {may("read_logs") && (
            <div className="row">
              <Button variant="quiet" small onPress={() => setAllOpen(!startsOpen)}>
                {startsOpen ? "Collapse all" : "Expand all"}
              </Button>
              <ActionButton variant="quiet" small icon="download" label="Plan text" onAction={downloadText} />
            </div>
          )}
        </div>
      </div>
      <ErrorNotice
        error={error ?? changes.failureReason}
        title="The changes could not be loaded. This does not mean that the plan is empty."
        onRetry={data ? changes.fetchNextPage : changes.refetch}
      />
      {!data && !error && <Loading />}
      {data && (
        <ChangeList
          key={String(allOpen)}
          items={data.items}
          results={apply.data?.items}
          {...{ run, changes, startsOpen }}
        />
      )}
      {data?.total === 0 &&
        (isFiltered ? (
          <Empty title="No change matches the filters" />
        ) : run.has_changes === false ? (
          <Empty title="No changes">
            {isQualified(run) ? "See the warnings above." : "The infrastructure matches the configuration."}
          </Empty>
        ) : run.command === "drift" && hasNotice(run, "unmanaged_additions") ? (
          <Empty title="An apply would change nothing">The drift report lists the additions.</Empty>
        ) : (
          <Notice tone="warning" title="No changes are listed, but the plan is not known to be empty">
            Read the plan text before you decide.
          </Notice>
        ))}
      <EarlyDiffSuggestion run={run} />
    </>
  );
}

function Caveats({ run, plan }: Pick<Props, "run" | "plan">): ReactNode {
  const { may } = useAccess(run);
  const summary = run.plan_summary;
  if (!summary || summary.errored) {
    return (
      <Notice tone="danger" title={summary ? "Planning ended with an error" : "The plan could not be read"}>
        Changes may be missing from this list. Read the plan text and the logs.
      </Notice>
    );
  }
  return (
    <>
      {!summary.complete && (
        <Notice tone="warning">This plan is partial. Another plan is needed after it is applied.</Notice>
      )}
      {may("read_logs") && plan?.hidden_by_name && (
        <Notice tone="warning">
          This plan does not mark sensitive values, so they were hidden by attribute name. Some may be
          visible.
        </Notice>
      )}
    </>
  );
}
