//! Plans a pull request again when its target branch, the state, variables or upstream outputs have changed.
//!
//! A sweep requests the plan once the workspace is quiet, and the next sync starts it. Only a finished plan is replaced, so a
//! workspace has at most one unfinished plan per pull request.

use std::time::Duration;

use crate::Deps;
use crate::delivery::pull_requests::{freshness, store};
use crate::delivery::repositories::requests::pull_sync_task;
use crate::platform::db::DbError;
use crate::platform::tasks;

/// How long a workspace must be quiet, as a multiple of the gap between two reports.
const QUIET_GAPS: f64 = 3.0;

/// Requests the plans that are due. Returns the number of pull requests.
pub(crate) async fn sweep(deps: &Deps) -> Result<usize, DbError> {
    let mut conn = deps.db.conn().await?;
    let quiet_seconds = deps.limits.forge_report_gap.as_secs_f64() * QUIET_GAPS;
    let candidates = store::replans::candidates(&conn, quiet_seconds).await?;
    let due =
        Vec::from_iter(candidates.iter().filter_map(|one| Some((one, freshness::decide(one).replan_cause?))));
    if due.is_empty() {
        return Ok(0);
    }
    let tx = conn.begin().await?;
    let due = store::replans::request(&tx, due).await?;
    if due.is_empty() {
        return Ok(0);
    }
    let mut syncs = Vec::from_iter(due.iter().map(|&(unit, id)| pull_sync_task(unit, id)));
    syncs.sort_by_key(|task| task.subject_id);
    tasks::service::enqueue_all(&tx, deps.ids, &syncs).await?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(due.len())
}
