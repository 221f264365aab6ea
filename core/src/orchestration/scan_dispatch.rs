//! Starts due drift checks and inventory scans within their share of a business unit's slots.

use std::time::Duration;

use serde_json::{Value, json};

use crate::Deps;
use crate::delivery::drift;
use crate::delivery::runs::RunError;
use crate::formats::ids::BusinessUnitId;
use crate::platform::business_units;
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{ClaimedTask, TaskClass, background};
use crate::state_backend::inventory;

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
    let units = business_units::service::list_active(&deps.db.conn().await?).await?;
    let mut tick = Tick::default();
    for unit in units {
        match deps.db.transaction(async |tx| enqueue_for(tx, deps, unit).await).await {
            Ok(queued) => tick.queued_units += usize::from(queued),
            Err(error @ DbError::Unavailable(_)) => return Err(error),
            Err(error) => {
                tracing::error!(business_unit.id = %unit, ?error, "failed to queue due scans");
                tick.failed_units += 1;
            }
        }
    }
    if tick.queued_units > 0 {
        deps.waker.wake(Duration::ZERO).await;
    }
    Ok(tick)
}

async fn enqueue_for(tx: &Tx<'_>, deps: &Deps, unit: BusinessUnitId) -> Result<bool, DbError> {
    background::lock(tx, unit).await?;
    let has_removed_scopes = inventory::scopes::sync(tx, deps, unit).await?;
    let is_outdated = has_removed_scopes || inventory::classification::is_outdated(tx, unit).await?;
    if is_outdated {
        inventory::classification::request(tx, deps.ids, unit).await?;
    }
    let is_due =
        inventory::scopes::has_due(tx, unit).await? || drift::checks::has_due(tx, deps, unit).await?;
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
    let checks = drift::checks::start_due(&tx, deps, unit, room).await?;
    tx.commit().await?;
    drop(conn);
    if listings + checks > 0 {
        deps.waker.wake(Duration::ZERO).await;
    }
    Ok(json!({ "inventory_scans": listings, "drift_checks": checks }))
}
