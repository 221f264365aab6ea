//! Background scans: drift checks and inventory listings. They run last and use at most a quarter of a business unit's
//! slots, because a dispatch task creates them only while there is room. The end of a scan requests the next dispatch.
//!
//! Queuing all due scans instead would need a second cap in the claim statement, and would show a pending run for every
//! workspace.

use uuid::Uuid;

pub use super::background_store::lock;
use super::urgency::Work;
use super::{NewTask, TaskClass, TaskKind, background_store, service};
use crate::formats::ids::{BusinessUnitId, IdSource};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::limits::Limits;

/// The priority that makes a task a background scan.
pub const PRIORITY: i32 = Work::Background.priority();
/// Background scans get one slot in this many.
const SHARE: i64 = 4;

/// Queues the task that starts the unit's due scans. Wake the worker after the commit.
pub(crate) async fn request_dispatch(
    tx: &Tx<'_>,
    ids: IdSource,
    unit: BusinessUnitId,
) -> Result<(), DbError> {
    let kind = TaskKind::ScanDispatch;
    service::enqueue(tx, ids, &NewTask::new(kind, unit, unit, kind.as_str().to_owned())).await?;
    Ok(())
}

/// How many more scans of a class the unit may start. Executors are also limited to a quarter of the
/// installation's. Busy units refill that quarter at once, so a unit without a scan may start one in a second quarter.
pub(crate) async fn room(
    query: &impl Query,
    unit: BusinessUnitId,
    class: TaskClass,
    limits: &Limits,
) -> Result<i64, DbError> {
    let usage = background_store::get_usage(query, unit, class, service::unit_max(class, limits)).await?;
    let left = |cap: i32, used: i64| (i64::from(cap) / SHARE).max(1) - used;
    let of_unit = left(usage.cap, usage.of_unit);
    Ok(match class {
        TaskClass::Executor => {
            let is_first =
                usage.of_unit == 0 && left(limits.executors_max.saturating_mul(2), usage.of_all) > 0;
            of_unit.min(left(limits.executors_max, usage.of_all)).max(i64::from(is_first))
        }
        TaskClass::Short => of_unit.max(0),
    })
}

/// [`room`] in each of the unit's agent pools. Each has its own share, so an offline pool delays only its own scans.
pub(crate) async fn pool_rooms(
    query: &impl Query,
    unit: BusinessUnitId,
    limits: &Limits,
) -> Result<Vec<(Uuid, i64)>, DbError> {
    let pools = background_store::list_pool_usage(query, unit, limits.unit_executors_max).await?;
    Ok(pools.iter().map(|pool| (pool.pool_id, (pool.cap / SHARE).max(1) - pool.used)).collect())
}
