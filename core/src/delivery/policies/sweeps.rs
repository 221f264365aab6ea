//! Restarts validations whose task ended without a result, so that no version stays pending forever.

use std::time::Duration;

use super::store;
use super::tasks::check_task;
use crate::Deps;
use crate::platform::db::DbError;
use crate::platform::tasks::service::enqueue_all;

/// Versions per sweep.
const DUE_MAX: i64 = 100;
/// The wait after a task has ended, so that a lasting failure does not add a dead letter every minute.
const PAUSE: Duration = Duration::from_secs(10 * 60);

/// Queues a validation for each pending version that has none. Returns how many.
pub(crate) async fn enqueue_due(deps: &Deps) -> Result<usize, DbError> {
    let due = store::list_abandoned(&deps.db.conn().await?, PAUSE, DUE_MAX).await?;
    let tasks: Vec<_> = due.into_iter().map(|(unit, id, version)| check_task(unit, id, version)).collect();
    if !tasks.is_empty() {
        deps.db.transaction(async |tx| enqueue_all(tx, deps.ids, &tasks).await).await?;
    }
    Ok(tasks.len())
}
