//! Released functions that forward to [`writes`]. Nothing else in this workspace calls them.

use super::options::{Applied, Options};
use super::writes::{self, Edit, WriteError};
use super::{NewWorkspace, Workspace, WorkspaceChange, WorkspaceError, store};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::platform::access::Ctx;
use crate::platform::db::{DbError, Query, Tx};

/// Creates and audits a workspace in the caller's transaction.
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: NewWorkspace,
) -> Result<Workspace, WorkspaceError> {
    Ok(writes::create(tx, deps, ctx, new, Options::default()).await?.workspace)
}

/// Creates a workspace for a transaction that goes on to lock other rows, and then calls [`record_creation`].
pub async fn insert(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    unit: BusinessUnitId,
    new: NewWorkspace,
) -> Result<Workspace, WorkspaceError> {
    Ok(writes::insert(tx, deps, ctx, unit, new, Options::default()).await?.workspace)
}

/// Audits the creation of a workspace.
pub async fn record_creation(tx: &Tx<'_>, ctx: &Ctx, made: &Workspace) -> Result<(), DbError> {
    writes::created(tx, made.clone(), Applied::default()).await?.record(tx, ctx).await
}

/// Edits a workspace. `version` is the one that the caller saw; `None` edits whatever is there. Fails if a grant or an
/// automation rule would follow the workspace into an environment that its selector does not name.
#[plumbline_macros::boxed]
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    version: Option<i32>,
    change: WorkspaceChange,
) -> Result<Workspace, WorkspaceError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let edit = Edit { version, change: Some(change), ..Edit::default() };
    let written = writes::update(&tx, deps, ctx, id, edit).await.map_err(WriteError::into_released)?;
    written.record(&tx, ctx).await?;
    tx.commit().await?;
    Ok(written.workspace)
}

/// The workspaces of another environment with the code of this one: repository, directory and kind.
pub async fn counterparts(
    query: &impl Query,
    of: &Workspace,
    environment: &str,
) -> Result<Vec<Workspace>, DbError> {
    let mut found = store::siblings(query, of, environment).await?;
    found.retain(|one| one.tf_working_dir == of.tf_working_dir);
    Ok(found)
}
