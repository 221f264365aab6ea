//! Drift reports, and drift checks of one workspace or of all.

mod additions;
mod repairs;
mod responses;
mod view;

use std::collections::HashSet;
use std::ops::ControlFlow;

use clap::{Args, Subcommand};
use plumbline_core::delivery::drift::FleetDriftScan;

use self::responses::{Report, Row, Scan, Summary};
use super::export::{self, ListFormat, PAGE_ITEMS};
use super::runs::{self, Follow, Logs};
use super::{watch, workspaces};
use crate::api::views::Run;
use crate::api::{Document, routes};
use crate::app::App;
use crate::outcome::Outcome;

/// How many unchecked workspaces a scan names.
const NOTES_MAX: usize = 20;

/// `plumb drift …`
#[derive(Debug, Subcommand)]
pub(crate) enum DriftCommand {
    /// List the drift status of all workspaces, with totals.
    #[command(after_help = "Examples:
  plumb drift list --status drifted
  plumb drift list --csv > drift.csv")]
    List(ListArgs),
    /// Show a workspace's latest drift report.
    Show {
        /// Workspace name or ID.
        workspace: String,
    },
    /// Check one workspace or all workspaces for drift, and show the result.
    #[command(after_help = "Ctrl-C stops waiting but does not cancel the checks.
Exit codes: 0 every workspace was checked, with or without drift; 1 a check failed or a workspace with resources was skipped.

Examples:
  plumb drift scan web-prod --json | jq .has_drift
  plumb drift scan --no-wait
  plumb integration set drift interval_hours=24     # check every workspace daily")]
    Scan {
        /// Workspace name or ID (default: all workspaces).
        workspace: Option<String>,
        /// Exit without waiting for the result.
        #[arg(long)]
        no_wait: bool,
    },
    /// Start a run that repairs a workspace's drift. It plans the last applied commit, and needs approval as usual.
    #[command(after_help = "Ctrl-C stops waiting but does not cancel the run.
Exit codes: 0 the plan was applied; 1 the run failed, could not start or repaired nothing; 3 the plan awaits approval.")]
    Repair {
        /// Workspace name or ID.
        workspace: String,
        /// Exit without waiting for the plan.
        #[arg(long)]
        no_wait: bool,
    },
    /// Resume automatic repair in a workspace, after it stopped or a repair did not succeed.
    Resume {
        /// Workspace name or ID.
        workspace: String,
    },
    /// Manage the rules that allow drift to be repaired without approval.
    #[command(subcommand)]
    Rule(repairs::RuleCommand),
    /// Accept access that was added outside Terraform, so that it is no longer drift (admin only).
    #[command(
        after_help = "In a pattern, * matches any characters. `plumb drift show` lists additions and acceptances,
and `plumb exception remove` ends an acceptance.

Examples:
  plumb drift accept web-prod 0199c5a2-7b1e-7c3d-9f00-5d2f6a1b8c4e --reason 'Vendor access, ticket 4711'
  plumb drift accept web-prod --address 'module.eks.*' --value 'tcp * from sg-*' --reason 'Load balancer controller'"
    )]
    Accept(additions::AcceptArgs),
}

/// `plumb drift list`
#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    /// Filter by the result of the latest successful check.
    #[arg(long, value_parser = ["clean", "drifted", "unknown"])]
    status: Option<String>,
    /// Filter by the result, considering also its age and later changes to its inputs.
    #[arg(long, value_parser = ["confirmed", "problem", "not_checked"])]
    outcome: Option<String>,
    #[command(flatten)]
    format: ListFormat,
}

/// Runs a `plumb drift` command.
pub(crate) async fn run(app: &App, command: DriftCommand) -> anyhow::Result<Outcome> {
    match command {
        DriftCommand::List(ListArgs { status, outcome, format }) => {
            let call = app.client.call(routes::GET_DRIFT_SUMMARY, []).query("drift_status", status);
            let call = call.query("outcome", outcome);
            if format.csv {
                return export::csv(app, call, view::COLUMNS).await;
            }
            app.show(&call.page(&format.page).send().await?, view::summary)
        }
        DriftCommand::Show { workspace } => {
            let id = workspaces::find_id(app, &workspace).await?;
            show(app, &id).await.map(|_| Outcome::Done)
        }
        DriftCommand::Scan { workspace: Some(workspace), no_wait } => scan(app, &workspace, no_wait).await,
        DriftCommand::Scan { workspace: None, no_wait } => scan_fleet(app, no_wait).await,
        DriftCommand::Repair { workspace, no_wait } => repairs::repair(app, &workspace, no_wait).await,
        DriftCommand::Resume { workspace } => repairs::resume(app, &workspace).await,
        DriftCommand::Rule(command) => repairs::run_rule(app, command).await,
        DriftCommand::Accept(args) => additions::accept(app, args).await,
    }
}

