//! Runs.

mod automatic;
mod comments;
mod early_diffs;
pub(super) mod effects;
mod expiry;
mod failed_gate;
mod follow;
mod gates;
mod logs;
mod notices;
pub(super) mod plans;
mod progress;
mod releases;
pub(crate) mod shortcuts;
pub(super) mod standing;
mod teardown;
mod trigger;
mod view;

use std::path::PathBuf;

use chrono::{DateTime, NaiveDate, NaiveTime, Utc};
use clap::{Args, Subcommand};
use plumbline_core::delivery::runs::RunStatus;
use serde_json::json;
use uuid::Uuid;

use super::{approvals, workspaces};
use crate::api::views::{Artifact, Run, Step};
use crate::api::{Page, routes, save};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;

pub(crate) use follow::{Follow, Logs, finish};
pub(super) use follow::{outcome_of, until_settled};
pub(super) use notices::Review;
pub(super) use trigger::{follow_started, secret, started};
pub(super) use view::{ListedRun, NAMED_FIELDS, ending, refusal, subject};

const STATUSES: &str =
    "pending, running, planning, planned, awaiting_approval, applying, applied, failed or cancelled";
const FOLLOWS: &str =
    "Streams the run's logs until it finishes. Ctrl-C stops the output but does not cancel the run.
Exit codes: 0 success, 1 failure, 3 plan awaiting approval.

Examples:
  plumb run apply web-prod
  plumb run apply web-prod --branch feature/cache --var replicas=3
  plumb run plan web-prod --local-dir .
  plumb run plan web-prod --json | jq .plan_summary";

/// `plumb run …`
#[derive(Subcommand)]
pub(crate) enum RunCommand {
    /// Start a plan-only run to preview changes. It does not wait for other runs.
    #[command(after_help = FOLLOWS)]
    Plan(trigger::TriggerArgs),
    /// Plan changes and apply them after approval.
    #[command(after_help = FOLLOWS)]
    Apply(trigger::TriggerArgs),
    /// Plan the destruction of all resources in a workspace and apply it after approval.
    #[command(after_help = FOLLOWS)]
    Destroy(trigger::TriggerArgs),
    /// Check a workspace for drift (differences from its configuration). It does not wait for other runs.
    #[command(after_help = FOLLOWS)]
    Drift(trigger::TriggerArgs),
    /// Show a run with its plan, errors and warnings.
    Show {
        /// Run ID or short ID.
        run: Uuid,
        /// Show the full plan output. With --json, print the plan summary instead of the run.
        #[arg(long)]
        plan: bool,
    },
    /// Show a plan's changes by attribute, highest risk first. Sensitive values are hidden.
    #[command(after_help = "Examples:
  plumb run changes 6a1b8c4e
  plumb run changes 6a1b8c4e --risk stateful_destroy
  plumb run changes 6a1b8c4e --address 'aws_instance.web[0]' --json | jq .items[0].attributes")]
    Changes(plans::ChangesArgs),
    /// Show a run's security scan, policy and budget findings.
    Findings {
        /// Run ID or short ID.
        run: Uuid,
    },
    /// Show a run's approvals and the approvals that are still required.
    Approvals {
        /// Run ID or short ID.
        run: Uuid,
    },
    /// Add a comment to a run.
    Comment {
        /// Run ID or short ID.
        run: Uuid,
        /// Text of the comment.
        text: String,
    },
    /// List a run's comments, including approval and rejection comments.
    Comments(comments::ListArgs),
    /// Delete one of your comments. Admins can delete any comment.
    Uncomment {
        /// Run ID or short ID.
        run: Uuid,
        /// Comment ID.
        comment: Uuid,
    },
    /// List runs, newest first.
    List(ListArgs),
    /// Cancel a run. An apply in progress is stopped gracefully.
    Cancel {
        /// Run ID or short ID.
        run: Uuid,
        /// Reason for cancelling, recorded in the run's history.
        #[arg(long)]
        reason: Option<String>,
    },
    /// Let a run start without waiting for its upstream workspaces.
    Release {
        /// Run ID or short ID.
        run: Uuid,
    },
    /// Start an apply run from the commit of a finished plan-only run. The new plan requires approval.
    Promote {
        /// ID or short ID of the plan-only run.
        run: Uuid,
        /// Confirm that the plan's deletions are intended, for policies that block them otherwise.
        #[arg(long)]
        allow_destroy: bool,
        /// Print the new run and exit without waiting for it.
        #[arg(long)]
        no_wait: bool,
    },
    /// Plan again: start a new run with the same command, branch, variables and options as a finished run.
    #[command(visible_alias = "retry")]
    Repeat {
        /// ID or short ID of the finished run.
        run: Uuid,
        /// Use the original run's commit (default: the latest commit on its branch).
        #[arg(long)]
        same_commit: bool,
        /// Confirm that the plan's deletions are intended, for policies that block them otherwise.
        #[arg(long)]
        allow_destroy: bool,
        /// Print the new run and exit without waiting for it.
        #[arg(long)]
        no_wait: bool,
    },
    /// List a run's variables and their sources. Secrets are hidden.
    Variables {
        /// Run ID or short ID.
        run: Uuid,
    },
    /// List the steps of a run.
    Steps {
        /// Run ID or short ID.
        run: Uuid,
    },
    /// Print a run's logs.
    Logs(logs::LogsArgs),
    /// List resources that a run created but that are missing from the state, with commands to import them.
    #[command(
        after_help = "Use this after an interrupted apply. The listed resources may exist, and the next apply would create
them again. Import them, then run `plumb workspace unblock`."
    )]
    Unrecorded {
        /// Run ID or short ID.
        run: Uuid,
    },
    /// List a run's artifacts and step logs.
    Artifacts {
        /// Run ID or short ID.
        run: Uuid,
    },
    /// Download a run's artifact, its uncommitted code or the complete log of a step.
    #[command(after_help = "Examples:
  plumb run download 6a1b8c4e plan_text -o plan.txt
  plumb run download 6a1b8c4e source -o code.tar.gz
  plumb run download 6a1b8c4e log-9 -o apply.log")]
    Download {
        /// Run ID or short ID.
        run: Uuid,
        /// Artifact kind, as listed by `plumb run artifacts`, or `source` for uncommitted code.
        kind: String,
        /// File to write, or `-` for stdout.
        #[arg(long, short, value_name = "FILE", default_value = "-")]
        output: PathBuf,
    },
    /// Review a run's plan and approve it.
    Approve(approvals::ApproveArgs),
    /// Reject a run's plan.
    Reject(approvals::RejectArgs),
}

