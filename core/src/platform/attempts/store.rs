//! SQL of stop requests and lease checks.

use super::ExecutorCaller;
use crate::formats::ids::ExecutorId;
use crate::platform::db::{DbError, Query, Tx};

const REQUEST_STOP: &str = "
    UPDATE executors SET stop_requested_at = coalesce(stop_requested_at, plumbline_now()), stop_reason = $2
    WHERE id = $1 AND status <> 'stopped'";

/// Asks the sweep to stop an executor.
pub(crate) async fn request_stop(tx: &Tx<'_>, id: ExecutorId, reason: &str) -> Result<(), DbError> {
    tx.execute(REQUEST_STOP, &[&id, &reason]).await?;
    Ok(())
}

const IS_TO_STOP: &str = "SELECT stop_requested_at IS NOT NULL FROM executors WHERE id = $1";

/// Whether the executor has been asked to stop.
pub(crate) async fn is_to_stop(query: &impl Query, id: ExecutorId) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_TO_STOP, &[&id]).await?.is_some_and(|row| row.get(0)))
}

const HOLDS: &str = "SELECT 1 FROM tasks WHERE id = $1 AND lease_token = $2 AND status = 'running'";

/// Whether the executor still holds its lease, according to the database.
pub(crate) async fn still_holds(query: &impl Query, caller: &ExecutorCaller) -> Result<bool, DbError> {
    Ok(query.query_opt(HOLDS, &[&caller.lease.task_id, &caller.lease.token]).await?.is_some())
}
