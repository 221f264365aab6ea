import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useSearch } from "@/app/location";
import { usePeers } from "@/app/navigation";
import { Redirect } from "@/app/Redirect";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { ActionButton, DialogButton, FormDialog } from "@/components/Dialog";
import { Page } from "@/components/Page";
import { Notice } from "@/components/Status";
import { LongTable } from "@/components/Table";
import { Tabs } from "@/components/Tabs";
import { IntegrationSection } from "@/features/settings/IntegrationSection";
import { capitalize, count, number } from "@/text/format";
import { DriftCharts } from "./DriftCharts";
import { DriftTable } from "./DriftTable";
import { useDriftSummary } from "./summary";

export default function DriftPage(): ReactNode {
  const unit = useUnit();
  const peers = usePeers("drift");
  const [{ tab }] = useSearch();
  if (tab === "repair") return <Redirect to={unit.path("rules", { tab })} />;
  return (
    <Page
      title="Drift"
      peers={peers}
      description="A drift check plans a workspace to find what differs from its configuration. It changes nothing."
      actions={
        unit.can("plan_runs") && (
          <DialogButton label="Check all workspaces">
            {(close) => <CheckAllDialog onClose={close} />}
          </DialogButton>
        )
      }
    >
      <Tabs
        label="Drift"
        tabs={[
          { id: "summary", label: "Summary", content: <Summary /> },
          unit.can("read_integrations") && {
            id: "settings",
            label: "Settings",
            content: <IntegrationSection name="drift" />,
          },
        ]}
      />
    </Page>
  );
}

function Summary(): ReactNode {
  const unit = useUnit();
  return (
    <Await query={useDriftSummary()}>
      {({ pages: [summary] }) =>
        summary?.workspaces_total ? (
          <div className="stack loose">
            {summary.verdict.unscheduled > 0 && <ChecksOff summary={summary} />}
            <DriftCharts summary={summary} />
            <DriftTable />
          </div>
        ) : (
          <Empty
            title="No workspaces to check"
            action={<LinkButton href={unit.path("workspaces")}>Go to workspaces</LinkButton>}
          >
            Create and apply a workspace, then check it for drift.
          </Empty>
        )
      }
    </Await>
  );
}

function ChecksOff({ summary }: { summary: Schema<"DriftSummary"> }): ReactNode {
  const api = useApi();
  const canEdit = useUnit().can("administer_integrations");
  const turnOn = () => api.put("/api/v1/integrations/drift", { body: { interval_hours: 24 }, version: "*" });
  return (
    <Notice
      tone="warning"
      title={`Scheduled drift checks are off for ${number(summary.verdict.unscheduled)} of ${count(summary.workspaces_total, "workspace")}`}
      actions={canEdit && <ActionButton small label="Turn on daily checks" onAction={turnOn} />}
    >
      Drift is found only when a check runs.{" "}
      {canEdit ? "Each check uses an executor." : "An admin can turn them on."}
    </Notice>
  );
}

function CheckAllDialog({ onClose }: { onClose(): void }): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title="Check all workspaces"
      submit="Start checks"
      onClose={onClose}
      onSubmit={() => api.post("/api/v1/drift/scan")}
      result={({ requested, skipped_workspaces: skipped }) => (
        <>
          <p role="status">
            {count(requested, "workspace")} will be checked.
            {skipped.length > 0 && ` Skipped ${count(skipped.length, "workspace")}:`}
          </p>
          {skipped.length > 0 && (
            <LongTable
              label="Skipped workspaces"
              rows={skipped}
              rowKey={(row) => row.workspace_id}
              columns={[
                { header: "Workspace", cell: (row) => row.workspace_name },
                { header: "Reason", cell: (row) => capitalize(row.reason) },
              ]}
            />
          )}
        </>
      )}
    >
      <p>
        Each check uses an executor. The checks run in the background, at a lower priority than other runs.
      </p>
    </FormDialog>
  );
}