/// Which runs.
#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    /// Filter by workspace (name or ID).
    #[arg(long, short)]
    workspace: Option<String>,
    #[arg(long, help = format!("Filter by status: {STATUSES}. Separate several with commas"))]
    status: Option<String>,
    /// Filter by command: plan, apply, destroy or drift.
    #[arg(long)]
    command: Option<String>,
    /// Search the message, commit subject, branch, commit ID and pull request title by the start of their words.
    #[arg(long, short = 's', value_name = "TEXT")]
    search: Option<String>,
    /// Filter by the workspace's environment.
    #[arg(long)]
    environment: Option<String>,
    /// Show runs created at or after this date (UTC) or RFC 3339 time, such as 2026-01-31.
    #[arg(long, value_name = "TIME", value_parser = date_or_time)]
    from: Option<DateTime<Utc>>,
    /// Show runs created before this date (UTC) or RFC 3339 time.
    #[arg(long, value_name = "TIME", value_parser = date_or_time)]
    to: Option<DateTime<Utc>>,
    #[command(flatten)]
    page: PageArgs,
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: RunCommand) -> anyhow::Result<Outcome> {
    match command {
        RunCommand::Plan(args) => trigger::trigger(app, "plan", &args).await,
        RunCommand::Apply(args) => trigger::trigger(app, "apply", &args).await,
        RunCommand::Destroy(args) => trigger::trigger(app, "destroy", &args).await,
        RunCommand::Drift(args) => trigger::trigger(app, "drift", &args).await,
        RunCommand::Show { run, plan } => show(app, &run.to_string(), plan).await,
        RunCommand::Changes(args) => plans::changes(app, args).await,
        RunCommand::Findings { run } => gates::findings(app, &run.to_string()).await,
        RunCommand::Approvals { run } => standing::show(app, &run.to_string()).await,
        RunCommand::Comment { run, text } => comments::create(app, run, &text).await,
        RunCommand::Comments(args) => comments::list(app, args).await,
        RunCommand::Uncomment { run, comment } => comments::delete(app, run, comment).await,
        RunCommand::List(args) => list(app, args).await,
        RunCommand::Cancel { run, reason } => {
            let call = app.client.call(routes::CANCEL_RUN, [&run.to_string()]);
            let run = call.fields(json!({ "reason": reason })).send().await?;
            app.look_up(&run, &["id"]).await;
            app.show(&run, |screen, run: Run| screen.print(&screen.named(&view::cancelled(&run))))
        }
        RunCommand::Release { run } => {
            let released = app.client.call(routes::RELEASE_RUN, [&run.to_string()]).send().await?;
            let text = format!("Released run {run}. Follow it: plumb run logs {run} --follow");
            app.report(&released, &app.named(&text).await)
        }
        RunCommand::Promote { run, allow_destroy, no_wait } => {
            let fields = json!({ "allow_destroy": allow_destroy.then_some(true) });
            let call = app.client.call(routes::PROMOTE_RUN, [&run.to_string()]).fields(fields);
            started(app, &call.creates(None).send().await?, no_wait).await
        }
        RunCommand::Repeat { run, same_commit, allow_destroy, no_wait } => {
            let fields =
                json!({ "at_same_commit": same_commit, "allow_destroy": allow_destroy.then_some(true) });
            let call = app.client.call(routes::REPEAT_RUN, [&run.to_string()]).fields(fields);
            started(app, &call.creates(None).send().await?, no_wait).await
        }
        RunCommand::Approve(args) => Box::pin(approvals::approve(app, &args)).await,
        RunCommand::Reject(args) => approvals::reject(app, &args).await,
        RunCommand::Variables { run } => {
            let variables = app.client.call(routes::LIST_RUN_VARIABLES, [&run.to_string()]).send().await?;
            app.show(&variables, super::variables::effective)
        }
        RunCommand::Steps { run } => {
            let steps = app.client.call(routes::LIST_STEPS, [&run.to_string()]).send().await?;
            app.show(&steps, |screen, page: Page<Step>| view::steps(screen, page.items))?;
            expiry::note(app, &run.to_string()).await;
            Ok(Outcome::Done)
        }
        RunCommand::Logs(args) => logs::logs(app, &args).await,
        RunCommand::Unrecorded { run } => {
            let unrecorded = app.client.call(routes::LIST_UNRECORDED, [&run.to_string()]).send().await?;
            app.show(&unrecorded, view::unrecorded)
        }
        RunCommand::Artifacts { run } => {
            let artifacts = app.client.call(routes::LIST_ARTIFACTS, [&run.to_string()]).send().await?;
            app.show(&artifacts, |screen, page: Page<Artifact>| view::artifacts(screen, page.items))?;
            expiry::note(app, &run.to_string()).await;
            Ok(Outcome::Done)
        }
        RunCommand::Download { run, kind, output } => {
            let response = if kind == "source" {
                Box::pin(super::source_uploads::download(app, &run.to_string())).await?
            } else {
                app.client.call(routes::DOWNLOAD_ARTIFACT, [&run.to_string(), &kind]).download().await?
            };
            let bytes = save(response, &output).await?;
            app.screen.note(&format!("Downloaded {bytes} bytes."));
            Ok(Outcome::Done)
        }
    }
}

