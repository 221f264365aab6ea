//! What the reconciler does for runs. Each step is a claim of its own and safe at any parallelism.

use std::time::Duration;

use super::{Ending, cancellation};
use crate::Deps;
use crate::delivery::runs::service::ending;
use crate::delivery::runs::service::records::logs;
pub(crate) use crate::delivery::runs::store::secrets::count_copies;
use crate::delivery::runs::store::{self, StoredRun, waiting};
use crate::delivery::runs::{EndReason, RunError, RunStatus};
use crate::formats::ids::{RunId, WorkspaceId};
use crate::platform::access::{Actor, Scope};
use crate::platform::audit::Action;
use crate::platform::config;
use crate::platform::db::Tx;
use crate::platform::{sweep_failures, tasks};
use crate::targets::workspaces;

const BATCH: i64 = 200;
const FORGET_BATCHES_MAX: usize = 20;

/// Starts waiting runs whose workspace is free. There are some only after a crash, an unblock or a state unlock.
pub async fn start_waiting(deps: &Deps) -> Result<usize, RunError> {
    let free =
        waiting::free_workspaces_with_waiting(&deps.db.conn().await?, sweep_failures::limit(BATCH)).await?;
    let mut started = 0;
    for workspace in free {
        let done =
            sweep_failures::attempt(format!("workspace {workspace}"), start_next(deps, workspace)).await;
        started += usize::from(done == Some(true));
    }
    if started > 0 {
        deps.waker.wake(Duration::ZERO).await;
    }
    Ok(started)
}

async fn start_next(deps: &Deps, workspace: WorkspaceId) -> Result<bool, RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let now = workspaces::service::lock(&tx, Scope::All, workspace).await?;
    let is_started = now.is_some_and(|now| now.takes_next_run())
        && ending::start_next_waiting(&tx, deps.ids, workspace).await?.is_some();
    tx.commit().await?;
    Ok(is_started)
}

/// Ends runs whose plan nobody approved in time, or whose apply could not begin in time.
pub async fn expire_plans(deps: &Deps) -> Result<usize, RunError> {
    let due = store::sweeps::expired_plans(&deps.db.conn().await?, sweep_failures::limit(BATCH)).await?;
    let mut expired = 0;
    for (id, workspace) in due {
        let done = sweep_failures::attempt(format!("run {id}"), expire_plan(deps, id, workspace)).await;
        expired += usize::from(done == Some(true));
    }
    Ok(expired)
}

async fn expire_plan(deps: &Deps, id: RunId, workspace: WorkspaceId) -> Result<bool, RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    workspaces::service::lock(&tx, Scope::All, workspace).await?;
    let run = store::lock(&tx, None, id).await?;
    // It may have been approved, begun or ended meanwhile.
    let is_expired =
        |run: &StoredRun| run.plan_expired && run.run.completed_at.is_none() && run.apply_begun_at.is_none();
    let Some(run) = run.filter(is_expired) else { return Ok(false) };
    expire(&tx, deps, &run).await?;
    tx.commit().await?;
    Ok(true)
}

/// Ends a run whose plan or approval has expired. The caller has locked the workspace and the run.
pub(crate) async fn expire(tx: &Tx<'_>, deps: &Deps, run: &StoredRun) -> Result<(), RunError> {
    let (to, error) = if run.run.status == RunStatus::Applying {
        cancellation::finish_cancelled(tx, tasks::service::cancel_subject(tx, run.run.id.0).await?).await?;
        (RunStatus::Failed, "the approval expired before the apply could begin; start a new run")
    } else {
        (RunStatus::Cancelled, "the plan expired before it was approved")
    };
    let ending = Ending { to, action: Action::RunExpire, ..Ending::failed(EndReason::Expired, error) };
    ending::end(tx, deps.ids, run, &ending).await
}

/// Cancels what waits, plans or awaits approval in archived units. A begun apply is finished.
pub async fn end_archived(deps: &Deps) -> Result<usize, RunError> {
    let found =
        store::sweeps::of_archived_units(&deps.db.conn().await?, sweep_failures::limit(BATCH)).await?;
    let mut ended = 0;
    for (id, workspace) in found {
        let done = sweep_failures::attempt(format!("run {id}"), cancel_archived(deps, id, workspace)).await;
        ended += usize::from(done == Some(true));
    }
    Ok(ended)
}

async fn cancel_archived(deps: &Deps, id: RunId, workspace: WorkspaceId) -> Result<bool, RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    workspaces::service::lock(&tx, Scope::All, workspace).await?;
    let run = store::lock(&tx, None, id).await?;
    // Ended, or begun to apply, meanwhile.
    let Some(run) = run.filter(|run| run.run.completed_at.is_none() && run.apply_begun_at.is_none()) else {
        return Ok(false);
    };
    let why = Some("the business unit was archived");
    cancellation::cancel_in(&tx, deps, &run, Actor::System, EndReason::UnitArchived, why).await?;
    tx.commit().await?;
    Ok(true)
}

/// Removes the values of variables of runs that ended some time ago.
pub async fn forget_values(deps: &Deps) -> Result<usize, RunError> {
    let conn = deps.db.conn().await?;
    let age = config::service::run_secret_age(&conn, &deps.limits).await?;
    let mut forgotten = 0;
    for _ in 0..FORGET_BATCHES_MAX {
        let batch = store::sweeps::remove_values(&conn, age, BATCH).await?;
        let expired = store::secrets::expire(&conn, age, BATCH).await?;
        forgotten += usize::try_from(batch).unwrap_or(usize::MAX);
        if batch + expired == 0 {
            break;
        }
    }
    Ok(forgotten)
}

/// Deletes the unredacted artifacts of runs whose variable values have expired, if retention is enabled.
pub(crate) async fn purge_copies(deps: &Deps) -> Result<usize, RunError> {
    const COPIES_MAX: i64 = 1_000;
    let conn = deps.db.conn().await?;
    if !config::service::is_retention_enabled(&conn, &deps.limits).await? {
        return Ok(0);
    }
    let age = config::service::run_secret_age(&conn, &deps.limits).await?;
    let deleted = store::secrets::delete_copies(&conn, age, COPIES_MAX).await?;
    Ok(usize::try_from(deleted).unwrap_or(usize::MAX))
}

/// Moves logs of ended runs into the object store.
pub async fn compact_logs(deps: &Deps) -> Result<usize, RunError> {
    logs::compact(deps, 50).await
}
