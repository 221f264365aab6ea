//! Queues the syncs of repositories and their pull requests, and links workspaces to their repositories.

use super::{store, tracked};
use crate::Deps;
use crate::formats::forges::repository_key;
use crate::formats::ids::{BusinessUnitId, IdSource, PullRequestId, RepositoryId, WorkspaceId};
use crate::formats::repositories::{LocalRepos, RepoUrl};
use crate::platform::db::{DbError, Tx};
use crate::platform::sweep_failures;
use crate::platform::tasks::{self, NewTask, TaskKind};

/// Queues a sync unless one is queued. Wake the worker after the commit.
pub(crate) async fn sync(
    tx: &Tx<'_>,
    ids: IdSource,
    unit: BusinessUnitId,
    id: RepositoryId,
) -> Result<(), DbError> {
    tasks::service::enqueue(tx, ids, &sync_task(unit, id)).await.map(drop)
}

pub(super) fn sync_task(unit: BusinessUnitId, id: RepositoryId) -> NewTask {
    NewTask::for_subject(TaskKind::RepositorySync, unit, id.0)
}

/// Links the workspaces that are new or have a new URL, in one transaction per URL.
pub(super) async fn link_workspaces(deps: &Deps) -> Result<(), DbError> {
    let unlinked = tracked::unlinked(&deps.db.conn().await?, None).await?;
    for (unit, url, ids) in &unlinked {
        // A URL can contain credentials, so a workspace names the item.
        let Some(first) = ids.iter().map(|id| id.0).min() else { continue };
        let work = async {
            let mut conn = deps.db.conn().await?;
            let tx = conn.begin().await?;
            link(&tx, deps.ids, *unit, url, ids).await?;
            tx.commit().await
        };
        sweep_failures::attempt(format!("workspace {first}"), work).await;
    }
    Ok(())
}

/// Links workspaces with this URL to its repository, which is created if necessary.
pub(super) async fn link(
    tx: &Tx<'_>,
    ids: IdSource,
    unit: BusinessUnitId,
    url: &str,
    workspaces: &[WorkspaceId],
) -> Result<(), DbError> {
    // Whether this installation may read a local path is decided when it is read.
    let repository = match RepoUrl::parse(url, LocalRepos::Allowed) {
        Ok(parsed) => Some(store::ensure(tx, ids.mint(), unit, &repository_key(&parsed), url).await?),
        Err(_) => None,
    };
    tracked::link(tx, workspaces, url, repository).await
}

pub(crate) fn pull_sync_task(unit: BusinessUnitId, id: PullRequestId) -> NewTask {
    NewTask::for_subject(TaskKind::PullRequestSync, unit, id.0)
}

/// Queues a sync of each open pull request that affects a workspace.
pub(crate) async fn sync_affecting(
    tx: &Tx<'_>,
    ids: IdSource,
    unit: BusinessUnitId,
    workspace: WorkspaceId,
) -> Result<(), DbError> {
    let open = store::open_pull_requests(tx, workspace).await?;
    if open.is_empty() {
        return Ok(());
    }
    let syncs = Vec::from_iter(open.iter().map(|id| pull_sync_task(unit, *id)));
    tasks::service::enqueue_all(tx, ids, &syncs).await
}
