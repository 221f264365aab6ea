import type { ReactNode } from "react";
import { POLL_ACTIVE_MS, useApi, usePages, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useParam } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { ActionButton, Dialog, DialogButton } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { Page } from "@/components/Page";
import { Notice, Status, Tag, type Tone } from "@/components/Status";
import { LongTable, PagedTable } from "@/components/Table";
import { WorkspaceLink } from "@/features/workspaces/WorkspaceLink";
import { count, number, words } from "@/text/format";

type Group = Schema<"RehearsalGroup">;

const TONES: Partial<Record<Group["kind"], Tone>> = {
  not_compared: "warning",
  fails: "danger",
  replaces: "danger",
  changes: "warning",
  no_new_changes: "good",
  unaffected: "neutral",
};

export default function RehearsalPage(): ReactNode {
  const id = useParam("id");
  const query = useRead(
    "/api/v1/rehearsals/{id}",
    { path: { id } },
    { poll: (report) => report?.status === "running" && POLL_ACTIVE_MS },
  );
  return <Await query={query}>{(report) => <Report report={report} />}</Await>;
}

function Report({ report }: { report: Schema<"RehearsalResult"> }): ReactNode {
  const { path } = useUnit();
  const api = useApi();
  const { id, upgrade, status, refusal, pending_count: pending } = report;
  return (
    <Page
      title={`Rehearsal of ${upgrade.name} ${upgrade.version}`}
      crumbs={[
        ["Modules", path("modules")],
        ["Module usage", path("modules/usage")],
      ]}
      status={<Tag>{words(status)}</Tag>}
      description={`${report.headline}.${pending > 0 ? ` Waiting for ${count(pending, "workspace")}.` : ""}`}
      actions={
        status === "running" && (
          <ActionButton
            label="Cancel rehearsal"
            onAction={() => api.post("/api/v1/rehearsals/{id}/cancel", { path: { id } })}
          />
        )
      }
    >
      {refusal && <Notice tone="danger">{refusal}</Notice>}
      <LongTable
        label="Results"
        rows={report.groups}
        rowKey={({ kind, summary }) => JSON.stringify([kind, summary])}
        empty={<Empty title="No results yet" />}
        stacked
        columns={[
          {
            header: "Result",
            cell: ({ kind }) => <Status tone={TONES[kind] ?? "info"}>{words(kind)}</Status>,
          },
          { header: "Finding", wide: true, cell: ({ summary }) => summary ?? "Others" },
          {
            header: "Workspaces",
            align: "end",
            cell: (group) => (
              <DialogButton variant="quiet" small label={count(group.workspace_count, "workspace")}>
                {(close) => <Workspaces id={id} group={group} onClose={close} />}
              </DialogButton>
            ),
          },
        ]}
      />
      <Notice>{report.limits}</Notice>
    </Page>
  );
}

function Workspaces({ id, group, onClose }: { id: string; group: Group; onClose(): void }): ReactNode {
  const { path } = useUnit();
  const { kind, summary } = group;
  const query = usePages("/api/v1/rehearsals/{id}/workspaces", {
    path: { id },
    query: { kind, summary: summary ?? undefined },
  });
  return (
    <Dialog title={summary ? `${words(kind)}: ${summary}` : words(kind)} wide onClose={onClose}>
      <PagedTable
        label="Workspaces"
        query={query}
        rowKey={(workspace) => workspace.id}
        stacked
        columns={[
          { header: "Workspace", cell: (one) => <WorkspaceLink id={one.id} name={one.name} /> },
          {
            header: "Findings",
            wide: true,
            cell: ({ findings }) =>
              findings.map((one) => <Finding key={one.kind + one.summary} finding={one} />),
          },
          {
            header: "Run",
            cell: ({ run_id }) => run_id && <Link href={path(`runs/${run_id}`)}>View logs</Link>,
          },
        ]}
      />
    </Dialog>
  );
}

function Finding({ finding }: { finding: Schema<"RehearsalFinding"> }): ReactNode {
  const { kind, summary, places } = finding;
  const more = finding.count - places.length;
  return (
    <p>
      <strong>{words(kind)}</strong> {summary}
      {places.length > 0 && (
        <span className="muted">
          {" "}
          ({places.join("; ")}
          {more > 0 && ` and ${number(more)} more`})
        </span>
      )}
    </p>
  );
}
