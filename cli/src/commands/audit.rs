//! The record of everything that was done.

mod export;
mod offline;
mod online;

use std::path::PathBuf;

use chrono::{DateTime, Utc};
use clap::{Args as ClapArgs, Subcommand};
use uuid::Uuid;

use super::{users, workspaces};
use crate::api::routes;
use crate::api::views::{AuditEntry, AuditVerdict};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago};
use crate::short_ids;

pub(crate) use offline::verify_file;

/// `plumb audit …`
#[derive(Debug, Subcommand)]
pub(crate) enum AuditCommand {
    /// List audit log entries, newest first.
    List(Box<ListArgs>),
    /// Export the audit log as JSON Lines for offline verification.
    Export {
        /// File to write, readable only by you; `-` for stdout.
        #[arg(long, value_name = "FILE")]
        output: PathBuf,
        /// Export only this hash chain: a business unit ID, or the all-zero UUID for platform events (default: all
        /// that you can access).
        #[arg(long, value_name = "ID")]
        chain: Option<Uuid>,
    },
    /// Verify that no audit log entry was modified or removed. Exits with 1 if verification fails.
    Verify(VerifyArgs),
}

/// What to list.
#[derive(Debug, ClapArgs)]
pub(crate) struct ListArgs {
    /// Filter by workspace (name or ID).
    #[arg(long)]
    workspace: Option<String>,
    /// Filter by run ID.
    #[arg(long)]
    run: Option<Uuid>,
    /// Filter by action, such as `run.approve`.
    #[arg(long)]
    action: Option<String>,
    /// Filter by the ID or email address of the user who performed the action. Only admins can use an address.
    #[arg(long, value_parser = id_or_email)]
    user: Option<String>,
    /// Filter by resource type, such as `workspace`.
    #[arg(long)]
    resource_type: Option<String>,
    /// Filter by resource ID, or by the short ID of a run or instance.
    #[arg(long)]
    resource_id: Option<String>,
    /// Show entries at or after this RFC 3339 time, such as 2026-01-31T00:00:00Z.
    #[arg(long, value_name = "TIME")]
    from: Option<DateTime<Utc>>,
    /// Show entries before this RFC 3339 time.
    #[arg(long, value_name = "TIME")]
    to: Option<DateTime<Utc>>,
    #[command(flatten)]
    page: PageArgs,
}

/// What to verify: the server's log, or an exported file without any server.
#[derive(Debug, ClapArgs)]
pub(crate) struct VerifyArgs {
    /// Verify this file from `plumb audit export` offline, instead of the server's log.
    #[arg(long, value_name = "FILE", requires = "public_key")]
    pub file: Option<PathBuf>,
    /// Trusted checkpoint public key, as base64 or the path of a PEM file; repeat if the key was rotated.
    #[arg(long, value_name = "KEY", requires = "file")]
    pub public_key: Vec<String>,
    /// Continue the interrupted verification of this server and business unit.
    #[arg(long, conflicts_with = "file")]
    resume: bool,
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: AuditCommand) -> anyhow::Result<Outcome> {
    match command {
        AuditCommand::List(list) => self::list(app, *list).await,
        AuditCommand::Export { output, chain } => export::run(app, &output, chain).await,
        AuditCommand::Verify(args) => online::verify(app, args.resume).await,
    }
}

fn id_or_email(text: &str) -> Result<String, &'static str> {
    let is_valid = text.contains('@') || text.parse::<Uuid>().is_ok();
    is_valid.then(|| text.to_owned()).ok_or("expected a user ID or an email address")
}

async fn list(app: &App, mut list: ListArgs) -> anyhow::Result<Outcome> {
    if let Some(user) = &mut list.user {
        *user = users::find_id(app, user).await?;
    }
    // Some resources are identified by other text, which stays as it is.
    if let Some(text) = &mut list.resource_id
        && let Some(id) = short_ids::only(text, &short_ids::find(app, text, &["run", "instance"]).await?)?
    {
        *text = id.to_string();
    }
    let workspace = workspaces::find_optional_id(app, list.workspace.as_deref()).await?;
    let call = app.client.call(routes::LIST_AUDIT_ENTRIES, []);
    let call = call.query("workspace_id", workspace).query("run_id", list.run).query("action", list.action);
    let call = call.query("user_id", list.user).query("resource_type", list.resource_type);
    let call = call.query("resource_id", list.resource_id);
    let call = call
        .query("from", list.from.map(|at| at.to_rfc3339()))
        .query("to", list.to.map(|at| at.to_rfc3339()));
    let entries = call.page(&list.page).send().await?;
    app.look_up(&entries, &["resource_id", "user_id", "api_key_id"]).await;
    let now = Utc::now();
    let table = Table::new(&["SEQ", "WHEN", "ACTION", "RESOURCE", "BY"]);
    app.table(&entries, table, "No entries.", |entry: AuditEntry| {
        let resource = format!("{} {}", entry.resource_type, entry.resource_id.unwrap_or_default());
        let by = match (entry.user_id, entry.details["api_key_id"].as_str()) {
            (Some(user), Some(key)) => format!("{user} with API key {key}"),
            (None, Some(key)) => format!("API key {key}"),
            (user, None) => user.unwrap_or_else(|| "system".into()),
        };
        [entry.sequence.to_string(), ago(entry.created_at, now), entry.action, resource, by]
    })
}

fn show(screen: &Screen, verdict: AuditVerdict) -> anyhow::Result<()> {
    for restore in &verdict.restores {
        let at = restore.acknowledged_at.format("%Y-%m-%d %H:%M UTC");
        let ranges =
            Vec::from_iter(restore.lost_checkpoints.iter().map(|it| format!("{} to {}", it.first, it.last)));
        let lost = if ranges.is_empty() { "none recorded".to_owned() } else { ranges.join(", ") };
        screen.print(&format!("A database restore was acknowledged at {at}. Lost checkpoints: {lost}."))?;
    }
    let size = format!("{} entries in {} chains", verdict.entries, verdict.chains);
    if verdict.ok {
        if verdict.checkpoint.is_none() {
            screen.tell("No signed checkpoint exists yet, so only the hash chains were checked.");
        }
        if !verdict.restores.is_empty() {
            return screen.print(&format!(
                "The audit log lacks any entries written between a backup and its restore. The rest is valid: {size}."
            ));
        }
        return screen.print(&format!("The audit log is intact: {size}."));
    }
    screen.print(&format!("The audit log was tampered with or corrupted: {size} checked."))?;
    let mut table = Table::new(&["CHAIN", "SEQUENCE", "REASON"]);
    for link in verdict.broken {
        table.row([link.chain_id, link.sequence.to_string(), link.reason]);
    }
    for fault in verdict.checkpoint.map(|checkpoint| checkpoint.faults).unwrap_or_default() {
        table.row(["checkpoint".to_owned(), fault.sequence.to_string(), fault.reason]);
    }
    table.print(screen, "All hash chains are valid, but a signed checkpoint is not.", None)
}
