//! Finds states that are not in the index yet. Writing a state does nothing for the index: an apply with a hundred
//! snapshots is indexed once or twice, and the write takes no longer.

use super::{store, tasks};
use crate::Deps;
use crate::platform::db::DbError;
use crate::platform::sweep_failures;

/// Workspaces that one tick enqueues; the others come with the next ones.
const DUE_MAX: i64 = 500;

/// Enqueues the indexing of what is due. Returns how many.
pub async fn enqueue_due(deps: &Deps) -> Result<usize, DbError> {
    let due = store::list_due(&deps.db.conn().await?, sweep_failures::limit(DUE_MAX)).await?;
    let mut queued = 0;
    for (unit, id) in due {
        let work =
            async { deps.db.transaction(async |tx| tasks::enqueue(tx, deps.ids, unit, id).await).await };
        queued += usize::from(sweep_failures::attempt(format!("workspace {id}"), work).await.is_some());
    }
    Ok(queued)
}
