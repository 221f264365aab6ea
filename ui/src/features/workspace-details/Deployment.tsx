import type { UseQueryResult } from "@tanstack/react-query";
import type { ReactNode } from "react";
import { POLL_LIST_MS, useLoad } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { ExternalLink, Link } from "@/components/Link";
import { Facts } from "@/components/Page";
import { Notice } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { UNCOMMITTED } from "@/features/runs/labels";
import { count, money, number, shortSha } from "@/text/format";

type Workspace = Schema<"Workspace">;
type Deployment = Schema<"WorkspaceDeployment">;

/** Loads again as soon as a run releases the workspace. */
export function useDeployment({ id, active_run_id }: Workspace): UseQueryResult<Deployment> {
  return useLoad(
    ["deployment", id, active_run_id],
    (api, signal) => api.get("/api/v1/workspaces/{id}/deployment", { path: { id }, signal }),
    { poll: POLL_LIST_MS },
  );
}

export function DeployedCommit({ query: { data, error } }: { query: UseQueryResult<Deployment> }): ReactNode {
  const { path } = useUnit();
  if (!data) return <span className="muted">{error ? "Could not be loaded" : "…"}</span>;
  const { applied, incomplete_run_id: incomplete } = data;
  return (
    <>
      {applied ? (
        <div title={applied.commit_subject ?? undefined}>
          {applied.is_destroy ? (
            "Destroyed"
          ) : applied.upload ? (
            <span title={`SHA-256 ${applied.upload.sha256 ?? "unknown"}`}>{UNCOMMITTED}</span>
          ) : (
            <ExternalLink href={applied.commit_url}>
              <code>{shortSha(applied.commit_sha ?? "")}</code>
            </ExternalLink>
          )}{" "}
          <Link href={path(`runs/${applied.run_id}`)}>
            <Time at={applied.applied_at} />
          </Link>
        </div>
      ) : (
        <None />
      )}
      {applied?.is_targeted && <div className="muted small">Only the run’s targets</div>}
      {incomplete && (
        <div className="small">
          <Link href={path(`runs/${incomplete}`)}>
            {applied ? "A later apply" : "An apply"} did not finish
          </Link>
        </div>
      )}
    </>
  );
}

export function MonthlyCost({ cost }: { cost?: Schema<"DeployedCost"> | null }): ReactNode {
  if (!cost) return <None />;
  return (
    <>
      {money(cost.monthly, cost.currency)}
      {cost.unpriced > 0 && (
        <div className="muted small">and {count(cost.unpriced, "unpriced resource")}</div>
      )}
    </>
  );
}

export function ReleaseTab({ workspace }: { workspace: Workspace }): ReactNode {
  const { path } = useUnit();
  return (
    <Await query={useDeployment(workspace)}>
      {({ release, incomplete_run_id: incomplete }) => {
        if (!release) {
          return <Empty title="No release">The release appears here after an apply.</Empty>;
        }
        const { installed } = release;
        return (
          <>
            {incomplete && (
              <Notice tone="warning">
                <Link href={path(`runs/${incomplete}`)}>A later apply</Link> did not finish, so the cluster
                may differ.
              </Notice>
            )}
            <Facts
              items={[
                ["Release name", <code>{release.name}</code>],
                ["Namespace", <code>{release.namespace}</code>],
                ["Chart version", installed ? <code>{installed.chart}</code> : <None />],
                ["Revision", installed?.revision ?? <None />],
                [
                  "As of",
                  installed && (
                    <Link href={path(`runs/${installed.run_id}`)}>
                      <Time at={installed.applied_at} exact />
                    </Link>
                  ),
                ],
              ]}
            />
            {installed ? (
              <Objects of={installed} />
            ) : (
              <p className="muted">The next successful apply records the chart, revision and objects.</p>
            )}
          </>
        );
      }}
    </Await>
  );
}

function Objects({ of: { objects, object_count } }: { of: Schema<"InstalledRevision"> }): ReactNode {
  return (
    <>
      {object_count > objects.length && (
        <Notice tone="warning">
          Only the first {number(objects.length)} of {count(object_count, "object")} are listed.
        </Notice>
      )}
      <LongTable
        label="Objects of the release"
        rows={objects}
        rowKey={(_, index) => index}
        empty={<p className="muted">The release has no objects.</p>}
        columns={[{ header: "Object", cell: (object) => <code className="prose">{object}</code> }]}
      />
    </>
  );
}
