import type { Result } from "@/api/types";
import type { paths } from "@/api/schema";
import type { Tone } from "@/components/Status";
import { count } from "@/text/format";
import type { AnyField, FieldOf } from "./fieldSpecs";

type NamesOf<Path, Suffix extends string> = Path extends `/api/v1/integrations/${infer Name}${Suffix}`
  ? Name
  : never;
export type IntegrationName = NamesOf<keyof paths, "/history">;
type Testable = NamesOf<keyof paths, "/test">;
type PathOf<Name extends IntegrationName> = `/api/v1/integrations/${Name}`;
type ChangeOf<Name extends IntegrationName> =
  paths[PathOf<Name>]["put"]["requestBody"]["content"]["application/json"];

/** With `isUnset`, the settings are hidden, because they are only defaults without an effect. */
interface State {
  label: string;
  tone: Tone;
  isUnset?: boolean;
}

export interface Integration<View = object, Field = AnyField> {
  title: string;
  description: string;
  state?(view: View): State;
  fields: Field[];
  /** The message after a successful test. */
  tested?: string;
}

const UNSET: State = { label: "Not configured", tone: "neutral", isUnset: true };
const OFF: State = { label: "Off", tone: "neutral" };

function configured(isComplete: unknown, isStarted?: unknown): State {
  if (isComplete) return { label: "Configured", tone: "good" };
  return isStarted ? { label: "Incomplete", tone: "warning" } : UNSET;
}

function gateState({ mode }: { mode: string | null }): State {
  if (mode === "enforce") return { label: "Enforced", tone: "good" };
  return mode === "warn" ? { label: "Warns only", tone: "warning" } : OFF;
}

function every(amount: number, unit: string): State {
  return amount > 0 ? { label: `Every ${count(amount, unit)}`, tone: "good" } : OFF;
}

const MODE = {
  name: "mode",
  label: "Mode",
  options: [
    ["enforce", "Enforce: fail the run"],
    ["warn", "Warn: report only"],
    ["off", "Off: skip the gate"],
  ],
} as const;

const SEVERITIES = [
  ["block", "Block"],
  ["warn", "Warn"],
  ["info", "Info"],
] as const;

const EVENTS = {
  name: "events",
  label: "Events",
  type: "choices",
  options: [
    ["awaiting_approval", "Awaiting approval"],
    ["auto_approved", "Auto-approved"],
    ["failed", "Failed"],
    ["applied", "Applied"],
    ["cancelled", "Cancelled"],
    ["drifted", "Drifted"],
    ["instance_ready", "Instance ready"],
    ["instance_failed", "Instance failed or down"],
    ["instance_expiring", "Instance about to expire"],
    ["rollout_halted", "Rollout halted"],
  ],
} as const;

