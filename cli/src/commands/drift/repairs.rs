//! Runs that revert drift, their part of a drift report, and the rules that allow them without approval.

use anyhow::bail;
use chrono::Utc;
use clap::{Args, Subcommand};
use plumbline_core::delivery::drift::WorkspaceDrift;
use plumbline_core::delivery::drift::repairs::{DriftRepair, DriftRepairRule};
use plumbline_core::formats::ids::WorkspaceId;
use serde_json::json;

use crate::api::{ApiError, routes};
use crate::app::App;
use crate::commands::lookups::DRIFT_REPAIR_RULES;
use crate::commands::selector::SelectorArgs;
use crate::commands::{rules, runs, workspaces};
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Screen, Table, ago, facts};

#[derive(Debug, Subcommand)]
pub(crate) enum RuleCommand {
    /// List the business unit's drift repair rules.
    List {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Show what a drift repair rule allows, and the workspaces that it covers.
    Show(rules::ShowArgs),
    /// Allow drift in some attributes to be repaired without approval (admin only).
    #[command(after_help = "Helm workspaces are never repaired automatically.

Examples:
  plumb drift rule create tags --environment dev --type 'aws_*' --attribute tags
  plumb drift rule create retention --all-workspaces --type aws_cloudwatch_log_group --attribute retention_in_days")]
    Create(Box<CreateArgs>),
    /// Delete a drift repair rule (admin only).
    Delete {
        /// Rule name or ID.
        rule: String,
    },
}

/// `plumb drift rule create`
#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    /// Name of the rule.
    name: String,
    #[command(flatten)]
    selector: SelectorArgs,
    /// Resource type, such as `aws_sqs_queue`; * matches any characters. Repeat it for more.
    #[arg(long = "type", value_name = "TYPE", required = true)]
    resource_types: Vec<String>,
    /// Attribute path as `plumb drift show` prints it, such as `tags` or `tags.team`. Repeat it for more.
    #[arg(long = "attribute", value_name = "PATH", required = true)]
    attributes: Vec<String>,
}

pub(super) async fn resume(app: &App, workspace: &str) -> anyhow::Result<Outcome> {
    let id = workspaces::find_id(app, workspace).await?;
    let resumed = app.client.call(routes::RESUME_DRIFT_REPAIR, [&id]).send().await?;
    app.report(&resumed, "Resumed automatic drift repair.")
}

pub(super) async fn run_rule(app: &App, command: RuleCommand) -> anyhow::Result<Outcome> {
    match command {
        RuleCommand::List { page } => {
            let rules = app.client.call(routes::LIST_DRIFT_REPAIR_RULES, []).page(&page).send().await?;
            let table = Table::new(&["ID", "NAME", "WORKSPACES", "RESOURCE TYPES", "ATTRIBUTES"]);
            let empty = "No drift repair rules; every repair needs approval.";
            app.table(&rules, table, empty, |rule: DriftRepairRule| {
                let (types, attributes) = (rule.resource_types.join(", "), rule.attributes.join(", "));
                [rule.id.to_string(), rule.name, rule.selector.to_string(), types, attributes]
            })
        }
        RuleCommand::Show(args) => rules::show(app, &args, Some("drift_repair")).await,
        RuleCommand::Create(args) => create(app, *args).await,
        RuleCommand::Delete { rule } => {
            let id = DRIFT_REPAIR_RULES.id(app, &rule).await?;
            let call = app.client.call(routes::DELETE_DRIFT_REPAIR_RULE, [&id]);
            app.report(&call.send().await?, "Deleted the drift repair rule.")
        }
    }
}

