//! Use cases of a workspace's drift repair: start one, report its plan, and resume automatic repair.

use std::time::Duration;

use serde_json::json;

use super::rules::{Applied, Facts};
pub(crate) use super::store::repair_rules::of_unit;
use super::store::repairs as store;
use super::{DriftRepair, DriftRepairRule};
use crate::Deps;
use crate::delivery::runs::repairs::Starter;
use crate::delivery::runs::{self, Run, RunError, notices};
use crate::formats::ids::{BusinessUnitId, IdSource, WorkspaceId};
use crate::formats::notices::{DRIFT_REPAIR_BASE, Notice};
use crate::formats::plans::Restoration;
use crate::formats::protocol::RunPhase;
use crate::platform::access::{Ctx, Scope};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::grants::{self, Operation};
use crate::platform::tasks::{self, background};
use crate::platform::{business_units, selectors};
use crate::targets::workspaces::{self, Workspace};

/// Starts a repair that a user must approve, or returns the repair that has not ended. Wake the worker after the commit.
#[plumbline_macros::boxed]
pub async fn start(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<Run, RunError> {
    let workspace = lock(tx, ctx, id, Operation::Apply).await?;
    let facts = store::facts(tx, id).await?;
    if let Some(running) = facts.running() {
        return runs::service::find_all(tx, vec![running.run.id])
            .await?
            .pop()
            .ok_or(RunError::NotFound("run"));
    }
    let applied = facts.startable().map_err(|why| RunError::Invalid {
        field: "workspace".to_owned(),
        reason: format!("cannot be repaired now: {why}"),
    })?;
    create(tx, deps, &workspace, Starter::User(ctx), &facts, applied).await
}

pub(super) async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    starter: Starter<'_>,
    facts: &Facts,
    applied: &Applied,
) -> Result<Run, RunError> {
    let run = runs::repairs::trigger(
        tx,
        deps,
        workspace,
        starter,
        &applied.branch,
        applied.commit.as_deref(),
        applied.upload,
    )
    .await?;
    store::insert(tx, &run, starter.rule(), &facts.drift()).await?;
    if let Some(caveat) = applied.caveat {
        let notice =
            Notice::warning(DRIFT_REPAIR_BASE, format!("This plan may revert more than drift: {caveat}"))
                .remedy("Review every change, or reject this run and start a normal apply");
        notices::add(tx, run.id, &[notice]).await?;
    }
    Ok(run)
}

/// Keeps what the plan of the caller's run restores.
pub async fn report(deps: &Deps, caller: &ExecutorCaller, found: &Restoration) -> Result<(), RunError> {
    if caller.phase != RunPhase::Plan {
        return Err(RunError::NotFound("plan phase for this attempt"));
    }
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    store::set_restoration(&tx, caller.run_id, found).await?;
    tasks::service::lock_held(&tx, caller.lease).await?;
    Ok(tx.commit().await?)
}

/// Lets rules repair the workspace again, whatever happened to earlier repairs. Drift in the report is checked again first.
#[plumbline_macros::boxed]
pub async fn resume(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    // It leads to an apply that nobody else approves.
    let unit = lock(&tx, ctx, id, Operation::Approve).await?.business_unit_id;
    let facts = store::facts(&tx, id).await?;
    store::resume(&tx, id).await?;
    if facts.has_drift {
        request_check(&tx, deps.ids, unit, id).await?;
    }
    let details = json!({ "stop_reason": facts.stop.map(|stop| stop.reason) });
    let entry =
        Entry::new(Some(unit), ctx.actor.clone(), Action::DriftRepairResume, "workspace", id, details);
    audit::service::record(&tx, &entry.in_workspace(id)).await?;
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

/// Requests a background check of a workspace that the caller has locked.
pub(crate) async fn request_check(
    tx: &Tx<'_>,
    ids: IdSource,
    unit: BusinessUnitId,
    id: WorkspaceId,
) -> Result<(), DbError> {
    store::request_check(tx, id).await?;
    background::request_dispatch(tx, ids, unit).await
}

/// The repair part of the report of a workspace that the caller may read.
pub(in crate::delivery::drift) async fn of(
    query: &impl Query,
    id: WorkspaceId,
) -> Result<DriftRepair, RunError> {
    let workspace = workspaces::service::find(query, Scope::All, id).await?;
    let rules = rules_of(query, &workspace.ok_or(RunError::NotFound("workspace"))?).await?;
    Ok(store::facts(query, id).await?.view(&rules))
}

/// The rules whose selector matches the workspace, by name.
pub(super) async fn rules_of(
    query: &impl Query,
    workspace: &Workspace,
) -> Result<Vec<DriftRepairRule>, DbError> {
    let mut rules = of_unit(query, workspace.business_unit_id).await?;
    if !rules.is_empty() {
        let subject = selectors::store::subject(query, workspace.id).await?;
        rules.retain(|rule| subject.as_ref().is_some_and(|subject| rule.selector.matches(subject)));
    }
    Ok(rules)
}

async fn lock(tx: &Tx<'_>, ctx: &Ctx, id: WorkspaceId, operation: Operation) -> Result<Workspace, RunError> {
    grants::service::require::<RunError>(tx, ctx, id, operation).await?;
    let found = workspaces::service::lock(tx, ctx.scope, id).await?.filter(|_| ctx.reaches(id));
    let workspace = found.ok_or(RunError::NotFound("workspace"))?;
    business_units::service::require_in_use::<RunError>(tx, ctx, workspace.business_unit_id).await?;
    Ok(workspace)
}
