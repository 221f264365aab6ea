//! Which executors may still act: asks the platform, finds launches that were not recorded, stops what nobody wants.

use std::time::Duration;

use super::liveness_store as store;
use super::startup_rules::{Outlook, displayable};
use super::{ExecutorError, service, startup};
use crate::Deps;
use crate::formats::ids::ExecutorId;
use crate::platform::db::{DbError, Tx};
use crate::platform::ports::{ExecutorFate, LaunchError, Launcher};
use crate::platform::sweep_failures;

/// Executors that one call asks the platform about; ECS takes no more.
const BATCH: i64 = 100;
/// How long a launch may take until its handle must be recorded.
const RECORD_WITHIN: Duration = Duration::from_secs(60);
/// How long an executor that has done its work, or was told to stop, may take to leave by itself.
pub(super) const LEAVE_WITHIN: Duration = Duration::from_secs(20);
/// How long the platform must keep reporting an executor as unknown. Outlasts eventual consistency, and lets a live
/// executor send a heartbeat after an outage.
pub(super) const MISSING_FOR: Duration = Duration::from_secs(600);

/// Voids the ticket of an executor that has not traded it; `false` if it has, or is trading it right now.
pub(crate) async fn void_ticket(tx: &Tx<'_>, id: ExecutorId) -> Result<bool, DbError> {
    store::void_ticket(tx, id).await
}

/// Asks the platform about every executor that may act, and marks those that cannot any more. An executor that the
/// platform does not know counts as stopped only if it stays unknown and has been silent for longer than the platform
/// reports stopped executors.
pub async fn refresh_fates(deps: &Deps, launcher: &dyn Launcher) -> Result<usize, ExecutorError> {
    let mut after = ExecutorId(uuid::Uuid::nil());
    let mut stopped = 0;
    loop {
        let alive = store::alive(&deps.db.conn().await?, launcher.name(), after, BATCH).await?;
        let Some(last) = alive.last() else { return Ok(stopped) };
        after = last.id;
        let handles: Vec<String> = alive.iter().map(|executor| executor.handle.clone()).collect();
        let mut fates = match launcher.describe(&handles).await {
            Ok(fates) => fates.into_iter(),
            Err(error @ LaunchError::Throttled(_)) => return Err(error.into()),
            // One executor can fail the whole request, so each is described separately.
            Err(_) => Vec::new().into_iter(),
        };
        for executor in &alive {
            let work = refresh(deps, launcher, executor, fates.next());
            let done = sweep_failures::attempt(format!("executor {}", executor.id), work).await;
            stopped += usize::from(done == Some(true));
        }
    }
}

/// `true` if the executor was marked as stopped.
async fn refresh(
    deps: &Deps,
    launcher: &dyn Launcher,
    executor: &store::Alive,
    mut fate: Option<ExecutorFate>,
) -> Result<bool, ExecutorError> {
    if fate.is_none() {
        fate = launcher.describe(std::slice::from_ref(&executor.handle)).await?.pop();
    }
    let Some(fate) = fate else { return Ok(false) };
    match fate {
        ExecutorFate::Stopped { reason } => {
            record_stop(deps, executor.id, &reason, executor.starting_for).await
        }
        ExecutorFate::Unknown => handle_missing(deps, launcher, executor.id).await,
        ExecutorFate::Running => {
            if executor.was_missing {
                store::clear_missing(&deps.db.conn().await?, executor.id).await?;
            }
            if let Some(age) = executor.starting_for {
                startup::observe_pending(deps, launcher, (executor.id, &executor.handle), age).await?;
            }
            Ok(false)
        }
    }
}

/// Records a stop that the platform reported. For an executor that was expected to connect, it is why the start failed.
pub(super) async fn record_stop(
    deps: &Deps,
    id: ExecutorId,
    reason: &str,
    starting_for: Option<Duration>,
) -> Result<bool, ExecutorError> {
    if let Some(age) = starting_for {
        startup::record(&deps.db.conn().await?, id, reason, Outlook::of(reason, age)).await?;
    }
    mark_stopped(deps, id, &displayable(reason)).await
}

/// Finds executors whose launch was not recorded, because the worker died right after it. What was never launched is
/// marked as stopped once its attempt is over.
pub(crate) async fn adopt_unrecorded(deps: &Deps, launcher: &dyn Launcher) -> Result<usize, ExecutorError> {
    let limit = sweep_failures::limit(BATCH);
    let found = store::unrecorded(&deps.db.conn().await?, launcher.name(), RECORD_WITHIN, limit).await?;
    let mut adopted = 0;
    for executor in &found {
        let item = format!("executor {}", executor.id);
        let done = sweep_failures::attempt(item, adopt(deps, launcher, executor)).await;
        adopted += usize::from(done == Some(true));
    }
    Ok(adopted)
}

async fn adopt(
    deps: &Deps,
    launcher: &dyn Launcher,
    executor: &store::Unrecorded,
) -> Result<bool, ExecutorError> {
    match launcher.find(executor.task_id, executor.lease_token).await? {
        Some(handle) => service::record_launched(deps, executor.id, &handle).await?,
        None if executor.wanted => return Ok(false),
        None => {
            mark_stopped(deps, executor.id, "the executor was never launched").await?;
        }
    }
    Ok(true)
}

/// Stops executors that hold no task any more, and those that were asked to stop and did not. An apply that holds the
/// state lock first gets [`Launcher::apply_stop_delay`] to upload its state.
pub(crate) async fn stop_unwanted(deps: &Deps, launcher: &dyn Launcher) -> Result<usize, ExecutorError> {
    let (limit, delay) = (sweep_failures::limit(BATCH), launcher.apply_stop_delay());
    let unwanted =
        store::take_unwanted(&deps.db.conn().await?, (launcher.name(), None), LEAVE_WITHIN, limit, delay)
            .await?;
    for (handle, reason) in &unwanted {
        // Asked again by the next sweep until the platform says that it has stopped.
        sweep_failures::attempt(format!("executor {handle}"), launcher.stop(handle, reason)).await;
    }
    Ok(unwanted.len())
}

/// `true` if the executor has been missing for so long that it was marked as stopped.
async fn handle_missing(deps: &Deps, launcher: &dyn Launcher, id: ExecutorId) -> Result<bool, ExecutorError> {
    let Some(retention) = launcher.stopped_retention() else { return Ok(false) };
    let is_gone = store::mark_missing(&deps.db.conn().await?, id, MISSING_FOR, retention).await?;
    if !is_gone {
        return Ok(false);
    }
    mark_stopped(deps, id, "the container platform no longer has a record of the executor").await
}

pub(super) async fn mark_stopped(deps: &Deps, id: ExecutorId, reason: &str) -> Result<bool, ExecutorError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let stopped = service::mark_stopped(&tx, id, reason).await?;
    tx.commit().await?;
    Ok(stopped)
}
