//! A person's lock of a workspace: while it holds, no run that could change the workspace starts planning or applies.
//!
//! Like `blocked` and `active_run_id` it is decided on under the row lock of the workspace, which triggering, approving,
//! beginning an apply and ending a run take, too. What plans already goes on until its approval; what applies already is
//! not disturbed; runs that only plan go on.

mod store;

use chrono::{DateTime, Utc};
use serde_json::json;

use crate::Deps;
use crate::delivery::runs::{self, RunError};
use crate::formats::ids::WorkspaceId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::business_units;
use crate::platform::db::Tx;
use crate::platform::grants::{self, Operation};
use crate::targets::workspaces::service::{self, entry};
use crate::targets::workspaces::{InvalidField, Workspace, WorkspaceError};

/// Longest reason in characters.
const REASON_CHARS_MAX: usize = 1000;

/// Locks a workspace for its caller. The holder's own request once more changes the reason, if it has another.
#[plumbline_macros::boxed]
pub async fn lock(tx: &Tx<'_>, ctx: &Ctx, id: WorkspaceId, reason: &str) -> Result<Workspace, RunError> {
    grants::service::require::<RunError>(tx, ctx, id, Operation::Apply).await?;
    let by = ctx.person()?;
    let reason = reason.trim();
    let length = reason.chars().count();
    if length == 0 || length > REASON_CHARS_MAX {
        return Err(
            WorkspaceError::from(InvalidField::new("reason", "must have 1 to 1,000 characters")).into()
        );
    }
    let before = service::lock(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    business_units::service::require_in_use::<RunError>(tx, ctx, before.business_unit_id).await?;
    match &before.locked {
        Some(locked) if locked.by != by => return Err(WorkspaceError::Locked(locked.clone()).into()),
        Some(locked) if locked.reason == reason => return Ok(before),
        Some(_) | None => {}
    }
    store::set_locked(tx, id, by, &ctx.actor.name(), reason).await?;
    if before.locked.is_none()
        && let Some(run) = before.active_run_id
    {
        runs::locks::put_back(tx, run).await?;
    }
    let after = service::find(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    let details = json!({ "reason": reason, "active_run_id": after.active_run_id });
    audit::service::record(tx, &entry(ctx, Action::WorkspaceLock, &after, details)).await?;
    Ok(after)
}

/// Ends a lock and lets runs go on. For its holder; an admin may do it for somebody else, which the audit log calls
/// forced.
#[plumbline_macros::boxed]
pub async fn unlock(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<Workspace, RunError> {
    grants::service::require::<RunError>(tx, ctx, id, Operation::Apply).await?;
    let by = ctx.person()?;
    let before = service::lock(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    business_units::service::require_in_use::<RunError>(tx, ctx, before.business_unit_id).await?;
    let locked = before.locked.ok_or(WorkspaceError::NotLocked)?;
    let forced = locked.by != by;
    if forced && ctx.require(Permission::AdministerState).is_err() {
        return Err(WorkspaceError::Locked(locked).into());
    }
    store::set_unlocked(tx, id).await?;
    runs::locks::resume(tx, deps, id, before.active_run_id).await?;
    let after = service::find(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    let details = json!({ "forced": forced, "held_by": locked.by, "reason": locked.reason });
    audit::service::record(tx, &entry(ctx, Action::WorkspaceUnlock, &after, details)).await?;
    Ok(after)
}

/// Refuses to go on if the lock or block that the caller has seen has been replaced by another. Locks the workspace's row.
pub async fn require_seen(tx: &Tx<'_>, ctx: &Ctx, id: WorkspaceId, seen: Seen) -> Result<(), WorkspaceError> {
    let workspace = service::lock(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    let (field, reason) = match (seen, workspace.locked, workspace.blocked) {
        (Seen::Lock(at), Some(now), _) if now.at != at => {
            ("locked_at", format!("{} has locked the workspace since ({})", now.who, now.reason))
        }
        (Seen::Block(at), _, Some(now)) if now.at != at => {
            ("blocked_at", format!("the workspace has been blocked again since: {}", now.reason))
        }
        _ => return Ok(()),
    };
    Err(InvalidField::new(field, reason).into())
}

/// When the lock or block that a user wants to remove began.
#[derive(Clone, Copy, Debug)]
pub enum Seen {
    /// A user's lock.
    Lock(DateTime<Utc>),
    /// A block.
    Block(DateTime<Utc>),
}
