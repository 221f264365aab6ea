//! Waivers: findings of gates that do not count for a while.

use chrono::{DateTime, Utc};
use clap::{Args, ValueEnum};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::api::routes;
use crate::app::App;
use crate::commands::workspaces;
use crate::outcome::Outcome;

pub(super) const EXAMPLES: &str = "The waiver starts with the next plan.

Examples:
  plumb exception waive scan CKV_AWS_26 --reason 'no secrets in this topic' --resource aws_sns_topic.news
  plumb exception waive policy 'own/main.*' --reason 'until the migration' --days 14 --workspace web-prod";

/// What is not to count.
#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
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
pub(crate) enum Gate {
    /// Checkov security scan of the code.
    Scan,
    /// Policy check of the plan.
    Policy,
}

#[derive(Deserialize)]
struct Waiver {
    rule: String,
    expires_at: DateTime<Utc>,
}

pub(super) async fn create(app: &App, args: CreateArgs) -> anyhow::Result<Outcome> {
    let body = json!({
        "gate": args.gate, "rule": args.rule, "reason": args.reason, "days": args.days, "resource": args.resource,
        "workspace_id": workspaces::find_optional_id(app, args.workspace.as_deref()).await?,
    });
    let made = app.client.call(routes::CREATE_WAIVER, []).fields(body).creates(None).send().await?;
    app.show(&made, |screen, waiver: Waiver| {
        let ends = waiver.expires_at.format("%Y-%m-%d");
        screen.print(&format!("Waived {} until {ends}, starting with the next plan.", waiver.rule))
    })
}
