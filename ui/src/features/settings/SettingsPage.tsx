import type { ComponentType, ReactNode } from "react";
import type { Schema } from "@/api/types";
import { useParam } from "@/app/location";
import { NotFound } from "@/app/NotFound";
import { Redirect } from "@/app/Redirect";
import { useUnit } from "@/app/user";
import { Link } from "@/components/Link";
import { Page } from "@/components/Page";
import { Notice } from "@/components/Status";
import { GrantsPage } from "@/features/access/grants/GrantsPage";
import { TeamsPage } from "@/features/access/teams/TeamsPage";
import { PoolsPage } from "@/features/pools/PoolsPage";
import { AddUserButton } from "@/features/users/AddUserButton";
import { UsersTable } from "@/features/users/UsersTable";
import { UnitVariables } from "@/features/variables/Variables";
import { Accounts, Clusters } from "./accounts/Accounts";
import { Changelog } from "./Changelog";
import { Freeze } from "./Freeze";
import { GitCredentials } from "./git/GitCredentials";
import { Integrations } from "./IntegrationsPage";
import { ApiKeys } from "./keys/ApiKeys";
import styles from "./Settings.module.css";
import { SetupFiles } from "./SetupFiles";
import { Tasks } from "./tasks/Tasks";

interface SettingsSection {
  id: string;
  label: string;
  needs: Schema<"Permission">;
  Content: ComponentType;
}

const GROUPS: SettingsSection[][] = [
  [
    { id: "accounts", label: "Cloud accounts", needs: "read", Content: Accounts },
    { id: "clusters", label: "Clusters", needs: "read", Content: Clusters },
    { id: "pools", label: "Agent pools", needs: "read", Content: PoolsPage },
    { id: "git", label: "Git credentials", needs: "read_git_credentials", Content: GitCredentials },
    { id: "integrations", label: "Integrations", needs: "read_integrations", Content: Integrations },
    { id: "variables", label: "Variables", needs: "read", Content: Variables },
  ],
  [
    { id: "members", label: "Members", needs: "administer_users", Content: Members },
    { id: "teams", label: "Teams", needs: "administer_users", Content: TeamsPage },
    { id: "grants", label: "Grants", needs: "administer_users", Content: GrantsPage },
    { id: "api-keys", label: "API keys", needs: "administer_keys", Content: ApiKeys },
  ],
  [
    { id: "setup", label: "Setup files", needs: "read", Content: SetupFiles },
    { id: "freeze", label: "Change freeze", needs: "read", Content: Freeze },
    { id: "tasks", label: "Tasks", needs: "read_tasks", Content: Tasks },
    { id: "changelog", label: "Changelog", needs: "read", Content: Changelog },
  ],
];

export default function SettingsPage(): ReactNode {
  const { can, path } = useUnit();
  const id = useParam("section");
  const groups = GROUPS.map((group) => group.filter(({ needs }) => can(needs))).filter(
    (group) => group.length > 0,
  );
  const first = groups[0]?.[0];
  if (!id && first) return <Redirect to={path(`settings/${first.id}`)} />;
  const section = GROUPS.flat().find((section) => section.id === id);
  if (!section) return <NotFound />;
  return (
    <div className={styles.layout}>
      <nav className={styles.nav} aria-label="Settings">
        <strong>Settings</strong>
        {groups.map((group, index) => (
          <ul key={index}>
            {group.map((item) => (
              <li key={item.id}>
                <Link href={path(`settings/${item.id}`)} aria-current={item === section ? "page" : undefined}>
                  {item.label}
                </Link>
              </li>
            ))}
          </ul>
        ))}
        <ul>
          <li>
            <Link href={path("audit")}>Audit log</Link>
          </li>
        </ul>
      </nav>
      {can(section.needs) ? (
        <section.Content />
      ) : (
        <Page title={section.label}>
          <Notice tone="warning" icon="lock">
            Your role does not give access to this page. Ask an admin of this business unit.
          </Notice>
        </Page>
      )}
    </div>
  );
}

function Variables(): ReactNode {
  return (
    <Page title="Variables">
      <UnitVariables />
    </Page>
  );
}

function Members(): ReactNode {
  const unit = useUnit();
  return (
    <Page
      title="Members"
      description="The users who can open this business unit. A change of role applies immediately."
      actions={<AddUserButton unit={unit} />}
    >
      <UsersTable unit={unit} />
    </Page>
  );
}
