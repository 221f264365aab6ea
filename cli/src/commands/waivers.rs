//! Waivers: findings of gates that do not count for a while.

use chrono::{DateTime, Utc};
use clap::{Args, Subcommand, ValueEnum};
use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

use crate::api::routes;
use crate::app::App;
use crate::commands::workspaces;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::Table;

pub(super) const EXAMPLES: &str = "The waiver starts with the next plan.

Examples:
  plumb exception waive scan CKV_AWS_26 --reason 'no secrets in this topic' --resource aws_sns_topic.news
  plumb exception waive policy 'own/main.*' --reason 'until the migration' --days 14 --workspace web-prod";

/// `plumb waiver …`
#[derive(Debug, Subcommand)]
pub enum WaiverCommand {
    /// List active waivers.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Waive findings of a security scan or policy rule, starting with the next plan (admin only).
    #[command(after_help = EXAMPLES)]
    Create(CreateArgs),
    /// End a waiver early, starting with the next plan (admin only).
    #[command(name = "delete", visible_alias = "end")]
    End {
        /// Waiver ID.
        id: Uuid,
    },
}

/// What is not to count.
#[derive(Debug, Args)]
pub struct CreateArgs {
    /// Check that reports the finding.
    #[arg(value_enum)]
    gate: Gate,
    /// Rule name, as listed by `plumb run findings`; `*` matches any characters.
    rule: String,
    /// Justification, shown next to each waived finding.
    #[arg(long)]
    reason: String,
    /// Days until the waiver expires, 1 to 365.
    #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u32).range(1..=365))]
    days: u32,
    /// Waive findings only for this resource address; `*` matches any characters (default: all resources).
    #[arg(long, value_name = "ADDRESS")]
    resource: Option<String>,
    /// Waive findings only in this workspace (name or ID; default: all workspaces).
    #[arg(long, short)]
    workspace: Option<String>,
}

/// A gate with rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "snake_case")]
pub enum Gate {
    /// Checkov security scan of the code.
    Scan,
    /// Policy check of the plan.
    Policy,
}

#[derive(Deserialize)]
struct Waiver {
    id: String,
    gate: String,
    rule: String,
    resource: Option<String>,
    reason: String,
    expires_at: DateTime<Utc>,
}

fn day(at: DateTime<Utc>) -> String {
    at.format("%Y-%m-%d").to_string()
}

/// Runs one of them.
pub async fn run(app: &App, command: WaiverCommand) -> anyhow::Result<Outcome> {
    match command {
        WaiverCommand::List { page } => {
            let waivers = app.client.call(routes::LIST_WAIVERS, []).page(&page).send().await?;
            let table =
                Table::new(&["ID", "GATE", "RULE", "RESOURCE", "EXPIRES", "REASON"]).shrinking("REASON");
            app.table(&waivers, table, "No active waivers.", |waiver: Waiver| {
                let resource = waiver.resource.unwrap_or_else(|| "*".into());
                let ends = day(waiver.expires_at);
                [waiver.id, waiver.gate, waiver.rule, resource, ends, waiver.reason]
            })
        }
        WaiverCommand::Create(args) => create(app, args).await,
        WaiverCommand::End { id } => {
            app.client.call(routes::END_WAIVER, [&id.to_string()]).send().await?;
            app.say("Ended the waiver, starting with the next plan.")
        }
    }
}

async fn create(app: &App, args: CreateArgs) -> anyhow::Result<Outcome> {
    let body = json!({
        "gate": args.gate, "rule": args.rule, "reason": args.reason, "days": args.days, "resource": args.resource,
        "workspace_id": workspaces::find_optional_id(app, args.workspace.as_deref()).await?,
    });
    let made = app.client.call(routes::CREATE_WAIVER, []).fields(body).creates(None).send().await?;
    app.show(&made, |screen, waiver: Waiver| {
        let ends = day(waiver.expires_at);
        screen.print(&format!("Waived {} until {ends}, starting with the next plan.", waiver.rule))
    })
}
