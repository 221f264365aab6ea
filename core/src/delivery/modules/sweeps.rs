//! What the reconciler does for modules.

use std::time::Duration;

use super::{requests, store, version_store};
use crate::Deps;
use crate::platform::db::DbError;
use crate::platform::tasks::{self, NewTask};

const POLLS_PER_SWEEP: i64 = 1000;
const DELETES_PER_SWEEP: i64 = 100;

/// Queues the polls that are due.
pub(crate) async fn enqueue_due(deps: &Deps) -> Result<usize, DbError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let due = store::claim_due(&tx, POLLS_PER_SWEEP).await?;
    if due.is_empty() {
        return Ok(0);
    }
    let polls: Vec<NewTask> = due.iter().map(|(unit, id)| requests::task(*unit, *id, true)).collect();
    tasks::service::enqueue_all(&tx, deps.ids, &polls).await?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(due.len())
}

/// Deletes the archives of removed modules, once no task can still be writing them.
pub(crate) async fn delete_orphans(deps: &Deps) -> Result<usize, DbError> {
    let age_min = deps.limits.short_wall_clock;
    let deleted = version_store::delete_orphans(&deps.db.conn().await?, age_min, DELETES_PER_SWEEP).await?;
    Ok(usize::try_from(deleted).unwrap_or(usize::MAX))
}