/// Prints a workspace's report, and returns it.
async fn show(app: &App, id: &str) -> anyhow::Result<Document> {
    let report = app.client.call(routes::GET_DRIFT_REPORT, [id]).send().await?;
    app.look_up(&report, &["id", "workspace_id", "run_id"]).await;
    app.show(&report, view::report)?;
    Ok(report)
}

async fn scan(app: &App, workspace: &str, no_wait: bool) -> anyhow::Result<Outcome> {
    let id = workspaces::find_id(app, workspace).await?;
    let started = app.client.call(routes::SCAN_WORKSPACE_DRIFT, [&id]).send().await?;
    if no_wait {
        return runs::started(app, &started, no_wait).await;
    }
    let run: Run = started.read()?;
    app.screen.note(&format!("Run {} ({})", app.named(&run.id).await, run.command));
    let follow = Follow::from_beginning(app, &run.id, Logs::beside(&app.screen));
    let Some(ended) = runs::until_settled(app, follow).await? else { return Ok(Outcome::Interrupted) };
    let run: Run = ended.read()?;
    let is_planned = run.status == "planned";
    if !is_planned {
        app.screen.note(&runs::ending(app, &ended).await?);
    }
    let document = show(app, &id).await?;
    // The result of a complete plan is discarded if an apply overlapped it.
    let row = document.read::<Report>()?.row;
    let is_recorded = row.drift.run_id.is_some_and(|recorded| recorded.to_string() == run.id);
    let has_result =
        if is_recorded { row.drift.stale_reason.is_none() } else { row.was_checked(run.created_at) };
    Ok(Outcome::of(is_planned && has_result))
}

async fn scan_fleet(app: &App, no_wait: bool) -> anyhow::Result<Outcome> {
    let started = app.client.call(routes::SCAN_FLEET_DRIFT, []).send().await?;
    let Scan { counts, requested_at, skipped_workspaces } = started.read()?;
    let FleetDriftScan { requested, skipped, workspace_ids } = counts;
    let text = format!("Drift checks: {requested} requested, {skipped} skipped.");
    // A check that is already running counts if it has a result.
    let (running, left_out): (Vec<_>, Vec<_>) =
        skipped_workspaces.into_iter().partition(|one| one.code == "already_running");
    // Without resources, nothing can drift.
    let is_complete = left_out.iter().all(|one| one.code == "not_applied");
    let mut problems = Vec::from_iter(
        left_out.iter().map(|one| format!("{} was skipped: {}.", one.workspace_name, one.reason)),
    );
    if no_wait {
        note_some(app, &problems);
        return app.report(&started, &text);
    }
    app.screen.note(&text);
    let summary = app.client.call(routes::GET_DRIFT_SUMMARY, []);
    let pages = summary.clone().query("limit", Some(PAGE_ITEMS));
    let checked: HashSet<_> =
        workspace_ids.into_iter().flatten().chain(running.iter().map(|one| one.workspace_id)).collect();
    let is_pending = |one: &Row| one.drift.is_checking && checked.contains(&one.drift.workspace_id);
    let finished = watch::until(app, "plumb drift list", async || {
        let pending = pages.clone().find::<Row>(is_pending).await?;
        // Requested second, so that it has every result once no check is pending.
        let document = summary.clone().send().await?;
        let checking = document.read::<Summary>()?.workspaces_checking;
        Ok(match pending {
            None => ControlFlow::Break(document),
            Some(_) => {
                ControlFlow::Continue(format!("checking for drift; workspaces being checked: {checking}"))
            }
        })
    });
    let Some(document) = finished.await? else { return Ok(Outcome::Interrupted) };
    app.show(&document, view::summary)?;
    let mut failed = pages.all::<Row>().await?;
    failed.retain(|one| checked.contains(&one.drift.workspace_id) && !one.was_checked(Some(requested_at)));
    let failure = |one: &Row| {
        format!("The check of {} has no result. {}", one.drift.workspace_name, one.verdict.summary)
    };
    problems.splice(..0, failed.iter().map(failure));
    note_some(app, &problems);
    Ok(Outcome::of(is_complete && failed.is_empty()))
}

fn note_some(app: &App, notes: &[String]) {
    for note in notes.iter().take(NOTES_MAX) {
        app.screen.tell(note);
    }
    if notes.len() > NOTES_MAX {
        let more = notes.len() - NOTES_MAX;
        app.screen.tell(&format!("{more} more were not checked: plumb drift list --outcome not_checked"));
    }
}