export const INTEGRATIONS: {
  [Name in IntegrationName]: Integration<Result<PathOf<Name>>, FieldOf<ChangeOf<Name>>> &
    (Name extends Testable ? { tested: string } : { tested?: never });
} = {
  opa: {
    title: "Policy gate",
    description: "Evaluates Rego policies against each plan.",
    state: gateState,
    fields: [
      MODE,
      { name: "use_bundled", label: "Use bundled policies", type: "flag" },
      { name: "bundled_severity", label: "Bundled policy severity", options: SEVERITIES },
      {
        name: "required_tags",
        label: "Required tags",
        hint: "Comma-separated tags that the bundled policies require.",
      },
      {
        name: "repo_url",
        label: "Policy repository",
        hint: "A Git repository with more policies.",
        mono: true,
      },
      { name: "repo_ref", label: "Repository branch or tag", placeholder: "main", mono: true },
      { name: "repo_dir", label: "Repository directory", placeholder: ".", mono: true },
      { name: "git_severity", label: "Repository policy severity", options: SEVERITIES },
    ],
  },
  checkov: {
    title: "Security scan",
    description: "Scans Terraform code and rendered Helm charts with Checkov.",
    state: gateState,
    fields: [
      MODE,
      {
        name: "block_on",
        label: "Findings that block",
        hint: "Serious: public exposure, wildcard access, embedded secrets, missing authentication or encryption, and unclassified checks.",
        options: [
          ["all", "All findings"],
          ["serious", "Serious findings: the others are warnings"],
        ],
      },
      {
        name: "order",
        label: "When the scan fails",
        hint: "A plan runs providers with credentials. Forks and uploaded code are always scanned first.",
        options: [
          ["before_plan", "Stop before the plan"],
          ["beside_plan", "Show the plan, which cannot be approved"],
        ],
      },
      {
        name: "existing_charts",
        label: "Helm charts that predate the scan",
        options: [
          ["warn", "Warn: report only"],
          ["enforce", "Enforce: follow the mode above"],
        ],
      },
    ],
  },
  budget: {
    title: "Budget gate",
    description: "Limits how much one plan may add to the monthly cost.",
    state: gateState,
    fields: [
      MODE,
      {
        name: "monthly_increase_max",
        label: "Maximum monthly increase",
        type: "number",
        required: true,
        hint: "In whole units of the cost estimate's currency.",
      },
    ],
  },
  drift: {
    title: "Scheduled drift checks",
    description: "Checks every workspace for changes that were made outside Plumbline.",
    state: (view) => every(view.interval_hours, "hour"),
    fields: [
      {
        name: "interval_hours",
        label: "Hours between checks",
        isOffAtZero: true,
        type: "number",
        required: true,
        hint: "Up to 720; 0 turns the checks off. Each check uses an executor.",
      },
    ],
  },
  inventory: {
    title: "Scheduled inventory scans",
    description: "Lists the resources of every registered cloud account.",
    state: (view) => every(view.interval_minutes, "minute"),
    fields: [
      {
        name: "interval_minutes",
        label: "Minutes between scans",
        isOffAtZero: true,
        type: "number",
        required: true,
        hint: "Up to 10080; 0 turns the scans off. Accounts without stored credentials are scanned at most daily.",
      },
    ],
  },
  slack: {
    title: "Slack",
    description: "Posts run and service events to a channel, with a bot or an incoming webhook.",
    state: (view) =>
      configured(
        (view.bot_token.configured && view.channel_id) || view.webhook_url.configured,
        view.bot_token.configured || view.channel_id,
      ),
    tested: "Slack accepted the request.",
    fields: [
      {
        name: "bot_token",
        label: "Bot token",
        type: "secret",
        hint: "The bot needs the chat:write scope and must be a member of the channel.",
      },
      { name: "channel_id", label: "Channel ID", placeholder: "C0123456789", mono: true },
      {
        name: "webhook_url",
        label: "Incoming webhook URL",
        type: "secret",
        hint: "Used if no bot is set up.",
      },
      { name: "channel_name", label: "Channel name", hint: "For display only." },
      { name: "team_name", label: "Slack workspace name", hint: "For display only." },
      EVENTS,
    ],
  },
  teams: {
    title: "Microsoft Teams",
    description: "Posts run and service events to a channel through a Teams workflow.",
    state: (view) => configured(view.webhook_url.configured),
    tested: "Teams accepted the test message. Its workflow can still fail, so check the channel.",
    fields: [
      {
        name: "webhook_url",
        label: "Workflow URL",
        required: true,
        type: "secret",
        hint: "From a workflow with the trigger “When a Teams webhook request is received”.",
      },
      EVENTS,
    ],
  },
  smtp: {
    title: "Email",
    description: "Sends run and service events through your SMTP server.",
    state: ({ host, from, to }) => configured(host && from && to, host ?? from ?? to),
    tested: "The mail server accepted the test message.",
    fields: [
      { name: "host", label: "SMTP host", mono: true },
      {
        name: "port",
        label: "Port",
        type: "number",
        hint: "465 uses implicit TLS, 25 uses STARTTLS if offered, and other ports require STARTTLS.",
      },
      { name: "from", label: "Sender address" },
      { name: "to", label: "Recipients", hint: "Comma-separated email addresses." },
      { name: "username", label: "Username" },
      { name: "password", label: "Password", type: "secret" },
      {
        name: "oauth_tenant_id",
        label: "OAuth tenant ID",
        mono: true,
        hint: "For Microsoft 365. Set all three OAuth fields to sign in as a Microsoft Entra application.",
      },
      { name: "oauth_client_id", label: "OAuth client ID", mono: true },
      { name: "oauth_client_secret", label: "OAuth client secret", type: "secret" },
      {
        name: "authorities",
        label: "CA certificates",
        multiline: true,
        hint: "PEM certificates to trust in addition to the public CAs.",
      },
      EVENTS,
    ],
  },
  notification: {
    title: "Notification webhook",
    description: "Sends run and service events to your own endpoint as JSON POST requests.",
    state: (view) => configured(view.webhook_url.configured, view.secret.configured),
    tested: "The endpoint accepted the test event.",
    fields: [
      { name: "webhook_url", label: "Endpoint URL", required: true, type: "secret" },
      {
        name: "secret",
        label: "Signing secret",
        type: "secret",
        hint: "At least 16 characters. Without it, requests are not signed.",
      },
      EVENTS,
    ],
  },
  webhook: {
    title: "Git webhook",
    description: "Verifies the push and pull request events that your Git host sends.",
    state: (view) => configured(view.secret.configured, view.github_org),
    fields: [
      {
        name: "secret",
        label: "Secret",
        type: "secret",
        hint: "At least 16 characters. Every connected repository must sign its deliveries with it.",
      },
      {
        name: "github_org",
        label: "GitHub organisation",
        hint: "Deliveries from other organisations are ignored.",
      },
    ],
  },
  infracost: {
    title: "Infracost",
    description: "Estimates the cost of each plan with Infracost's prices.",
    state: (view) => configured(view.api_key.configured),
    tested: "Infracost accepted the API key.",
    fields: [
      {
        name: "api_key",
        label: "API key",
        type: "secret",
        hint: "Infracost receives the attributes that determine prices, resource counts and a project name.",
      },
      { name: "currency", label: "Currency", placeholder: "USD", hint: "Three capital letters." },
    ],
  },
  "infra-repo": {
    title: "Infrastructure repository",
    description: "The repository that Import from Git suggests.",
    state: (view) => configured(view.repo_url),
    fields: [{ name: "repo_url", label: "Repository URL", mono: true }],
  },
  promotion: {
    title: "Promotion order",
    description: "The order in which changes are promoted from one environment to the next.",
    fields: [
      {
        name: "environments",
        label: "Environments",
        placeholder: "dev,staging,prod",
        hint: "Two or more, comma-separated.",
        mono: true,
      },
    ],
  },
};
