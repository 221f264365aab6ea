//! The plan that verifies an adopted state.
//!
//! It runs as a drift check, which is a normal plan without gates: scan findings in existing code must not hide the result.

use plumbline_core::formats::notices::CHECKOUT_CHANGED;
use plumbline_core::formats::plans::PlanSummary;
use plumbline_core::state_backend::tfstates::AdoptionEffect;
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::report::{Change, Item, Status};
use crate::api::views::{PlanChange, Run};
use crate::api::{Page, routes};
use crate::app::App;
use crate::commands::{runs, watch};

/// Starts a plan, or finds the one that an earlier invocation started for the same state. Returns the run's ID.
///
/// A plan that failed or had changes is repeated: the user may have corrected variables or code since.
pub(crate) async fn start(
    app: &App,
    workspace_id: &str,
    version: &str,
    effect: AdoptionEffect,
) -> anyhow::Result<String> {
    let message = format!("Verify the adopted state ({version})");
    if effect == AdoptionEffect::Unchanged
        && let Some(id) = find(app, workspace_id, "drift", &message).await?
    {
        return Ok(id);
    }
    let body = json!({ "workspace_id": workspace_id, "command": "drift", "message": message });
    let run: Run = app.client.call(routes::TRIGGER_RUN, []).body(body).creates(None).send().await?.read()?;
    Ok(run.id)
}

/// The ID of the latest run with this message, if it is in progress or had no changes.
pub(crate) async fn find(
    app: &App,
    workspace_id: &str,
    command: &str,
    message: &str,
) -> anyhow::Result<Option<String>> {
    let call = app.client.call(routes::LIST_RUNS, []).query("workspace_id", Some(workspace_id));
    let runs: Page<Value> = call.query("command", Some(command)).send().await?.read()?;
    let Some(earlier) = runs.items.iter().find(|run| run["message"] == message) else { return Ok(None) };
    let run = Run::deserialize(earlier)?;
    Ok((!run.is_settled() || has_changes(&earlier["plan_summary"]) == Some(false)).then_some(run.id))
}

/// Waits for the item's plan and records its result.
pub(crate) async fn finish(app: &App, item: &mut Item) -> anyhow::Result<()> {
    let id = item.run_id.clone().unwrap_or_default();
    let (document, run) = watch::poll(async || {
        let document = app.client.call(routes::GET_RUN, [&id]).send().await?;
        let run: Run = document.read()?;
        Ok(run.is_settled().then_some((document, run)))
    })
    .await?;
    item.plan_summary = document.read::<Value>()?.get("plan_summary").cloned();
    item.detail = run.error.clone();
    match item.plan_summary.as_ref().and_then(has_changes) {
        Some(false) => item.status = Status::NoChanges,
        Some(true) => {
            let changes: Page<PlanChange> =
                app.client.call(routes::LIST_PLAN_CHANGES, [&id]).send().await?.read()?;
            let changes =
                changes.items.into_iter().filter(|change| change.kind != "drift" && change.action != "no_op");
            item.changes =
                changes.map(|change| Change { address: change.address, action: change.action }).collect();
            let as_plan = Run { command: "plan".into(), has_changes: Some(true), ..run };
            item.plan_text = Some(runs::plans::plan(app, &as_plan).await?);
            item.status = Status::Changes;
            let notices = document.read::<Value>()?["notices"].take();
            let changed =
                notices.as_array().into_iter().flatten().find(|one| one["code"] == CHECKOUT_CHANGED);
            if let Some(summary) = changed.and_then(|notice| notice["summary"].as_str()) {
                item.detail = Some(summary.to_owned());
            }
        }
        None => {
            item.fail(run.error.or(run.status_reason).unwrap_or_else(|| format!("the run is {}", run.status)))
        }
    }
    Ok(())
}

/// `None` without a complete plan. The run's own `has_changes` ignores changes to outputs.
fn has_changes(summary: &Value) -> Option<bool> {
    let summary = PlanSummary::deserialize(summary).ok().filter(|summary| !summary.errored)?;
    Some(summary.has_changes())
}
