//! API keys.

use chrono::{TimeDelta, Utc};
use clap::{Args, Subcommand, ValueEnum};
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use crate::api::views::{ApiKey, MintedApiKey};
use crate::api::{Document, routes};
use crate::app::App;
use crate::commands::workspaces;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Table, ago, confirm};

/// `plumb api-key …`
#[derive(Debug, Subcommand)]
pub(crate) enum ApiKeyCommand {
    /// List the business unit's API keys, including revoked and expired keys.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Create an API key that acts on your behalf, and print its token once.
    Create(CreateArgs),
    /// Show an API key.
    Show {
        /// API key ID.
        id: Uuid,
    },
    /// Replace an API key's token. The old token stops working immediately.
    Regenerate {
        /// API key ID.
        id: Uuid,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Create a replacement API key. The old key stays valid for an overlap period.
    Rotate {
        /// API key ID.
        id: Uuid,
        /// Hours that the old key stays valid, at most 168 and never past its expiry.
        #[arg(long, value_name = "HOURS", default_value_t = 24, value_parser = clap::value_parser!(u32).range(..=168))]
        overlap_hours: u32,
    },
    /// Revoke an API key.
    Revoke {
        /// API key ID.
        id: Uuid,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
}

/// `plumb api-key create`
#[derive(Debug, Args)]
#[command(after_help = "The token is printed to stdout and cannot be retrieved later.

Examples:
  plumb api-key create nightly-plan --capability plan --workspace net-prod
  plumb api-key create deploy --capability apply --expires-in-days 90 | vault-put plumb-key
  plumb api-key create siem --read-audit
  PLUMB_API_KEY=plb_… plumb run plan net-prod")]
pub(crate) struct CreateArgs {
    /// Name of the API key.
    name: String,
    /// Permission level of the key, limited by your own role.
    #[arg(long, value_enum, default_value_t = Capability::Read)]
    capability: Capability,
    /// Restrict the key to this workspace (name or ID); repeat for more (default: all workspaces).
    #[arg(long = "workspace", value_name = "WORKSPACE")]
    workspaces: Vec<String>,
    /// Days until the key expires, 1 to 3650 (default: no expiry).
    #[arg(long, value_name = "DAYS", value_parser = clap::value_parser!(u16).range(1..=3650))]
    expires_in_days: Option<u16>,
    /// Also allow the key to manage teams and grants. Requires --capability admin.
    #[arg(long, conflicts_with = "workspaces")]
    manage_access: bool,
    /// Also allow the key to run `plumb setup diff` on every section, including teams and grants.
    #[arg(long, conflicts_with = "workspaces")]
    read_setup: bool,
    /// Also allow the key to list, export and verify the audit log, with all details.
    #[arg(long, conflicts_with = "workspaces")]
    read_audit: bool,
}

/// A key or trust rule, with the fields that both have.
#[derive(Deserialize)]
pub(super) struct WithAccess<T> {
    #[serde(flatten)]
    pub(super) record: T,
    #[serde(flatten)]
    pub(super) rights: Rights,
    #[serde(default)]
    pub(super) warnings: Vec<String>,
    #[serde(default)]
    is_owner_disabled: bool,
}

#[derive(Clone, Copy, Default, Deserialize)]
#[serde(default)]
pub(super) struct Rights {
    manages_access: bool,
    reads_setup: bool,
    reads_audit: bool,
}

pub(super) fn describe_access(capability: &str, rights: Rights) -> String {
    let all = [
        (rights.manages_access, "manages access"),
        (rights.reads_setup, "reads setup"),
        (rights.reads_audit, "reads audit log"),
    ];
    let names = Vec::from_iter(all.iter().filter(|(is_set, _)| *is_set).map(|(_, name)| *name));
    if names.is_empty() { capability.to_owned() } else { format!("{capability} ({})", names.join(", ")) }
}

pub(super) const MANAGE_ACCESS_WARNING: &str =
    "A key that manages access can let any member of this business unit apply, approve and read state.";

/// How far a key goes.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Capability {
    /// Read-only access, like the viewer role.
    Read,
    /// Start plans, but not apply them.
    Plan,
    /// Start, approve and apply plans.
    Apply,
    /// Admin access, except for managing users, API keys and business units.
    Admin,
}

impl Capability {
    /// The word on the wire.
    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Plan => "plan",
            Self::Apply => "apply",
            Self::Admin => "admin",
        }
    }
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: ApiKeyCommand) -> anyhow::Result<Outcome> {
    match command {
        ApiKeyCommand::List { page } => {
            let keys = app.client.call(routes::LIST_API_KEYS, []).page(&page).send().await?;
            let table =
                Table::new(&["ID", "NAME", "TOKEN", "CAPABILITY", "LAST USED", "STATUS"]).shrinking("NAME");
            app.table(&keys, table, "No API keys.", |shown: WithAccess<ApiKey>| {
                let key = shown.record;
                let access = describe_access(&key.capability, shown.rights);
                let used = ago(key.last_used_at, Utc::now());
                let is_disabled = shown.is_owner_disabled && key.revoked_at.is_none();
                let status = if is_disabled { "owner disabled".into() } else { status(&key) };
                [key.id, key.name, key.token_prefix + "…", access, used, status]
            })
        }
        ApiKeyCommand::Create(args) => create(app, args).await,
        ApiKeyCommand::Show { id } => {
            let key = app.client.call(routes::GET_API_KEY, [&id.to_string()]).send().await?;
            app.look_up(&key, &["workspace_ids"]).await;
            app.show(&key, |screen, shown: WithAccess<ApiKey>| {
                let key = shown.record;
                let access = describe_access(&key.capability, shown.rights);
                screen.print(&format!("{} {} ({}…)", key.id, key.name, key.token_prefix))?;
                screen.print(&format!("capability {access}, {}", status(&key)))?;
                match key.workspace_ids {
                    Some(ids) => {
                        screen.print(&format!("restricted to workspaces: {}", screen.named(&ids.join(", "))))
                    }
                    None => Ok(()),
                }
            })
        }
        ApiKeyCommand::Regenerate { id, yes } => {
            if !yes
                && !confirm("Regenerate the token? The old token stops working immediately.", "--yes").await?
            {
                return Ok(Outcome::Failed);
            }
            let made = app.client.call(routes::REGENERATE_API_KEY, [&id.to_string()]).send().await?;
            tell(app, &made)
        }
        ApiKeyCommand::Rotate { id, overlap_hours } => {
            let body = json!({ "overlap_hours": overlap_hours });
            let made = app.client.call(routes::ROTATE_API_KEY, [&id.to_string()]).body(body).send().await?;
            app.screen.note(&format!("The old token stays valid for up to {overlap_hours} hours."));
            tell(app, &made)
        }
        ApiKeyCommand::Revoke { id, yes } => {
            if !yes && !confirm("Revoke the API key? It stops working immediately.", "--yes").await? {
                return Ok(Outcome::Failed);
            }
            let key = app.client.call(routes::REVOKE_API_KEY, [&id.to_string()]).send().await?;
            app.show(&key, |screen, key: ApiKey| screen.print(&format!("Revoked API key {}.", key.id)))
        }
    }
}

