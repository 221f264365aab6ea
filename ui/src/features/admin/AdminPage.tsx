import type { ReactNode } from "react";
import { UnitSlug } from "@/api/queries";
import { useUser } from "@/app/user";
import { Page } from "@/components/Page";
import { Notice } from "@/components/Status";
import { Tabs } from "@/components/Tabs";
import { InstallationLog } from "@/features/audit/InstallationLog";
import { AddUserButton } from "@/features/users/AddUserButton";
import { UsersTable } from "@/features/users/UsersTable";
import { AllWorkspaces } from "./AllWorkspaces";
import { Keys } from "./Keys";
import { Maintenance } from "./Maintenance";
import { RuntimeConfig } from "./RuntimeConfig";
import { SingleSignOn } from "./single-sign-on/SingleSignOn";
import { Units } from "./Units";

export default function AdminPage(): ReactNode {
  const { me } = useUser();
  return (
    <Page title="Administration" description="Settings of the whole installation.">
      {me.is_superadmin ? (
        <UnitSlug value="all">
          <Tabs
            label="Administration"
            tabs={[
              { id: "units", label: "Business units", content: <Units /> },
              { id: "workspaces", label: "Workspaces", content: <AllWorkspaces /> },
              { id: "users", label: "Users", content: <UsersTable actions={<AddUserButton />} /> },
              { id: "sso", label: "Single sign-on", content: <SingleSignOn /> },
              { id: "config", label: "Runtime configuration", content: <RuntimeConfig /> },
              { id: "keys", label: "Keys", content: <Keys /> },
              { id: "maintenance", label: "Maintenance", content: <Maintenance /> },
              { id: "audit", label: "Audit log", content: <InstallationLog /> },
            ]}
          />
        </UnitSlug>
      ) : (
        <Notice tone="warning" icon="lock">
          Only superadmins can administer the installation.
        </Notice>
      )}
    </Page>
  );
}
