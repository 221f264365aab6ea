//! Queues pull request syncs.

use crate::delivery::pull_requests::store;
use crate::delivery::repositories::requests::pull_sync_task;
use crate::formats::ids::{BusinessUnitId, IdSource, RepositoryId};
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks;

/// Queues a sync unless one is queued. Wake the worker after the commit.
pub(crate) async fn sync(
    tx: &Tx<'_>,
    ids: IdSource,
    unit: BusinessUnitId,
    repository: RepositoryId,
    number: i64,
) -> Result<(), DbError> {
    let id = store::syncs::request(tx, ids.mint(), unit, repository, number).await?;
    tasks::service::enqueue(tx, ids, &pull_sync_task(unit, id)).await.map(drop)
}

/// Queues a sync of the open pull requests whose directories must be examined again. Wake the worker after the commit.
pub(crate) async fn sync_outdated(
    tx: &Tx<'_>,
    ids: IdSource,
    (unit, repository): (BusinessUnitId, RepositoryId),
) -> Result<(), DbError> {
    let outdated = store::directories::outdated(tx, repository, None).await?;
    let syncs = Vec::from_iter(outdated.into_iter().map(|(id, _)| pull_sync_task(unit, id)));
    if !syncs.is_empty() {
        tasks::service::enqueue_all(tx, ids, &syncs).await?;
    }
    Ok(())
}
