import type { ReactNode } from "react";
import { useApi, usePages } from "@/api/queries";
import { useUnit } from "@/app/user";
import { Empty } from "@/components/Await";
import { FormDialog } from "@/components/Dialog";
import { Menu } from "@/components/Menu";
import { Status, Tag } from "@/components/Status";
import { PagedTable } from "@/components/Table";
import { None, Time } from "@/components/Time";
import { count, sentence } from "@/text/format";
import { ConnectDialog } from "./ConnectDialog";
import { FORGES, isConnected, type Repository } from "./repositories";
import { SettingsDialog } from "./SettingsDialog";
import { SyncOutcome } from "./SyncOutcome";

export function RepositoryTable(): ReactNode {
  return (
    <PagedTable
      label="Repositories"
      query={usePages("/api/v1/repositories", {})}
      rowKey={(repository) => repository.id}
      managed={{ section: "repositories" }}
      empty={
        <Empty title="No repositories">
          The repositories of your workspaces appear here. An admin connects them to Plumbline.
        </Empty>
      }
      columns={[
        {
          header: "Repository",
          cell: ({ key, url }) => (
            <>
              <strong className="prose">{key}</strong>
              <p className="muted small prose">{url}</p>
            </>
          ),
        },
        { header: "Status", cell: (repository) => <SyncStatus repository={repository} /> },
        {
          header: "Git host",
          secondary: true,
          cell: (repository) => (isConnected(repository) ? <Forge repository={repository} /> : <None />),
        },
        { header: "Last sync", secondary: true, cell: (repository) => <Time at={repository.synced_at} /> },
        { header: "", cell: (repository) => <Actions repository={repository} /> },
      ]}
    />
  );
}

function SyncStatus({ repository }: { repository: Repository }): ReactNode {
  if (repository.last_error) {
    return (
      <>
        <Status tone="danger">Sync error</Status>
        <p className="muted small prose">{sentence(repository.last_error)}</p>
      </>
    );
  }
  if (!isConnected(repository)) return <Status icon="dash">Not connected</Status>;
  return repository.synced_at ? (
    <Status tone="good">Connected</Status>
  ) : (
    <Status icon="clock">Not synced yet</Status>
  );
}

function Forge({ repository }: { repository: Repository }): ReactNode {
  const { forge, allow_forks: allowsForks, show_diffs: showsDiffs, trusted_bots: bots } = repository;
  return (
    <span className="row">
      {FORGES[forge]}
      {allowsForks && <Tag>Forks allowed</Tag>}
      {showsDiffs && <Tag>Diffs in comments</Tag>}
      {repository.count_reviews && <Tag>Reviews count</Tag>}
      {repository.auto_merge && <Tag>Auto-merge</Tag>}
      {bots.length > 0 && <Tag>{count(bots.length, "trusted bot")}</Tag>}
    </span>
  );
}

function Actions({ repository }: { repository: Repository }): ReactNode {
  const unit = useUnit();
  const canEdit = unit.can("administer_workspaces");
  const tab = (tab: string) => unit.path("repositories", { tab, repository: repository.id });
  return (
    <Menu
      label={`Actions for ${repository.key}`}
      entries={[
        { label: "Pull requests", href: tab("pull-requests") },
        { label: "Deliveries", href: tab("deliveries") },
        unit.can("plan_runs") && {
          label: "Sync now",
          dialog: (close) => <SyncDialog repository={repository} onClose={close} />,
        },
        canEdit &&
          isConnected(repository) && {
            label: "Settings",
            dialog: (close) => <SettingsDialog repository={repository} onClose={close} />,
          },
        canEdit && {
          label: isConnected(repository) ? "Connect again" : "Connect",
          dialog: (close) => <ConnectDialog repository={repository} onClose={close} />,
        },
      ]}
    />
  );
}

function SyncDialog({ repository, onClose }: { repository: Repository; onClose(): void }): ReactNode {
  const api = useApi();
  return (
    <FormDialog
      title={`Sync ${repository.key}`}
      submit="Sync now"
      onClose={onClose}
      onSubmit={() => api.post("/api/v1/repositories/{id}/sync", { path: { id: repository.id } })}
      result={({ task_id: taskId }) => <SyncOutcome taskId={taskId} />}
    >
      <p>
        Reads the branches and pull requests without waiting for the next poll, and starts a run in each
        workspace that runs from Git and whose code has changed.
      </p>
    </FormDialog>
  );
}
