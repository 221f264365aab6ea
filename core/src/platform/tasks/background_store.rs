//! SQL of the slots that background scans use.

use uuid::Uuid;

use super::TaskClass;
use super::background::PRIORITY;
use crate::formats::ids::BusinessUnitId;
use crate::platform::db::{DbError, Query, Tx, from_row};

const LOCK: &str = "SELECT pg_advisory_xact_lock(hashtextextended('scan_dispatch:' || $1::text, 0))";

/// Serialises the dispatches of a unit until the transaction ends, which keeps [`room`](super::background::room) exact.
pub async fn lock(tx: &Tx<'_>, unit: BusinessUnitId) -> Result<(), DbError> {
    tx.execute(LOCK, &[&unit]).await.map(drop)
}

/// A business unit's limit for a class of tasks, and the number of its scans and of all scans in that class.
pub(super) struct Usage {
    pub cap: i32,
    pub of_unit: i64,
    pub of_all: i64,
}

const USAGE: &str = "
    SELECT coalesce((SELECT running_max FROM queue_units WHERE business_unit_id = $1 AND class = $2), $3) AS cap,
           count(*) FILTER (WHERE business_unit_id = $1) AS of_unit, count(*) AS of_all
    FROM tasks WHERE class = $2 AND priority = $4";

pub(super) async fn get_usage(
    query: &impl Query,
    unit: BusinessUnitId,
    class: TaskClass,
    default_cap: i32,
) -> Result<Usage, DbError> {
    let row = query.query_one(USAGE, &[&unit, &class.as_str(), &default_cap, &PRIORITY]).await?;
    Ok(from_row!(Usage { cap, of_unit, of_all, ..row }))
}

/// An agent pool's slots, and the number of its scans.
pub(super) struct PoolUsage {
    pub pool_id: Uuid,
    pub cap: i64,
    pub used: i64,
}

const POOL_USAGE: &str = "
    SELECT p.pool_id,
           least(coalesce(sum(p.slots) FILTER (WHERE p.is_online), 0),
                 coalesce((SELECT running_max FROM queue_units WHERE business_unit_id = $1 AND class = 'agent'), $2)) AS cap,
           (SELECT count(*) FROM tasks t WHERE t.pool_id = p.pool_id AND t.priority = $3) AS used
    FROM pool_presence p WHERE p.business_unit_id = $1 GROUP BY p.pool_id ORDER BY p.pool_id";

pub(super) async fn list_pool_usage(
    query: &impl Query,
    unit: BusinessUnitId,
    default_cap: i32,
) -> Result<Vec<PoolUsage>, DbError> {
    let rows = query.query(POOL_USAGE, &[&unit, &default_cap, &PRIORITY]).await?;
    Ok(rows.iter().map(|row| from_row!(PoolUsage { pool_id, cap, used, ..row })).collect())
}
