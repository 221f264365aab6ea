import type { ReactNode } from "react";
import { useApi } from "@/api/queries";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { LinkButton } from "@/components/Button";
import { DialogButton, FormDialog } from "@/components/Dialog";
import { Page } from "@/components/Page";
import { Tabs } from "@/components/Tabs";
import { IntegrationSection } from "@/features/settings/IntegrationSection";
import { count } from "@/text/format";
import { DriftCharts } from "./DriftCharts";
import { DriftTable } from "./DriftTable";
import { useDriftSummary } from "./summary";

export default function DriftPage(): ReactNode {
  const unit = useUnit();
  return (
    <Page
      title="Drift"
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
            <DriftCharts summary={summary} />
            <DriftTable />
          </div>
        ) : (
          <Empty
            title="No workspaces to check"
            action={<LinkButton href={unit.path("workspaces")}>Go to workspaces</LinkButton>}
            command="plumb drift scan"
          >
            Create and apply a workspace, then check it for drift.
          </Empty>
        )
      }
    </Await>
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
      result={({ requested, skipped }) => (
        <p role="status">
          {count(requested, "workspace")} will be checked.
          {skipped > 0 &&
            ` Skipped ${count(skipped, "workspace")}: busy, blocked, orphaned, never applied or held by a pull request.`}
        </p>
      )}
    >
      <p>
        Each check uses an executor. The checks run in the background, at a lower priority than other runs.
      </p>
    </FormDialog>
  );
}
