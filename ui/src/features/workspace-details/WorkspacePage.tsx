import type { ReactNode } from "react";
import { usePages, useRead } from "@/api/queries";
import type { Schema } from "@/api/types";
import { useAccess } from "@/app/access";
import { useParam } from "@/app/location";
import { useUnit } from "@/app/user";
import { Await, Empty } from "@/components/Await";
import { Command } from "@/components/Code";
import { DialogButton } from "@/components/Dialog";
import { Link } from "@/components/Link";
import { ManagedTag } from "@/components/Managed";
import { Page } from "@/components/Page";
import { Tag } from "@/components/Status";
import { Tabs } from "@/components/Tabs";
import { AccessLink } from "@/features/access/AccessLink";
import { WorkspaceDrift } from "@/features/drift/WorkspaceDrift";
import { WorkspaceRules } from "@/features/rules/WorkspaceRules";
import { ACTIVE_STATUSES } from "@/features/runs/activity";
import { RunsTable } from "@/features/runs/RunsTable";
import { StartRunDialog } from "@/features/runs/StartRunDialog";
import { SchedulesTab } from "@/features/schedules/SchedulesTab";
import { StateTab } from "@/features/state/StateTab";
import { WorkspaceVariables } from "@/features/variables/WorkspaceVariables";
import { POLL_STATUS_MS, pollWorkspaces } from "@/features/workspaces/statuses";
import { number } from "@/text/format";
import { runCommand } from "./commandName";
import { ReleaseTab } from "./Deployment";
import { Description } from "./Description";
import { Conditions, LockButton, Notices } from "./Notices";
import { OutputsTab } from "./OutputsTab";
import { PromoteButton } from "./Promotion";
import { ResourcesTab } from "./ResourcesTab";
import { SettingsTab } from "./SettingsTab";
import { Summary } from "./Summary";

type Props = { workspace: Schema<"Workspace"> };

const isUnfinished = ({ status }: Schema<"Run">): boolean =>
  status === "awaiting_approval" || ACTIVE_STATUSES.includes(status);

export default function WorkspacePage(): ReactNode {
  const { path } = useUnit();
  const query = useRead(
    "/api/v1/workspaces/{id}",
    { path: { id: useParam("id") } },
    { poll: (workspace) => pollWorkspaces(workspace && [workspace]) },
  );
  const workspace = query.data;
  return (
    <Page
      title={workspace?.name ?? "Workspace"}
      crumbs={[["Workspaces", path("workspaces")]]}
      status={
        workspace && (
          <>
            <Tag>{workspace.environment}</Tag>
            <ManagedTag id={workspace.id} />
          </>
        )
      }
      description={workspace && <Description workspace={workspace} />}
      actions={workspace && <Actions workspace={workspace} />}
    >
      <Await query={query}>{(loaded) => <Content workspace={loaded} />}</Await>
    </Page>
  );
}

function Actions({ workspace }: Props): ReactNode {
  const { can } = useUnit();
  const { may } = useAccess(workspace);
  if (!may("plan")) return <AccessLink workspaceId={workspace.id}>Why can’t I start a run?</AccessLink>;
  return (
    <>
      {can("administer_workspaces") && workspace.repo_url && <PromoteButton workspace={workspace} />}
      {!workspace.locked && may("apply") && <LockButton workspace={workspace} />}
      <DialogButton label="Start run" variant="primary">
        {(close) => <StartRunDialog workspace={workspace} onClose={close} />}
      </DialogButton>
    </>
  );
}

function Content(props: Props): ReactNode {
  const { kind, resource_count } = props.workspace;
  const isTerraform = kind === "terraform";
  return (
    <>
      <Conditions {...props} />
      <Notices {...props} />
      <Summary {...props} />
      <Tabs
        label="Workspace"
        tabs={[
          { id: "runs", label: "Runs", content: <Runs {...props} /> },
          !isTerraform && { id: "release", label: "Release", content: <ReleaseTab {...props} /> },
          isTerraform && {
            id: "resources",
            label: "Resources",
            badge: resource_count && number(resource_count),
            content: <ResourcesTab {...props} />,
          },
          isTerraform && { id: "outputs", label: "Outputs", content: <OutputsTab {...props} /> },
          isTerraform && { id: "state", label: "State", content: <StateTab {...props} /> },
          { id: "variables", label: "Variables", content: <WorkspaceVariables {...props} /> },
          { id: "drift", label: "Drift", content: <WorkspaceDrift {...props} /> },
          { id: "schedules", label: "Schedules", content: <SchedulesTab {...props} /> },
          { id: "rules", formerId: "access", label: "Rules", content: <WorkspaceRules {...props} /> },
          { id: "settings", label: "Settings", content: <SettingsTab {...props} /> },
        ]}
      />
    </>
  );
}

function Runs({ workspace }: Props): ReactNode {
  const { path } = useUnit();
  const query = usePages(
    "/api/v1/runs",
    { query: { workspace_id: workspace.id } },
    { poll: (runs) => (runs?.some(isUnfinished) ? POLL_STATUS_MS : pollWorkspaces([workspace])) },
  );
  return (
    <>
      <RunsTable
        query={query}
        empty={
          <Empty
            title="No runs yet"
            action={!workspace.repo_url && <Command text={runCommand("plan", workspace)} />}
          >
            Start with a plan. It shows what would change and changes nothing.
          </Empty>
        }
      />
      {Boolean(query.data?.length) && (
        <div className="row">
          <Link href={path("runs", { workspace: workspace.id })}>Filter these runs</Link>
          <span className="muted">·</span>
          <Link href={path("audit", { workspace_id: workspace.id })}>Audit log</Link>
        </div>
      )}
    </>
  );
}
