//! Queues pull request syncs.

use crate::formats::ids::{BusinessUnitId, IdSource, PullRequestId, RepositoryId, WorkspaceId};
use crate::platform::db::{DbError, Query as _, Tx};
use crate::platform::tasks::{self, NewTask, TaskKind};

// The flag outlives a task that fails: the next poll queues another.
const MARK: &str = "
    INSERT INTO pull_requests (id, business_unit_id, repository_id, number) VALUES ($1, $2, $3, $4)
    ON CONFLICT (repository_id, number) DO UPDATE SET needs_sync = true RETURNING id";

/// Queues a sync unless one is queued. Wake the worker after the commit.
pub(crate) async fn sync(
    tx: &Tx<'_>,
    ids: IdSource,
    unit: BusinessUnitId,
    repository: RepositoryId,
    number: i64,
) -> Result<(), DbError> {
    let id = tx.query_one(MARK, &[&ids.mint::<PullRequestId>(), &unit, &repository, &number]).await?.get(0);
    tasks::service::enqueue(tx, ids, &sync_task(unit, id)).await.map(drop)
}

pub(super) fn sync_task(unit: BusinessUnitId, id: PullRequestId) -> NewTask {
    NewTask::new(TaskKind::PullRequestSync, unit, id, format!("pull_request_sync:{id}"))
}

const AFFECTING: &str = "
    SELECT p.id FROM pull_request_workspaces l JOIN pull_requests p ON p.id = l.pull_request_id
    WHERE l.workspace_id = $1 AND p.status = 'open' ORDER BY p.id";

/// Queues a sync of each open pull request that affects a workspace.
pub(crate) async fn sync_affecting(
    tx: &Tx<'_>,
    ids: IdSource,
    unit: BusinessUnitId,
    workspace: WorkspaceId,
) -> Result<(), DbError> {
    let open = tx.query(AFFECTING, &[&workspace]).await?;
    if open.is_empty() {
        return Ok(());
    }
    let syncs = Vec::from_iter(open.iter().map(|row| sync_task(unit, row.get(0))));
    tasks::service::enqueue_all(tx, ids, &syncs).await
}
