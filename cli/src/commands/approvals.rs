//! Approving and rejecting.

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use super::runs::{Follow, Logs, NAMED_FIELDS, Review, effects, finish, plans, refusal, standing, subject};
use crate::api::routes;
use crate::api::views::{Run, WorkspaceGit};
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::{confirm, one_line};

/// `plumb approve`
#[derive(Debug, Args)]
#[command(
    after_help = "Shows the plan, asks for confirmation, and follows the apply until it finishes. The approval fails if the
plan has changed since it was shown.

Approving a pull request's plan applies nothing yet. The approval carries over to equivalent later
plans, including that of the run that the merge starts.

Examples:
  plumb approve 6a1b8c4e
  plumb approve 6a1b8c4e --yes --comment 'as discussed' --no-wait"
)]
pub(crate) struct ApproveArgs {
    /// Run ID or short ID.
    run: Uuid,
    /// Comment to record with the decision.
    #[arg(long)]
    comment: Option<String>,
    /// Bypass policies, the budget and approval rules in an emergency, giving this reason (admin only).
    #[arg(long, value_name = "REASON")]
    break_glass: Option<String>,
    /// Skip the confirmation prompt.
    #[arg(long, short)]
    yes: bool,
    /// Exit after approving, without following the apply.
    #[arg(long)]
    no_wait: bool,
}

/// `plumb reject`
#[derive(Debug, Args)]
pub(crate) struct RejectArgs {
    /// Run ID or short ID.
    run: Uuid,
    /// Comment to record with the decision.
    #[arg(long)]
    comment: Option<String>,
}

/// Shows the plan, asks, approves.
pub(crate) async fn approve(app: &App, args: &ApproveArgs) -> anyhow::Result<Outcome> {
    let id = args.run.to_string();
    let document = app.client.call(routes::GET_RUN, [&id]).send().await?;
    let run: Run = document.read()?;
    app.look_up(&document, NAMED_FIELDS).await;
    let short = app.screen.named(&id);
    anyhow::ensure!(
        run.status == "awaiting_approval" || run.is_pull_request_plan() || run.is_saved_plan(),
        "run {short} is {}, not awaiting approval; see plumb run show {short}",
        run.status_label()
    );
    let changes = plans::listed(app, &run, plans::Depth::Values).await?;
    let mut effects = effects::review(app, &run).await?;
    effects.count_own_vote(app, &run).await;
    let mut plan = format!("{}\n\n{}", subject(&document)?, effects.above(&app.screen, changes));
    if let Some(review) = document.read::<Review>()?.text(&app.screen) {
        plan = format!("{plan}\n\n{review}");
    }
    if app.screen.json {
        app.screen.tell(&plan);
    } else {
        app.screen.print(&plan)?;
    }
    if let Some(code) = effects.code().filter(|_| run.pull_request_id.is_none()) {
        app.screen.tell(&format!("Note: {code}."));
    }
    if let Some(reason) = document.read::<serde_json::Value>()?["break_glass"]["reason"].as_str() {
        let effect = "One approval applies it, despite approval rules and time windows";
        app.screen.warn(&format!("this is a break-glass run. {effect}. Reason: {}", one_line(reason)));
    }
    let mut question = "Apply this plan?";
    if run.is_pull_request_plan() {
        app.screen.note(on_merge(app, &run).await?);
        question = "Approve this plan in advance?";
    } else if let Some(window) = effects.window() {
        // Repeated beside the question: above a long plan it has scrolled away.
        if args.break_glass.is_some() {
            app.screen.note("With --break-glass, the apply does not wait for the time window.");
        } else if let Some(reason) = refusal(&document.read()?, "approve") {
            app.screen.tell(&format!("You cannot approve it now. {reason}"));
        } else {
            app.screen.tell(&format!("Nothing is applied yet: {window}."));
            question = "Approve this plan?";
        }
    }
    if !args.yes && !confirm(question, "--yes").await? {
        app.screen.tell("Nothing was approved.");
        return Ok(Outcome::WaitsForApproval);
    }
    let body =
        json!({ "digest": run.approval_digest, "comment": args.comment, "break_glass": args.break_glass });
    let call = app.client.call(routes::APPROVE_RUN, [&id]).fields(body);
    if run.is_pull_request_plan() {
        let text = format!(
            "Approved run {short} in advance; nothing is applied yet. Details: plumb run approvals {short}"
        );
        return app.report(&call.send().await?, &text);
    }
    let follow = Follow::from_now(app, &id, Logs::beside(&app.screen)).await?;
    let approved = call.send().await?;
    if approved.read::<Run>()?.status == "awaiting_approval" {
        app.report(&approved, &format!("More approvals are required. Details: plumb run approvals {short}"))?;
        if let Some(text) = standing::waiting_for(app, &approved).await {
            app.screen.note(&text);
        }
        return Ok(Outcome::WaitsForApproval);
    }
    if args.no_wait {
        return app.show(&approved, |screen, run: Run| {
            if let Some(waiting) = &run.waiting {
                screen.print(&format!("The apply is waiting: {}", waiting.reason))?;
            }
            screen.print(&format!("Approved run {id}. Follow it: plumb run logs {short} --follow"))
        });
    }
    app.screen.note(&format!("Approved run {short}."));
    finish(app, follow).await
}

/// Turns the plan down.
pub(crate) async fn reject(app: &App, args: &RejectArgs) -> anyhow::Result<Outcome> {
    let body = json!({ "comment": args.comment });
    let rejected = app.client.call(routes::REJECT_RUN, [&args.run.to_string()]).fields(body).send().await?;
    app.look_up(&rejected, &["id"]).await;
    app.show(&rejected, |screen, run: Run| {
        let when = if run.status == "failed" { " after its approval, so" } else { ";" };
        screen.print(&format!(
            "Rejected run {}{when} its status is {}.",
            screen.named(&run.id),
            run.status
        ))?;
        if run.pull_request_id.is_some() {
            screen.tell(
                "The pull request stays open. Approvals of this plan will not carry over to the merge.",
            );
        }
        Ok(())
    })
}

/// The effect that approving a pull request's plan has on the merge.
async fn on_merge(app: &App, run: &Run) -> anyhow::Result<&'static str> {
    let git: WorkspaceGit =
        app.client.call(routes::GET_WORKSPACE_GIT, [&run.workspace_id]).send().await?.read()?;
    Ok(match git.apply_mode.as_str() {
        "plan_only" => "The workspace is plan-only, so merging the pull request applies nothing.",
        _ => {
            "Merging the pull request starts a new plan. If it is equivalent to this plan and the approval rules are \
             met, it is applied automatically. Otherwise it waits for approval."
        }
    })
}
