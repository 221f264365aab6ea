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
