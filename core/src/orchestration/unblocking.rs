//! Unblocks a workspace, unless a restore left a newer or missing state that has been neither recovered nor discarded.

use std::time::Duration;

use chrono::{DateTime, Utc};

use super::restores_store as store;
use crate::Deps;
use crate::delivery::runs;
use crate::delivery::workspace_locks::{self, Seen};
use crate::formats::ids::WorkspaceId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::DbError;
use crate::state_backend::tfstates::service::{HeadCheck, recheck, resolve_recovered};
use crate::targets::workspaces::{self, WorkspaceError};

/// Why a workspace stays blocked.
#[derive(Debug, thiserror::Error)]
pub enum UnblockError {
    /// The object key of the newer state.
    #[error(
        "the database has gone back in time, and no state version matches the newer state {0}; promote its copy in `plumb \
         state quarantine list`, or push that file, or the next apply may create its resources a second time"
    )]
    NewerState(String),
    /// The object key of the current state.
    #[error(
        "the current state {0} is still missing from the object store, or cannot be read; restore that file first"
    )]
    MissingState(String),
    /// The workspace cannot be unblocked for another reason.
    #[error(transparent)]
    Workspace(#[from] WorkspaceError),
    /// The next waiting run cannot start.
    #[error(transparent)]
    Run(#[from] runs::RunError),
    /// The database failed.
    #[error(transparent)]
    Db(#[from] DbError),
}

/// Unblocks the workspace and starts its next waiting run.
#[plumbline_macros::boxed]
pub async fn unblock(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    note: &str,
    discard_newer_state: bool,
    blocked_at: Option<DateTime<Utc>>,
) -> Result<(), UnblockError> {
    ctx.require(Permission::AdministerState).map_err(WorkspaceError::from)?;
    workspaces::service::get(deps, ctx, id).await?;
    // No connection is held while the object store is read.
    let recorded = store::lock_newer_state(&deps.db.conn().await?, id).await?;
    let finding = recheck(deps, id, recorded.as_deref()).await?;
    let recovered = recorded.filter(|_| finding.is_none());
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    if let Some(at) = blocked_at {
        workspace_locks::require_seen(&tx, ctx, id, Seen::Block(at)).await?;
    }
    let unpushed = store::lock_newer_state(&tx, id).await?.filter(|key| Some(key) != recovered.as_ref());
    resolve_recovered(&tx, ctx, id, unpushed.is_some()).await?;
    // First, so that its refusals take precedence. The refusal below rolls both back.
    workspaces::service::unblock(&tx, ctx, id, note, unpushed.as_deref()).await?;
    if let Some(key) = unpushed.filter(|_| !discard_newer_state) {
        return Err(match finding {
            Some(HeadCheck::Missing(_)) => UnblockError::MissingState(key),
            _ => UnblockError::NewerState(key),
        });
    }
    store::set_newer_state(&tx, id, None).await?;
    runs::service::start_waiting(&tx, deps, id).await?;
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}
