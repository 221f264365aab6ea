//! SQL of the tasks of agent pools.

use super::Lease;
use super::pools::{OFFLINE_AFTER, PoolLoad};
use crate::platform::db::{DbError, Query, Row, from_row};
use crate::platform::limits::Limits;

/// The pools of all active business units.
pub async fn loads(query: &impl Query) -> Result<Vec<PoolLoad>, DbError> {
    let load = |row: &Row| {
        from_row!(PoolLoad {
            business_unit: row.get("slug"),
            name,
            agents_online,
            free_slots,
            has_workspaces,
            queued,
            due,
            unserved_seconds,
            last_seen_at,
            ..row
        })
    };
    let rows = query.query(include_str!("sql/pool_loads.sql"), &[]).await?;
    Ok(rows.iter().map(load).collect())
}

// A locked task is being redeemed or ended.
const RENEW_LAUNCH: &str = "
    UPDATE tasks
    SET lease_expires_at = least(plumbline_now() + make_interval(secs => $3), claimed_at + make_interval(secs => $4))
    WHERE id = (SELECT id FROM tasks WHERE id = $1 AND lease_token = $2 AND lease_phase = 'launching'
                FOR NO KEY UPDATE SKIP LOCKED)";

/// Renews the lease of an unredeemed launch, up to the launch lease of any other executor.
pub(crate) async fn renew_launch(query: &impl Query, lease: Lease, limits: &Limits) -> Result<(), DbError> {
    let (period, limit) = (OFFLINE_AFTER.as_secs_f64(), limits.launch_lease.as_secs_f64());
    query.execute(RENEW_LAUNCH, &[&lease.task_id, &lease.token, &period, &limit]).await.map(drop)
}
