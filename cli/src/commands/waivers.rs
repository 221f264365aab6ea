//! Waivers: findings of gates that do not count for a while.

use chrono::{DateTime, Utc};
use clap::{Args, Subcommand, ValueEnum};
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use crate::api::{Page, routes};
use crate::app::App;
use crate::args::PageArgs;
use crate::commands::workspaces;
use crate::outcome::Outcome;
use crate::output::Table;

/// `plumb waiver …`
#[derive(Debug, Subcommand)]
pub enum WaiverCommand {
    /// List active waivers.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Waive findings of a security scan or policy rule, starting with the next plan (admin only).
    #[command(after_help = "Examples:
  plumb waiver create scan CKV_AWS_26 --reason 'no secrets in this topic' --resource aws_sns_topic.news
  plumb waiver create policy 'own/main.*' --reason 'until the migration' --days 14 --workspace web-prod")]
    Create(CreateArgs),
    /// End a waiver early, starting with the next plan (admin only).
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
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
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
            let call = app.client.call(routes::LIST_WAIVERS, []);
            let waivers = call.query("limit", page.limit).query("cursor", page.cursor).send().await?;
            app.show(&waivers, |screen, page: Page<Waiver>| {
                let mut table =
                    Table::new(&["ID", "GATE", "RULE", "RESOURCE", "EXPIRES", "REASON"]).shrinking("REASON");
                for waiver in page.items {
                    let resource = waiver.resource.unwrap_or_else(|| "*".into());
                    let ends = day(waiver.expires_at);
                    table.row([waiver.id, waiver.gate, waiver.rule, resource, ends, waiver.reason]);
                }
                table.print(screen, "No active waivers.", page.next_cursor.as_deref())
            })
        }
        WaiverCommand::Create(args) => create(app, args).await,
        WaiverCommand::End { id } => {
            app.client.call(routes::END_WAIVER, [&id.to_string()]).send().await?;
            if !app.screen.json {
                app.screen.print("Ended the waiver, starting with the next plan.")?;
            }
            Ok(Outcome::Done)
        }
    }
}

async fn create(app: &App, args: CreateArgs) -> anyhow::Result<Outcome> {
    let gate = match args.gate {
        Gate::Scan => "scan",
        Gate::Policy => "policy",
    };
    let mut body = json!({ "gate": gate, "rule": args.rule, "reason": args.reason, "days": args.days });
    if let Some(address) = args.resource {
        body["resource"] = address.into();
    }
    if let Some(workspace) = &args.workspace {
        body["workspace_id"] = workspaces::find_id(app, workspace).await?.into();
    }
    let made = app.client.call(routes::CREATE_WAIVER, []).body(body).creates(None).send().await?;
    app.show(&made, |screen, waiver: Waiver| {
        let ends = day(waiver.expires_at);
        screen.print(&format!("Waived {} until {ends}, starting with the next plan.", waiver.rule))
    })
}
