import type { ReactNode } from "react";
import { usePeers } from "@/app/navigation";
import { useUnit } from "@/app/user";
import { DialogButton } from "@/components/Dialog";
import { Page } from "@/components/Page";
import { Tabs } from "@/components/Tabs";
import { ConnectDialog } from "./ConnectDialog";
import { Deliveries } from "./Deliveries";
import { DirectoryRules } from "./DirectoryRules";
import { PullRequests } from "./PullRequests";
import { RepositoryTable } from "./RepositoryTable";
import { WebhookSettings } from "./WebhookSettings";

export default function RepositoriesPage(): ReactNode {
  const unit = useUnit();
  return (
    <Page
      title="Repositories"
      peers={usePeers("repositories")}
      description="In a connected repository, pull requests are planned and pushes start runs."
      actions={
        unit.can("administer_workspaces") && (
          <DialogButton label="Connect repository" variant="primary">
            {(close) => <ConnectDialog onClose={close} />}
          </DialogButton>
        )
      }
    >
      <Tabs
        label="Repositories"
        tabs={[
          { id: "repositories", label: "Repositories", content: <RepositoryTable /> },
          { id: "pull-requests", label: "Pull requests", content: <PullRequests /> },
          { id: "rules", label: "Directory rules", content: <DirectoryRules /> },
          { id: "deliveries", label: "Deliveries", content: <Deliveries /> },
          unit.can("read_integrations") && { id: "webhook", label: "Webhook", content: <WebhookSettings /> },
        ]}
      />
    </Page>
  );
}
