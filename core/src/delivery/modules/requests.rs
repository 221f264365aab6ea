//! Queues syncs of modules. Wake the worker after the commit.

use serde_json::json;
use uuid::Uuid;

use super::store;
use crate::formats::ids::{BusinessUnitId, IdSource};
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, NewTask, TaskKind};

/// Syncs yield to the short tasks that runs and pull requests wait for.
const SYNC_PRIORITY: i32 = 150;
const POLL_PRIORITY: i32 = 190;

/// Queues a sync of each module that is published from the repository with one of these keys. Returns their number.
pub(crate) async fn sync_repository(
    tx: &Tx<'_>,
    ids: IdSource,
    unit: BusinessUnitId,
    keys: &[String],
) -> Result<usize, DbError> {
    let modules = store::lock_of_repository(tx, unit, keys).await?;
    for id in &modules {
        sync(tx, ids, unit, *id).await?;
    }
    Ok(modules.len())
}

/// Queues a sync unless one is queued.
pub(super) async fn sync(tx: &Tx<'_>, ids: IdSource, unit: BusinessUnitId, id: Uuid) -> Result<(), DbError> {
    store::request_sync(tx, id).await?;
    tasks::service::enqueue(tx, ids, &task(unit, id, false)).await.map(drop)
}

pub(super) fn task(unit: BusinessUnitId, id: Uuid, is_poll: bool) -> NewTask {
    let mut task = NewTask::for_subject(TaskKind::ModuleSync, unit, id);
    task.payload["is_poll"] = json!(is_poll);
    task.priority = if is_poll { POLL_PRIORITY } else { SYNC_PRIORITY };
    task
}