async fn show(app: &App, id: &str, plan: bool) -> anyhow::Result<Outcome> {
    let route = if plan && app.screen.json { routes::GET_PLAN } else { routes::GET_RUN };
    let document = app.client.call(route, [id]).send().await?;
    if app.screen.json {
        app.screen.document(&document)?;
        return Ok(Outcome::Done);
    }
    let run: Run = document.read()?;
    app.look_up(&document, NAMED_FIELDS).await;
    app.screen.print(&view::describe(app, &run, &document.read()?))?;
    let expired = expiry::of(&document);
    if run.plan_summary.is_some() {
        app.screen.print("")?;
        let plan = plan && !expired.as_ref().is_some_and(|expired| expired.artifacts);
        let text = if plan { plans::plan_text(app, &run).await? } else { plans::plan(app, &run).await? };
        app.screen.print(&effects::above(app, &run, text).await?)?;
    }
    if let Some(diff) = early_diffs::text(app, &document, &run.id).await {
        app.screen.print(&format!("\n{diff}"))?;
    }
    if let Some(expired) = expired {
        app.screen.print(&format!("\n{}", expired.message))?;
    }
    progress::print(app, &run).await?;
    if let Some(review) = document.read::<Review>()?.text(&app.screen) {
        app.screen.print(&format!("\n{review}"))?;
    }
    if (run.status == "awaiting_approval" || run.is_pull_request_plan())
        && let Some(text) = standing::waiting_for(app, &document).await
    {
        app.screen.print(&format!("\n{text}"))?;
    }
    if let Some(warning) = view::apply_differences(&app.screen, &run) {
        app.screen.print(&format!("\n{warning}"))?;
    }
    Ok(Outcome::Done)
}

fn date_or_time(text: &str) -> Result<DateTime<Utc>, &'static str> {
    let midnight = text.parse::<NaiveDate>().map(|date| date.and_time(NaiveTime::MIN).and_utc());
    midnight.or_else(|_| text.parse()).map_err(|_| "expected 2026-01-31 or 2026-01-31T09:00:00Z")
}

async fn list(app: &App, args: ListArgs) -> anyhow::Result<Outcome> {
    let mut statuses = args.status.iter().flat_map(|list| list.split(','));
    if let Some(unknown) = statuses.find(|word| RunStatus::parse(word).is_none()) {
        anyhow::bail!("unknown run status `{unknown}`; use {STATUSES}");
    }
    let workspace = workspaces::find_optional_id(app, args.workspace.as_deref()).await?;
    let call = app.client.call(routes::LIST_RUNS, []).query("workspace_id", workspace);
    let call = call.query("status", args.status).query("command", args.command);
    let call = call.query("q", args.search).query("environment", args.environment);
    let call = call.query("from", args.from.map(|at| at.to_rfc3339()));
    let call = call.query("to", args.to.map(|at| at.to_rfc3339()));
    let runs = call.page(&args.page).send().await?;
    app.look_up(&runs, &["id"]).await;
    app.show(&runs, view::table)
}
