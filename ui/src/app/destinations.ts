// The pages that Ctrl-K finds, with the other words that users search them by.

import type { Schema } from "@/api/types";
import { navigationOf } from "./navigation";

type Permission = Schema<"Permission">;
type Entry = [label: string, page: string, synonyms: string, needs?: Permission];

const SYNONYMS: Partial<Record<string, string>> = {
  "": "dashboard, overview",
  runs: "plans, applies, history",
  workspaces: "stacks, projects",
  services: "catalog, orders",
  inventory: "assets, unmanaged, coverage",
  modules: "registry",
  estate: "dependencies, graph, trends",
  "/approvals": "waiting for me",
};

const SECTIONS: Record<string, Entry[]> = {
  Settings: [
    ["Cloud accounts", "settings/accounts", "AWS, Azure, GCP, Google, credentials, state buckets"],
    ["Clusters", "settings/clusters", "Kubernetes, kubeconfig, EKS, GKE, AKS"],
    ["Agent pools", "settings/pools", "agents, self-hosted runners"],
    ["Git credentials", "settings/git", "SSH keys, GitHub, GitLab, Gitea, VCS", "read_git_credentials"],
    [
      "Integrations",
      "settings/integrations",
      "Slack, Microsoft Teams, email, SMTP, notifications, webhooks, Infracost, promotion order",
      "read_integrations",
    ],
    ["Variables", "settings/variables", "variable sets, secrets, tfvars, environment variables"],
    ["Members", "settings/members", "users, people, roles, invite, invitations", "administer_users"],
    ["Teams", "settings/teams", "groups", "administer_users"],
    ["Grants", "settings/grants", "permissions, access, RBAC", "administer_users"],
    ["API keys", "settings/api-keys", "tokens, CI, trust rules, OIDC", "administer_keys"],
    ["Audit log", "audit", "events, activity"],
    ["Setup files", "settings/setup", "YAML, managed objects"],
    ["Change freeze", "settings/freeze", "stop applies"],
    ["Tasks", "settings/tasks", "queue, jobs, dead letters", "read_tasks"],
    ["Changelog", "settings/changelog", "release notes"],
  ],
  Rules: [
    ["Gates", "rules?tab=gates", "security scan, Checkov, budget, cost limit", "read_integrations"],
    ["Policies", "rules?tab=policies", "OPA, Rego"],
    ["Approval rules", "rules?tab=approval-rules", "approvers, reviewers, time windows"],
    ["Auto-apply", "rules?tab=auto-apply", "automatic approval"],
    ["Drift repair", "rules?tab=repair", "repair rules, remediation"],
    ["Exceptions", "rules?tab=exceptions", "waivers, baselines, accepted warnings, ignore rules"],
  ],
  Drift: [["Scheduled drift checks", "drift?tab=settings", "drift settings", "read_integrations"]],
  Inventory: [
    ["State resources", "inventory?tab=resources", ""],
    ["Scheduled inventory scans", "inventory?tab=settings", "inventory settings", "read_integrations"],
  ],
  Repositories: [
    ["Pull requests", "repositories?tab=pull-requests", "PRs, merge requests"],
    ["Directory rules", "repositories?tab=rules", ""],
    ["Git webhook", "repositories?tab=webhook", "", "read_integrations"],
  ],
  Modules: [["Module usage", "modules/usage", "providers, versions"]],
  Workspaces: [["Import from Git", "workspaces/import", "add workspaces", "administer_workspaces"]],
};

const ACCOUNT: Entry = ["Account", "/account", "profile, password, sessions, Terraform logins, Git accounts"];
const ADMINISTRATION: Entry[] = [
  ["Business units", "/admin?tab=units", "tenants, organizations"],
  ["Workspaces of all units", "/admin?tab=workspaces", "business units"],
  ["Users", "/admin?tab=users", "superadmins"],
  ["Single sign-on", "/admin?tab=sso", "SSO, OIDC, identity provider"],
  ["Runtime configuration", "/admin?tab=config", "limits"],
  ["Keys", "/admin?tab=keys", "signing keys, rotation"],
  ["Maintenance", "/admin?tab=maintenance", "pause"],
  ["Installation audit log", "/admin?tab=audit", "sign-ins"],
];

export interface Destination {
  label: string;
  note: string;
  /** Below the business unit, unless it starts with a slash. */
  page: string;
}

/** Without text, the pages of the sidebar. A match of the label comes before a match of a synonym. */
export function findPages(
  text: string,
  can: (needs: Permission) => boolean,
  isSuperadmin: boolean,
): Destination[] {
  const main = navigationOf(isSuperadmin)
    .flat()
    .flatMap((entry) => [entry, ...(entry.peers ?? [])])
    .map(({ label, page }): Entry => [label, page, SYNONYMS[page] ?? ""]);
  const groups: Record<string, Entry[]> = text
    ? { Page: [...main, ACCOUNT], ...SECTIONS, Administration: isSuperadmin ? ADMINISTRATION : [] }
    : { Page: main };
  const [byLabel, bySynonym]: [Destination[], Destination[]] = [[], []];
  for (const [note, entries] of Object.entries(groups)) {
    for (const [label, page, synonyms, needs] of entries) {
      if (needs && !can(needs)) continue;
      const synonym = synonyms.split(", ").find((synonym) => matches(synonym, text));
      if (matches(label, text)) byLabel.push({ label, page, note });
      else if (synonym) bySynonym.push({ label, page, note: `${note} · ${synonym}` });
    }
  }
  return [...byLabel, ...bySynonym];
}

/** Whether each word of the text starts a word of the phrase. */
function matches(phrase: string, text: string): boolean {
  const wordsOf = (text: string) => text.toLowerCase().split(/[\s-]+/);
  return wordsOf(text).every((part) => wordsOf(phrase).some((word) => word.startsWith(part)));
}