async fn create(app: &App, args: CreateArgs) -> anyhow::Result<Outcome> {
    let body = json!({
        "name": args.name, "capability": args.capability.word(),
        "workspace_ids": workspaces::find_ids(app, &args.workspaces).await?,
        "expires_at": args.expires_in_days.map(|days| Utc::now() + TimeDelta::days(days.into())),
        "manages_access": args.manage_access.then_some(true), "reads_setup": args.read_setup.then_some(true),
        "reads_audit": args.read_audit.then_some(true),
    });
    let made = app.client.call(routes::CREATE_API_KEY, []).fields(body).send().await?;
    app.screen.warn_all(args.manage_access.then_some(MANAGE_ACCESS_WARNING));
    tell(app, &made)
}

/// The token alone on stdout, so that it can be piped to where it belongs.
fn tell(app: &App, made: &Document) -> anyhow::Result<Outcome> {
    app.show(made, |screen, made: MintedApiKey| {
        screen.note(&format!(
            "API key {} ({}). Save the token now; it is shown only once:",
            made.id, made.name
        ));
        screen.print(&made.token)
    })
}

fn status(key: &ApiKey) -> String {
    let now = Utc::now();
    match (key.revoked_at, key.expires_at) {
        (Some(at), _) => format!("revoked {}", ago(Some(at), now)),
        (None, Some(at)) if at <= now => format!("expired {}", ago(Some(at), now)),
        (None, Some(at)) if key.superseded_by_id.is_some() => {
            format!("rotated, expires {}", ago(Some(at), now))
        }
        (None, Some(at)) => format!("active, expires {}", ago(Some(at), now)),
        (None, None) => "active".into(),
    }
}
