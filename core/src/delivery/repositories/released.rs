//! Released paths of moved modules, and released functions that only forward to their successors.

use super::automation::ConnectedView;
use super::service::{connect_view, edit};
use super::{
    ConnectRepository, ConnectedRepository, Repository, RepositoryChange, RepositoryError, WorkspaceGit,
    WorkspaceGitChange, settings,
};
use crate::Deps;
pub use crate::delivery::repository_syncs::{observation, sync};
use crate::formats::ids::{RepositoryId, WorkspaceId};
use crate::formats::notices::texts;
use crate::platform::access::Ctx;
use crate::platform::db::Tx;

/// Edits a repository. `version` is the one that the caller saw; `None` skips that check.
#[plumbline_macros::boxed]
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: RepositoryId,
    version: Option<i32>,
    change: RepositoryChange,
) -> Result<Repository, RepositoryError> {
    Ok(edit(deps, ctx, id, version, change.into()).await?.repository)
}

/// Sets a repository's forge, opts its workspaces in, and queues its first sync. Wake the worker after the commit.
pub async fn connect(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    request: &ConnectRepository,
) -> Result<ConnectedRepository, RepositoryError> {
    let ConnectedView { repository, task_id, webhook_url, workspace_ids, warnings } =
        connect_view(tx, deps, ctx, request).await?;
    let (repository, warnings) = (repository.repository, texts(&warnings));
    Ok(ConnectedRepository { repository, task_id, webhook_url, workspace_ids, warnings })
}

/// Changes the Git settings of a workspace.
pub async fn update_settings(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    change: WorkspaceGitChange,
) -> Result<WorkspaceGit, RepositoryError> {
    Ok(settings::edit(deps, ctx, id, change).await?.0)
}
