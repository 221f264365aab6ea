//! The state lock, bound to the API key that acquired it.

use serde_json::json;

use super::writes::{AnnouncedState, Written, finalize_unsettled};
use crate::Deps;
use crate::formats::ids::WorkspaceId;
use crate::platform::access::{Ctx, Permission};
use crate::state_backend::tfstates::rules::judge_succession;
use crate::state_backend::tfstates::service::{StateActor, find_row, locks, require_managed};
use crate::state_backend::tfstates::store::StateRow;
use crate::state_backend::tfstates::{LockInfo, StateError, Verdict};

/// Acquires the lock. It fails even if the caller's key holds it, because two processes can share a key.
#[plumbline_macros::boxed]
pub async fn lock(deps: &Deps, ctx: &Ctx, workspace_id: WorkspaceId, reason: &str) -> Result<(), StateError> {
    locks::acquire(deps, &StateActor::Person(ctx), workspace_id, &lock_info(ctx, reason)?, false).await
}

/// Releases the caller's lock, after finalizing the states that were uploaded under it. If one of those is
/// quarantined, the lock stays and the result is `false`.
#[plumbline_macros::boxed]
pub async fn unlock(deps: &Deps, ctx: &Ctx, workspace_id: WorkspaceId) -> Result<bool, StateError> {
    let (row, own) = (find_lockable(deps, ctx, workspace_id).await?, lock_info(ctx, "")?);
    match &row.lock {
        None => return Err(StateError::NotLocked),
        Some(held) if held.id != own.id() => {
            return Err(StateError::Locked { holder: held.info.clone() });
        }
        Some(_) => {}
    }
    let written = finalize_unsettled(deps, ctx, &row).await?;
    if written.iter().any(|one| matches!(one, Written::Quarantined)) {
        return Ok(false);
    }
    locks::unlock(deps, &StateActor::Person(ctx), workspace_id, &own).await?;
    Ok(true)
}

/// Removes anyone's lock, which only an admin may do. The lock of the caller's own key is released by [`unlock`]: the
/// client has no other command for a lock that an interrupted process left.
#[plumbline_macros::boxed]
pub async fn force_unlock(deps: &Deps, ctx: &Ctx, workspace_id: WorkspaceId) -> Result<bool, StateError> {
    let (row, own) = (find_lockable(deps, ctx, workspace_id).await?, lock_id(ctx)?);
    match &row.lock {
        None => Err(row.workspace_lock.clone().map_or(StateError::NotLocked, StateError::WorkspaceLocked)),
        Some(held) if held.id == own => unlock(deps, ctx, workspace_id).await,
        Some(_) => locks::force_unlock(deps, &StateActor::Person(ctx), workspace_id).await.map(|()| true),
    }
}

/// Whether the lock's holder would go back to an earlier serial or change the lineage, as only `state push -force` does. If
/// so, it also releases the lock: Terraform keeps it after any failed write, although a push has no unsaved changes.
#[plumbline_macros::boxed]
pub async fn refuse_forced(
    deps: &Deps,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
    new: &AnnouncedState<'_>,
) -> Result<bool, StateError> {
    let (row, own) = (find_lockable(deps, ctx, workspace_id).await?, lock_id(ctx)?);
    let verdict =
        judge_succession(row.head.as_ref(), row.accept_next_lineage, new.lineage, new.serial, |head| {
            hex::encode(head.md5).eq_ignore_ascii_case(new.md5)
        });
    let is_refused = row.lock.is_some_and(|held| held.id == own) && matches!(verdict, Verdict::Quarantine(_));
    if is_refused {
        unlock(deps, ctx, workspace_id).await?;
    }
    Ok(is_refused)
}

/// The ID of every lock of this API key, or of this user's sessions. Its generation tells one lock from the next.
pub(super) fn lock_id(ctx: &Ctx) -> Result<String, StateError> {
    let user = ctx.person()?;
    Ok(format!("tfe-{}", ctx.actor.api_key_id().map_or(user.0, |key| key.0)))
}

async fn find_lockable(deps: &Deps, ctx: &Ctx, workspace_id: WorkspaceId) -> Result<StateRow, StateError> {
    ctx.require(Permission::WriteState)?;
    let row = find_row(&deps.db.conn().await?, ctx.scope.unit(), workspace_id).await?;
    require_managed(&row)?;
    Ok(row)
}

fn lock_info(ctx: &Ctx, reason: &str) -> Result<LockInfo, StateError> {
    let info = json!({
        "ID": lock_id(ctx)?,
        "Operation": "cloud block",
        "Info": reason,
        "Who": ctx.actor.name(),
        "Version": "",
        "Created": ctx.now,
        "Path": "",
    });
    Ok(LockInfo::parse(info.to_string().as_bytes())?)
}
