//! Baselines: the existing scan findings of a workspace that no longer block.

use clap::{Args, Subcommand};
use plumbline_core::delivery::gates::BaselineChange;
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use crate::api::routes;
use crate::app::App;
use crate::commands::workspaces;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, confirm};

/// `plumb exception baseline …`
#[derive(Debug, Subcommand)]
pub(crate) enum BaselineCommand {
    /// List a workspace's accepted findings.
    Show {
        /// Workspace name or ID.
        workspace: String,
        #[command(flatten)]
        page: PageArgs,
    },
    /// Accept a workspace's blocking scan findings, starting with the next plan (admin only).
    Accept(AcceptArgs),
    /// Remove all accepted findings of a workspace, starting with the next plan (admin only).
    Clear {
        /// Workspace name or ID.
        workspace: String,
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
}

/// Arguments of `plumb exception baseline accept`.
#[derive(Debug, Args)]
pub(crate) struct AcceptArgs {
    /// Workspace name or ID.
    workspace: String,
    /// Justification, shown next to each accepted finding.
    #[arg(long)]
    reason: String,
    /// Run to take the findings from (default: the newest scan of the workspace's branch, excluding pull requests).
    #[arg(long)]
    run: Option<Uuid>,
    /// Skip the confirmation prompt.
    #[arg(long, short)]
    yes: bool,
}

#[derive(Deserialize)]
struct Entry {
    rule: String,
    resource: String,
    reason: String,
}

/// Runs a subcommand.
pub(crate) async fn run(app: &App, command: BaselineCommand) -> anyhow::Result<Outcome> {
    match command {
        BaselineCommand::Show { workspace, page } => {
            let id = workspaces::find_id(app, &workspace).await?;
            let entries = app.client.call(routes::LIST_BASELINE, [&id]).page(&page).send().await?;
            let table = Table::new(&["RULE", "RESOURCE", "REASON"]).shrinking("REASON");
            app.table(&entries, table, "No accepted findings.", |entry: Entry| {
                [entry.rule, entry.resource, entry.reason]
            })
        }
        BaselineCommand::Accept(args) => accept(app, args).await,
        BaselineCommand::Clear { workspace, yes } => {
            let id = workspaces::find_id(app, &workspace).await?;
            let question = format!("Clear the baseline of {workspace}? Its findings will block again.");
            if app.declines_deletion(yes, &question).await? {
                return Ok(Outcome::Failed);
            }
            app.client.call(routes::CLEAR_BASELINE, [&id]).send().await?;
            app.say("Cleared the baseline, starting with the next plan.")
        }
    }
}

async fn accept(app: &App, args: AcceptArgs) -> anyhow::Result<Outcome> {
    let id = workspaces::find_id(app, &args.workspace).await?;
    let request = |run: Option<Uuid>, dry_run: bool| {
        let body = json!({ "reason": args.reason, "run_id": run, "dry_run": dry_run });
        app.client.call(routes::ACCEPT_BASELINE, [&id]).fields(body)
    };
    let preview = request(args.run, true).send().await?;
    app.look_up(&preview, &["run_id"]).await;
    let preview: BaselineChange = preview.read()?;
    show_preview(&app.screen, &preview);
    let question = format!("Accept {} permanently?", findings(preview.accepted.len()));
    if !args.yes && !preview.accepted.is_empty() && !confirm(&question, "--yes").await? {
        app.screen.note("Nothing was accepted.");
        return Ok(Outcome::Failed);
    }
    // Names the run that was shown, because a newer scan may have finished since.
    let change = request(Some(preview.run_id.0), false).send().await?;
    app.show(&change, |screen, change: BaselineChange| screen.print(&screen.named(&summary(&change))))
}

fn show_preview(screen: &Screen, change: &BaselineChange) {
    let origin = if change.pull_request_id.is_some() { "pull request branch" } else { "branch" };
    screen.note(&format!(
        "Findings to accept from run {} ({origin} {}):",
        screen.named(&change.run_id.to_string()),
        change.branch
    ));
    for finding in &change.accepted {
        screen.note(&format!("  {}  {}", finding.rule, finding.resource));
    }
}

fn summary(change: &BaselineChange) -> String {
    let mut lines = vec![match change.accepted.len() {
        0 => "No new findings to accept.".to_owned(),
        count => format!("Accepted {}, starting with the next plan.", findings(count)),
    }];
    if change.not_listed > 0 {
        lines.push(format!(
            "Blocking findings that the run did not store: {}. Plan again, then accept again to add them.",
            change.not_listed
        ));
    }
    if change.not_acceptable > 0 {
        lines.push(format!(
            "Blocking findings that cannot be accepted, such as unscanned code: {}. Fix or waive them: \
             plumb run findings {}",
            change.not_acceptable, change.run_id
        ));
    }
    lines.join("\n")
}

fn findings(count: usize) -> String {
    format!("{count} finding{}", if count == 1 { "" } else { "s" })
}
