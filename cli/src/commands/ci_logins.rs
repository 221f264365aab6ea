//! Trust rules: whose CI systems get short keys.

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use uuid::Uuid;

use crate::api::routes;
use crate::api::views::CiTrustRule;
use crate::app::App;
use crate::commands::api_keys::{Capability, MANAGE_ACCESS_WARNING, WithAccess, describe_access};
use crate::commands::workspaces;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Table, confirm, facts};

/// `plumb ci-trust …`
#[derive(Debug, Subcommand)]
pub(crate) enum CiTrustCommand {
    /// List the business unit's CI trust rules.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Create a trust rule that lets matching CI jobs exchange OIDC tokens for short-lived API keys.
    Create(CreateArgs),
    /// Show a CI trust rule.
    Show {
        /// Trust rule ID.
        id: Uuid,
    },
    /// Delete a CI trust rule and revoke the API keys issued through it.
    Delete {
        /// Trust rule ID.
        id: Uuid,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
}

/// `plumb ci-trust create`
#[derive(Debug, Args)]
#[command(after_help = "Example:
  plumb ci-trust create main --issuer https://token.actions.githubusercontent.com \\
    --audience https://plumbline.example.com --subject 'repo:acme/infra:ref:refs/heads/main' \\
    --capability apply --workspace net-prod")]
pub(crate) struct CreateArgs {
    /// Name of the trust rule.
    name: String,
    /// Issuer URL that the OIDC token must have (`iss` claim).
    #[arg(long, value_name = "URL")]
    issuer: String,
    /// Audience that the OIDC token must have (`aud` claim).
    #[arg(long)]
    audience: String,
    /// Subject that the OIDC token must have (`sub` claim); `*` matches any text between two colons.
    #[arg(long)]
    subject: String,
    /// Additional claim that must have exactly this value; repeat for more.
    #[arg(long = "claim", value_name = "NAME=TEXT", value_parser = claim)]
    claims: Vec<(String, String)>,
    /// Permission level of the issued API keys.
    #[arg(long, value_enum, default_value_t = Capability::Plan)]
    capability: Capability,
    /// Restrict issued keys to this workspace (name or ID); repeat for more (default: all workspaces).
    #[arg(long = "workspace", value_name = "WORKSPACE")]
    workspaces: Vec<String>,
    /// Lifetime of an issued API key in minutes, 5 to 120.
    #[arg(long, value_name = "MINUTES", default_value_t = 15, value_parser = clap::value_parser!(u32).range(5..=120))]
    key_minutes: u32,
    /// Also allow issued keys to manage teams and grants. Requires --capability admin.
    #[arg(long, conflicts_with = "workspaces")]
    manage_access: bool,
    /// Also allow issued keys to run `plumb setup diff` on every section, including teams and grants.
    #[arg(long, conflicts_with = "workspaces")]
    read_setup: bool,
    /// Also allow issued keys to list, export and verify the audit log, with all details.
    #[arg(long, conflicts_with = "workspaces")]
    read_audit: bool,
}

fn claim(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("expected NAME=TEXT")?;
    Ok((name.to_owned(), value.to_owned()))
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: CiTrustCommand) -> anyhow::Result<Outcome> {
    match command {
        CiTrustCommand::List { page } => {
            let rules = app.client.call(routes::LIST_CI_TRUST_RULES, []).page(&page).send().await?;
            let table = Table::new(&["ID", "NAME", "CAPABILITY", "SUBJECT"]).shrinking("SUBJECT");
            app.table(&rules, table, "No trust rules.", |shown: WithAccess<CiTrustRule>| {
                let rule = shown.record;
                [rule.id, rule.name, describe_access(&rule.capability, shown.rights), rule.subject]
            })
        }
        CiTrustCommand::Create(args) => create(app, args).await,
        CiTrustCommand::Show { id } => {
            let rule = app.client.call(routes::GET_CI_TRUST_RULE, [&id.to_string()]).send().await?;
            app.look_up(&rule, &["workspace_ids"]).await;
            app.show(&rule, |screen, shown: WithAccess<CiTrustRule>| {
                let rule = shown.record;
                let claims = rule.claims.iter().map(|(name, text)| format!("{name}={text}"));
                let claims = claims.collect::<Vec<_>>().join(", ");
                let workspaces =
                    rule.workspace_ids.map_or_else(|| "all".into(), |ids| screen.named(&ids.join(", ")));
                screen.print(&facts(&[
                    ("rule", Some(rule.name)),
                    ("id", Some(rule.id)),
                    ("issuer", Some(rule.issuer)),
                    ("audience", Some(rule.audience)),
                    ("subject", Some(rule.subject)),
                    ("claims", Some(claims).filter(|claims| !claims.is_empty())),
                    ("capability", Some(describe_access(&rule.capability, shown.rights))),
                    ("workspaces", Some(workspaces)),
                    ("keys", Some(format!("valid for {} minutes", rule.key_minutes))),
                ]))?;
                screen.warn_all(shown.warnings);
                Ok(())
            })
        }
        CiTrustCommand::Delete { id, yes } => {
            if !yes && !confirm("Delete the trust rule and revoke its API keys?", "--yes").await? {
                return Ok(Outcome::Failed);
            }
            app.client.call(routes::DELETE_CI_TRUST_RULE, [&id.to_string()]).send().await?;
            app.say(&format!("Deleted trust rule {id}."))
        }
    }
}

async fn create(app: &App, args: CreateArgs) -> anyhow::Result<Outcome> {
    let body = json!({
        "name": args.name, "issuer": args.issuer, "audience": args.audience, "subject": args.subject,
        "claims": Value::from_iter(args.claims), "capability": args.capability.word(),
        "key_minutes": args.key_minutes, "workspace_ids": workspaces::find_ids(app, &args.workspaces).await?,
        "manages_access": args.manage_access.then_some(true), "reads_setup": args.read_setup.then_some(true),
        "reads_audit": args.read_audit.then_some(true),
    });
    let rule = app.client.call(routes::CREATE_CI_TRUST_RULE, []).fields(body).creates(None).send().await?;
    app.show(&rule, |screen, WithAccess { record: rule, warnings, .. }: WithAccess<CiTrustRule>| {
        screen.print(&format!("Created trust rule {}, id {}.", rule.name, rule.id))?;
        screen.warn_all(warnings.into_iter().chain(args.manage_access.then(|| MANAGE_ACCESS_WARNING.into())));
        Ok(())
    })
}
