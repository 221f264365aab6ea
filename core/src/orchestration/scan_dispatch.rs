//! Starts due drift checks, inventory scans and rehearsal runs within their share of a business unit's slots.

use std::time::Duration;

use serde_json::{Value, json};

use super::sweeps::{Failures, RETRY_SOON};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::{drift, rehearsals};
use crate::formats::ids::BusinessUnitId;
use crate::platform::business_units;
use crate::platform::db::{DbError, Tx};
use crate::platform::sweep_failures;
use crate::platform::tasks::{ClaimedTask, TaskClass, background};
use crate::state_backend::inventory;

const SWEEP: &str = "scans.due";

/// What one tick of the `drift` function did.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct Tick {
    /// Business units for which work was queued.
    pub queued_units: usize,
    /// Business units that could not be processed. The next tick retries them.
    pub failed_units: usize,
}

/// Updates each unit's inventory scopes and queues a dispatch or classification where one is due. Safe to run concurrently.
#[plumbline_macros::boxed]
pub async fn enqueue_due(deps: &Deps) -> Result<Tick, DbError> {
    let failures = Failures::load(deps).await?;
    let (queued, pass) = failures.begin(SWEEP).run(Box::pin(enqueue_all(deps))).await;
    let failed_units = pass.failing();
    let error = queued.as_ref().err().map(|error| sweep_failures::describe(error));
    failures.end(deps, SWEEP, RETRY_SOON, pass, error).await;
    Ok(Tick { queued_units: queued?, failed_units })
}

async fn enqueue_all(deps: &Deps) -> Result<usize, DbError> {
    let units = business_units::service::list_active(&deps.db.conn().await?).await?;
    let mut queued = 0;
    for unit in units {
        let work = async { deps.db.transaction(async |tx| enqueue_for(tx, deps, unit).await).await };
        queued +=
            usize::from(sweep_failures::attempt(format!("business unit {unit}"), work).await == Some(true));
    }
    if queued > 0 {
        deps.waker.wake(Duration::ZERO).await;
    }
    Ok(queued)
}

async fn enqueue_for(tx: &Tx<'_>, deps: &Deps, unit: BusinessUnitId) -> Result<bool, DbError> {
    background::lock(tx, unit).await?;
    let has_removed_scopes = inventory::scopes::sync(tx, deps, unit).await?;
    let is_outdated = has_removed_scopes || inventory::classification::is_outdated(tx, unit).await?;
    if is_outdated {
        inventory::classification::request(tx, deps.ids, unit).await?;
    }
    let is_due = inventory::scopes::has_due(tx, unit).await?
        || drift::checks::has_due(tx, deps, unit).await?
        || rehearsals::runs::has_due(tx, unit).await?;
    if is_due {
        background::request_dispatch(tx, deps.ids, unit).await?;
    }
    Ok(is_outdated || is_due)
}

/// The `scan_dispatch` task.
#[plumbline_macros::boxed]
pub async fn dispatch(deps: &Deps, task: &ClaimedTask) -> Result<Value, RunError> {
    let unit = task.business_unit_id;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    background::lock(&tx, unit).await?;
    let mut listings = 0;
    for class in [TaskClass::Short, TaskClass::Executor] {
        let room = background::room(&tx, unit, class, &deps.limits).await?;
        listings += inventory::scans::start_due(&tx, deps.ids, unit, class, room).await?;
    }
    let room = background::room(&tx, unit, TaskClass::Executor, &deps.limits).await?;
    let pools = background::pool_rooms(&tx, unit, &deps.limits).await?;
    let (mut checks, mut rehearsed) = (0, 0);
    for (pool, room) in
        [(None, room)].into_iter().chain(pools.into_iter().map(|(pool, room)| (Some(pool), room)))
    {
        let started = drift::checks::start_due(&tx, deps, unit, pool, room).await?;
        checks += started;
        // Last, so that a rehearsal never makes a drift check overdue.
        let left = usize::try_from(room).unwrap_or(0).saturating_sub(started);
        rehearsed += rehearsals::runs::start_due(&tx, deps, unit, pool, left).await?;
    }
    tx.commit().await?;
    drop(conn);
    if listings + checks + rehearsed > 0 {
        deps.waker.wake(Duration::ZERO).await;
    }
    Ok(json!({ "inventory_scans": listings, "drift_checks": checks }))
}
