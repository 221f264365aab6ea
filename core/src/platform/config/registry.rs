//! Every setting: the one list of names, types, bounds and defaults.

use std::time::Duration;

use super::model::{Fallback, Kind, Level, SecretShape, Setting, TextShape, TimeUnit};
use crate::formats::notifications::Event;
use crate::platform::limits::Limits;

/// How a gate takes what it finds.
const GATE_MODES: &[&str] = &["enforce", "warn", "off"];
/// How much a policy's finding weighs.
const SEVERITIES: &[&str] = &["block", "warn", "info"];

const TOKEN: Kind = Kind::Secret(SecretShape::Token { chars_min: 8 });
const HOOK: Kind = Kind::Secret(SecretShape::HttpsUrl);
const NOTHING: Fallback = Fallback::Nothing;
const EVENTS: Kind = Kind::Words(Event::WORDS);
const EVERYTHING: Fallback = Fallback::Text(
    "awaiting_approval,auto_approved,failed,applied,cancelled,drifted,instance_ready,instance_failed,instance_expiring,\
     rollout_halted",
);
const ACTIONABLE: Fallback =
    Fallback::Text("awaiting_approval,failed,drifted,instance_failed,instance_expiring,rollout_halted");

macro_rules! settings {
    ($($(#[doc = $doc:literal])+ $id:ident: $level:ident $name:literal, $kind:expr, $default:expr;)*) => {
        $(
            $(#[doc = $doc])+
            pub static $id: Setting = Setting {
                name: $name,
                level: Level::$level,
                kind: $kind,
                default: $default,
                doc: concat!($($doc),+),
            };
        )*

        /// All of them, ordered as they are declared.
        pub const SETTINGS: &[&Setting] = &[$(&$id),*];
    };
}

settings! {
    /// Lifetime of an access token, in minutes. Tokens that were already issued are not affected.
    ACCESS_TOKEN_EXPIRE_MINUTES: Platform "auth.access_token_expire_minutes",
        Kind::Duration { unit: TimeUnit::Minutes, min: 5, max: 24 * 60 },
        Fallback::Limit(|limits: &Limits| in_units(limits.access_token_age, TimeUnit::Minutes));
    /// Lifetime of a refresh token, in hours; restarts at each refresh.
    REFRESH_TOKEN_EXPIRE_HOURS: Platform "auth.refresh_token_expire_hours",
        Kind::Duration { unit: TimeUnit::Hours, min: 1, max: 30 * 24 },
        Fallback::Limit(|limits: &Limits| in_units(limits.refresh_token_age, TimeUnit::Hours));
    /// Hours after which a session from a single sign-on ends, however often it is refreshed; 0 for no limit.
    SIGN_ON_MAX_HOURS: Platform "auth.sign_on_max_hours",
        Kind::Duration { unit: TimeUnit::Hours, min: 0, max: 365 * 24 }, Fallback::Integer(24);
    /// Days without a single sign-on after which a user is suspended, with their API keys and Git host identities, until
    /// the next one; 0 for never. Superadmins who have a password are exempt.
    SUSPEND_AFTER_DAYS: Platform "auth.suspend_after_days", Kind::Integer { min: 0, max: 365 }, Fallback::Integer(0);
    /// bcrypt cost factor (log2 of the rounds) for new password hashes.
    BCRYPT_COST: Platform "auth.bcrypt_cost", Kind::Integer { min: 10, max: 15 },
        Fallback::Limit(|limits: &Limits| i64::from(limits.bcrypt_cost));

    /// Hours to keep the variable values of an ended run and the credentials of a finished task. Variable keys and
    /// sources are kept.
    RUN_SECRETS_HOURS: Platform "retention.run_secrets_hours",
        Kind::Duration { unit: TimeUnit::Hours, min: 24, max: 365 * 24 },
        Fallback::Limit(|limits: &Limits| in_units(limits.run_secret_age, TimeUnit::Hours));

    /// Days to keep the logs, artifacts and steps of a drift check without findings; 0 keeps them forever. Requires
    /// `retention.enabled`.
    CLEAN_CHECK_DAYS: Platform "retention.clean_check_days", Kind::Integer { min: 0, max: 36_500 }, Fallback::Integer(7);
    /// Days to keep the logs, artifacts and steps of plans and other runs that applied nothing; 0 keeps them forever.
    /// Requires `retention.enabled`.
    PLAN_DAYS: Platform "retention.plan_days", Kind::Integer { min: 0, max: 36_500 }, Fallback::Integer(90);
    /// Days to keep the logs, artifacts and steps of a run whose apply started; 0 keeps them forever. Requires
    /// `retention.enabled`.
    APPLY_DAYS: Platform "retention.apply_days", Kind::Integer { min: 0, max: 36_500 }, Fallback::Integer(0);

    /// Days to keep the logs of an ended run; 0 keeps them forever.
    /// If unset, the period for the kind of run applies.
    RUN_LOG_DAYS: Platform "retention.run_log_days", Kind::Integer { min: 0, max: 36_500 }, Fallback::Integer(0);
    /// Days to keep the artifacts of an ended run, such as its plan JSON and outputs; 0 keeps them forever.
    /// If unset, the period for the kind of run applies.
    RUN_ARTIFACT_DAYS: Platform "retention.run_artifact_days", Kind::Integer { min: 0, max: 36_500 }, Fallback::Integer(0);

    /// Whether to delete expired runs, unredacted plans and the files of deleted workspaces. In an installation that is
    /// older than this setting, the default is false.
    RETENTION_ENABLED: Platform "retention.enabled", Kind::Bool, Fallback::Bool(true);
    /// Days to keep the state files, plans and logs of a deleted workspace or run, if `retention.enabled` is true.
    DELETED_DAYS: Platform "retention.deleted_days", Kind::Integer { min: 1, max: 36_500 }, Fallback::Integer(7);

    /// Number of most recent state versions to keep, regardless of age.
    STATE_VERSIONS: Platform "retention.state_versions", Kind::Integer { min: 10, max: 1_000_000 },
        Fallback::Integer(100);
    /// Days to keep older state versions and resolved quarantined states; 0 keeps them forever.
    STATE_VERSION_DAYS: Platform "retention.state_version_days", Kind::Integer { min: 0, max: 36_500 },
        Fallback::Integer(365);

    /// Business unit that operates the catalog. The catalog uses its clusters, and its instances are upgraded first.
    CATALOG_BUSINESS_UNIT: Platform "catalog.business_unit", Kind::Text(TextShape::Slug), Fallback::Text("default");

    /// Whether to download AWS's public price lists for cost estimates. In an installation that is older than this
    /// setting, the default is false.
    DOWNLOAD_AWS_PRICES: Platform "prices.download_aws", Kind::Bool, Fallback::Bool(true);

    /// Bearer token required to scrape `/metrics`; if unset, metrics cannot be scraped.
    METRICS_TOKEN: Platform "metrics.token", Kind::Secret(SecretShape::Token { chars_min: 16 }), NOTHING;

    /// Sign-in method: `local` (password), `oidc` (identity provider) or `both`.
    AUTH_PROVIDER: Platform "auth.provider", Kind::Word(&["local", "oidc", "both"]), Fallback::Text("local");
    /// Issuer URL of the OIDC identity provider.
    OIDC_ISSUER: Platform "auth.oidc.issuer", Kind::Url, NOTHING;
    /// OIDC client ID.
    OIDC_CLIENT_ID: Platform "auth.oidc.client_id", Kind::Text(TextShape::Line), NOTHING;
    /// OIDC client secret.
    OIDC_CLIENT_SECRET: Platform "auth.oidc.client_secret", TOKEN, NOTHING;
    /// OIDC redirect URI; defaults to the callback path under the public URL.
    OIDC_REDIRECT_URI: Platform "auth.oidc.redirect_uri", Kind::Url, NOTHING;
    /// Space-separated OIDC scopes to request.
    OIDC_SCOPES: Platform "auth.oidc.scopes", Kind::Text(TextShape::Line),
        Fallback::Text("openid email profile groups");
    /// Comma-separated email domains whose addresses need no verification by the provider.
    OIDC_TRUSTED_EMAIL_DOMAINS: Platform "auth.oidc.trusted_email_domains", Kind::Text(TextShape::Line), NOTHING;
    /// Comma-separated audiences that an ID token can have besides the client ID.
    OIDC_TRUSTED_AUDIENCES: Platform "auth.oidc.trusted_audiences", Kind::Text(TextShape::Line), NOTHING;
    /// Token claim that lists the user's groups. Dots separate the names of a nested claim.
    OIDC_ROLE_CLAIM: Platform "auth.oidc.role_claim", Kind::Text(TextShape::Line), Fallback::Text("groups");
    /// JSON object that maps each group to `superadmin` or to an object of business unit slugs and roles.
    OIDC_ROLE_MAPPING: Platform "auth.oidc.role_mapping", Kind::Text(TextShape::RoleMapping), Fallback::Text("{}");
    /// Business unit for users who are in no mapped group; if unset, they get no membership.
    OIDC_DEFAULT_BUSINESS_UNIT: Platform "auth.oidc.default_business_unit", Kind::Text(TextShape::Slug), NOTHING;
    /// Role in the default business unit for users who are in no mapped group.
    OIDC_DEFAULT_ROLE: Platform "auth.oidc.default_role", Kind::Word(&["viewer", "operator", "admin"]),
        Fallback::Text("viewer");

    /// Mode of the Checkov scan gate: `enforce` fails the run, `warn` only reports findings, `off` skips the scan.
    CHECKOV_MODE: Unit "checkov.mode", Kind::Word(GATE_MODES), Fallback::Word(|limits: &Limits| limits.scan_mode.as_str());
    /// Scan mode of the Helm workspaces and catalog services that were created before charts were scanned: `warn` only
    /// reports their findings, and `enforce` applies the scan gate's mode to them.
    CHECKOV_EXISTING_CHARTS: Unit "checkov.existing_charts", Kind::Word(&["warn", "enforce"]), Fallback::Text("warn");
    /// Scan findings that block a run: `all`, or only `serious` ones, such as public exposure or missing encryption.
    CHECKOV_BLOCK_ON: Unit "checkov.block_on", Kind::Word(&["all", "serious"]), Fallback::Text("all");
    /// With `before_plan`, a failed scan stops the run before its plan. With `beside_plan`, the failed run still shows its
    /// plan, which cannot be approved. Pull requests from forks and uploaded code always use `before_plan`.
    CHECKOV_ORDER: Unit "checkov.order", Kind::Word(&["before_plan", "beside_plan"]), Fallback::Text("before_plan");

    /// Mode of the policy gate: `enforce` fails the run, `warn` only reports violations, `off` skips the policies.
    OPA_MODE: Unit "opa.mode", Kind::Word(GATE_MODES), Fallback::Text("off");
    /// Whether to evaluate the policies bundled with Plumbline.
    OPA_USE_BUNDLED: Unit "opa.use_bundled", Kind::Bool, Fallback::Bool(true);
    /// Severity of findings from the bundled policies.
    OPA_BUNDLED_SEVERITY: Unit "opa.bundled_severity", Kind::Word(SEVERITIES), Fallback::Text("block");
    /// Severity of findings from the policy repository.
    OPA_GIT_SEVERITY: Unit "opa.git_severity", Kind::Word(SEVERITIES), Fallback::Text("block");
    /// Comma-separated tags that the bundled policies require.
    OPA_REQUIRED_TAGS: Unit "opa.required_tags", Kind::Text(TextShape::Line), NOTHING;
    /// URL of a Git repository with additional policies.
    OPA_REPO_URL: Unit "opa.repo_url", Kind::Text(TextShape::Repository), NOTHING;
    /// Branch or tag of the policy repository.
    OPA_REPO_REF: Unit "opa.repo_ref", Kind::Text(TextShape::Branch), Fallback::Text("main");
    /// Directory that contains the policies in the policy repository.
    OPA_REPO_DIR: Unit "opa.repo_dir", Kind::Text(TextShape::Directory), Fallback::Text(".");

    /// Hours between scheduled drift checks of each workspace; 0 turns them off. Each check uses an executor. In an
    /// installation that is older than daily checks, the default is 0.
    DRIFT_INTERVAL_HOURS: Unit "drift.interval_hours", Kind::Integer { min: 0, max: 30 * 24 }, Fallback::Integer(24);
    /// Minutes between inventory scans of each cloud account; 0 turns them off. Accounts without stored credentials are
    /// scanned at most daily.
    INVENTORY_INTERVAL_MINUTES: Unit "inventory.interval_minutes", Kind::Integer { min: 0, max: 7 * 24 * 60 },
        Fallback::Integer(30);

    /// Comma-separated environments, in promotion order.
    PROMOTION_ENVIRONMENTS: Unit "promotion.environments", Kind::Text(TextShape::Environments), Fallback::Text("dev,staging,prod");

    /// Infracost API key for price lookups.
    INFRACOST_API_KEY: Unit "infracost.api_key", TOKEN, NOTHING;
    /// Currency of cost estimates.
    INFRACOST_CURRENCY: Unit "infracost.currency", Kind::Text(TextShape::Currency), Fallback::Text("USD");

    /// Mode of the budget gate: `enforce` fails a run that exceeds the budget, `warn` only reports it, `off` skips it.
    BUDGET_MODE: Unit "budget.mode", Kind::Word(GATE_MODES), Fallback::Text("off");
    /// Maximum monthly cost increase per plan, in whole units of the cost estimate currency.
    BUDGET_MONTHLY_INCREASE_MAX: Unit "budget.monthly_increase_max", Kind::Integer { min: 0, max: 1_000_000_000 }, Fallback::Integer(0);

    /// Slack bot token used to post messages.
    SLACK_BOT_TOKEN: Unit "slack.bot_token", TOKEN, NOTHING;
    /// ID of the Slack channel to post to.
    SLACK_CHANNEL_ID: Unit "slack.channel_id", Kind::Text(TextShape::Line), NOTHING;
    /// Display name of the Slack channel.
    SLACK_CHANNEL_NAME: Unit "slack.channel_name", Kind::Text(TextShape::Line), NOTHING;
    /// Display name of the Slack workspace.
    SLACK_TEAM_NAME: Unit "slack.team_name", Kind::Text(TextShape::Line), NOTHING;
    /// Slack incoming webhook URL, used if no bot is configured.
    SLACK_WEBHOOK_URL: Unit "slack.webhook_url", HOOK, NOTHING;

    /// Comma-separated events to send to Slack.
    SLACK_EVENTS: Unit "slack.events", EVENTS, EVERYTHING;

    /// URL of a Microsoft Teams workflow or incoming webhook.
    TEAMS_WEBHOOK_URL: Unit "teams.webhook_url", HOOK, NOTHING;
    /// Comma-separated events to send to Microsoft Teams.
    TEAMS_EVENTS: Unit "teams.events", EVENTS, EVERYTHING;

    /// SMTP server hostname.
    SMTP_HOST: Unit "smtp.host", Kind::Text(TextShape::Host), NOTHING;
    /// SMTP port: 465 uses implicit TLS, 25 uses STARTTLS if offered, and all other ports require STARTTLS.
    SMTP_PORT: Unit "smtp.port", Kind::Integer { min: 1, max: 65_535 }, Fallback::Integer(587);
    /// Sender email address.
    SMTP_FROM: Unit "smtp.from", Kind::Text(TextShape::Email), NOTHING;
    /// Comma-separated recipient email addresses.
    SMTP_TO: Unit "smtp.to", Kind::Text(TextShape::Emails), NOTHING;
    /// SMTP username; leave unset to send without authentication. With OAuth, the mailbox (default: the sender).
    SMTP_USERNAME: Unit "smtp.username", Kind::Text(TextShape::Line), NOTHING;
    /// SMTP password.
    SMTP_PASSWORD: Unit "smtp.password", Kind::Secret(SecretShape::Token { chars_min: 1 }), NOTHING;
    /// Microsoft Entra tenant ID, for signing in to Microsoft 365 with OAuth instead of a password.
    SMTP_OAUTH_TENANT_ID: Unit "smtp.oauth_tenant_id", Kind::Text(TextShape::Host), NOTHING;
    /// Client ID of the Microsoft Entra application that has the `SMTP.SendAsApp` permission.
    SMTP_OAUTH_CLIENT_ID: Unit "smtp.oauth_client_id", Kind::Text(TextShape::Line), NOTHING;
    /// Client secret of the Microsoft Entra application.
    SMTP_OAUTH_CLIENT_SECRET: Unit "smtp.oauth_client_secret", TOKEN, NOTHING;
    /// PEM CA certificates to trust for the SMTP server, in addition to the public CAs.
    SMTP_AUTHORITIES: Unit "smtp.authorities", Kind::Text(TextShape::Certificates), NOTHING;
    /// Comma-separated events to send by email.
    SMTP_EVENTS: Unit "smtp.events", EVENTS, ACTIONABLE;

    /// Secret that the Git host uses to sign webhook deliveries.
    WEBHOOK_SECRET: Unit "webhook.secret", Kind::Secret(SecretShape::Token { chars_min: 16 }), NOTHING;
    /// GitHub organisation from which webhook deliveries are accepted.
    GITHUB_ORG: Unit "github.org", Kind::Text(TextShape::Organisation), NOTHING;

    /// Default repository URL suggested for workspace discovery.
    INFRA_REPO_URL: Unit "infra.repo_url", Kind::Text(TextShape::Repository), NOTHING;

    /// URL that receives events as JSON POST requests.
    NOTIFICATION_WEBHOOK_URL: Unit "notification.webhook_url", HOOK, NOTHING;
    /// Secret used to sign event requests; if unset, requests are unsigned.
    NOTIFICATION_SECRET: Unit "notification.secret", Kind::Secret(SecretShape::Token { chars_min: 16 }), NOTHING;
    /// Comma-separated events to send to the webhook.
    NOTIFICATION_EVENTS: Unit "notification.events", EVENTS, EVERYTHING;
}

/// The platform's setting of a name.
pub(crate) fn find_platform(name: &str) -> Option<&'static Setting> {
    SETTINGS.iter().copied().find(|setting| setting.level == Level::Platform && setting.name == name)
}

fn in_units(time: Duration, unit: TimeUnit) -> i64 {
    i64::try_from(time.as_secs() / unit.seconds()).unwrap_or(i64::MAX)
}
