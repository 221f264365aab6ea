//! The loss check of a plan in a Terraform instance's workspace, and its warning. It is the same whoever started the run.

use serde_json::Value;

use super::module_losses::Losses;
use super::store::{self, StoredInstance};
use crate::Deps;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::{self, Run, RunError, notices, ordered};
use crate::formats::ids::{InstanceId, RunId};
use crate::formats::notices::{Notice, RESOURCE_LOSS};
use crate::formats::protocol::{RunCommand, RunPhase};
use crate::platform::access::Scope;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::business_units;
use crate::platform::db::{DbError, Query};
use crate::targets::workspaces::NewWorkspace;

/// Adds the warning to a run that the instance did not order. Call it before the plan's result is stored, so that nothing
/// approves the plan without it. Not inside a transaction.
pub(crate) async fn review_manual_run(deps: &Deps, caller: &ExecutorCaller) -> Result<(), RunError> {
    if !caller.lease_held || caller.phase != RunPhase::Plan {
        return Ok(());
    }
    let conn = deps.db.conn().await?;
    let Some(id) = ordered::instance_of(&conn, caller.workspace_id).await? else { return Ok(()) };
    // A drift check decides the instance's health instead.
    let is_manual = |run: &Run| run.source() != Source::Instance && run.command != RunCommand::Drift;
    let Some(run) = runs::service::find_all(&conn, vec![caller.run_id]).await?.pop().filter(is_manual) else {
        return Ok(());
    };
    let found = store::find(&conn, Scope::All, InstanceId(id)).await?;
    let Some(found) = found.filter(|found| found.instance.chart_version.is_some()) else { return Ok(()) };
    drop(conn);
    let plan = match ordered::read_plan(deps, run.id).await {
        // The result is refused without its plan.
        Err(RunError::NotFound(_)) => return Ok(()),
        Err(RunError::Artifact { .. }) => None,
        plan => Some(plan?),
    };
    let conn = deps.db.conn().await?;
    let losses = match plan {
        Some(plan) => {
            let applied = ordered::last_applied(&conn, found.instance.id).await?;
            let same_version = applied
                .filter(|(module, _)| NewWorkspace::of_module(module, &found.name).repo_ref == run.branch);
            find_losses(&conn, &found, &run, &plan, same_version.map(|(module, last)| (module.version, last)))
                .await?
        }
        None => Losses::of_unreadable_plan(),
    };
    Ok(warn(&conn, &found, run.id, &losses).await?)
}

/// `same_version` is the version and the run of the last apply, if the plan is of that version too.
pub(super) async fn find_losses(
    query: &impl Query,
    found: &StoredInstance,
    run: &Run,
    plan: &Value,
    same_version: Option<(String, RunId)>,
) -> Result<Losses, DbError> {
    let may_lack_resources = ordered::may_lack_resources(query, found.instance.id).await?;
    let mut losses = Losses::of(plan, &found.replaceable, may_lack_resources);
    if let Some((version, last)) = same_version {
        let before = runs::service::find_all(query, vec![last]).await?;
        if before.iter().any(|last| last.commit_sha.is_some() && last.commit_sha != run.commit_sha) {
            losses.add_moved_tag(&version);
        }
    }
    Ok(losses)
}

/// The warning puts the plan in doubt, so only a user can approve it.
pub(super) async fn warn(
    query: &impl Query,
    found: &StoredInstance,
    run: RunId,
    losses: &Losses,
) -> Result<(), DbError> {
    let Some(why) = losses.summary() else { return Ok(()) };
    let unit =
        business_units::service::find_slug(query, found.instance.business_unit_id).await?.unwrap_or_default();
    let kind = if found.is_protected { "protected instance" } else { "instance" };
    let summary = format!("In the {kind} {unit}/{}, {why}", found.name);
    notices::add(query, run, &[Notice::warning(RESOURCE_LOSS, summary)]).await
}