pub(super) async fn repair(app: &App, workspace: &str, no_wait: bool) -> anyhow::Result<Outcome> {
    let id = workspaces::find_id(app, workspace).await?;
    let started = match app.client.call(routes::START_DRIFT_REPAIR, [&id]).creates(None).send().await {
        Err(error) if is_unrepairable(&error) => {
            bail!("{error}\nSee the drift and how to repair it: plumb drift show {workspace}")
        }
        started => started?,
    };
    if no_wait {
        return runs::started(app, &started, no_wait).await;
    }
    let ended = runs::follow_started(app, &started).await?;
    let outcome = runs::outcome_of(ended.as_ref());
    if outcome == Outcome::Done && ended.is_some_and(|run| run.status_reason.as_deref() == Some("no_changes"))
    {
        app.screen
            .tell(&format!("No drift was repaired. See whether it remains: plumb drift scan {workspace}"));
        return Ok(Outcome::Failed);
    }
    Ok(outcome)
}

fn is_unrepairable(error: &anyhow::Error) -> bool {
    let Some(ApiError::Problem(problem)) = error.downcast_ref::<ApiError>() else { return false };
    problem.slug() == "invalid-field" && problem.facts.get("field").is_some_and(|field| field == "workspace")
}

async fn create(app: &App, args: CreateArgs) -> anyhow::Result<Outcome> {
    let CreateArgs { name, selector, resource_types, attributes } = args;
    let new = json!({ "name": name, "selector": selector.required()?, "resource_types": resource_types, "attributes": attributes });
    let call = app.client.call(routes::CREATE_DRIFT_REPAIR_RULE, []).fields(new).creates(None);
    app.show(&call.send().await?, |screen, rule: DriftRepairRule| {
        screen.print(&format!("Created drift repair rule {}, id {}.", rule.name, rule.id))?;
        screen.note("It applies from each workspace's next check. Check now: plumb drift scan");
        Ok(())
    })
}

/// Prints nothing for a workspace without repairs or rules.
pub(super) fn print(screen: &Screen, workspace: WorkspaceId, repair: &DriftRepair) -> anyhow::Result<()> {
    let now = Utc::now();
    let last = repair.last_run.as_ref().map(|run| {
        let by = run.rule.as_ref().map(|rule| format!(" by rule {rule}")).unwrap_or_default();
        format!("run {}, {}, started {}{by}", run.id, run.status, ago(Some(run.created_at), now))
    });
    let lines = facts(&[
        ("repair rules", (!repair.rules.is_empty()).then(|| repair.rules.join(", "))),
        ("last repair", last),
        (
            "repair stopped",
            repair.stopped.as_ref().map(|stop| format!("{}: {}", ago(Some(stop.at), now), stop.reason)),
        ),
        ("to resume", repair.can_resume.then(|| format!("plumb drift resume {workspace}"))),
    ]);
    if !lines.is_empty() {
        screen.print(&format!("\n{}", screen.named(&lines)))?;
    }
    if !repair.reasons.is_empty() {
        screen.print(&format!("\nNot repaired automatically:\n  {}", repair.reasons.join("\n  ")))?;
    }
    Ok(())
}

/// How to revert the drift of a report. Mismatches alone need the branch's code.
pub(super) fn next_step(report: &WorkspaceDrift, repair: Option<&DriftRepair>) -> String {
    let (workspace, outside) = (report.workspace_id, report.counts.modified + report.counts.deleted);
    let repair = repair.filter(|repair| repair.commit_sha.is_some() || repair.upload_sha256.is_some());
    let Some(repair) = repair.filter(|_| outside > 0) else {
        return format!("plumb run apply {workspace}");
    };
    let running = repair.last_run.as_ref().filter(|run| run.completed_at.is_none());
    match (running, &repair.unavailable_reason, &repair.warning) {
        (Some(run), ..) => format!("a repair has started: plumb run show {}", run.id),
        (None, Some(why), _) => format!("plumb drift repair {workspace} (not now: {why})"),
        (None, None, Some(why)) => format!("plumb drift repair {workspace} (it may change more: {why})"),
        (None, None, None) => format!("plumb drift repair {workspace}"),
    }
}
