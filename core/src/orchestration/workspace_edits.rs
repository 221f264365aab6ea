//! The transaction that edits a workspace. It is in this domain because the state backend has a say in `state_mode`.

use crate::Deps;
use crate::formats::ids::WorkspaceId;
use crate::formats::notices::Notice;
use crate::platform::access::Ctx;
use crate::platform::db::Tx;
use crate::state_backend::tfstates;
use crate::targets::workspaces::writes::{self, Edit, Written};
use crate::targets::workspaces::{WorkspaceChange, WorkspaceError};

/// Stores and audits the whole edit, or nothing.
#[plumbline_macros::boxed]
pub async fn edit(deps: &Deps, ctx: &Ctx, id: WorkspaceId, edit: Edit) -> Result<Written, WorkspaceError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let written = edit_in(&tx, deps, ctx, id, edit).await?;
    written.record(&tx, ctx).await?;
    tx.commit().await?;
    Ok(written)
}

/// The warnings or the error that an [`edit`] would have. Nothing is stored.
#[plumbline_macros::boxed]
pub async fn dry_run(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    edit: Edit,
) -> Result<Vec<Notice>, WorkspaceError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    Ok(edit_in(&tx, deps, ctx, id, edit).await?.warnings)
}

/// An [`edit`] of only options or the backend, whatever the workspace's version.
pub async fn set(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    change: WorkspaceChange,
) -> Result<Written, WorkspaceError> {
    edit(deps, ctx, id, Edit { change, is_options_only: true, ..Edit::default() }).await
}

async fn edit_in(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    edit: Edit,
) -> Result<Written, WorkspaceError> {
    let written = writes::update(tx, deps, ctx, id, edit).await?;
    if let Some(mode) = written.new_state_mode {
        tfstates::service::follow_mode(tx, id, mode).await?;
    }
    Ok(written)
}
