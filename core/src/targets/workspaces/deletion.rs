//! Deleting a workspace, and what stands against it.

use serde::{Deserialize, Serialize};
use serde_json::json;

use super::deletion_store::DeletionFacts;
use super::service::{entry, place};
use super::{InvalidField, WorkspaceError};
use super::{deletion_store, former_states_store, store};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, StateStoreId, WorkspaceId};
use crate::formats::runs::RunStatus;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query};
use crate::platform::ports::BlobError;
use crate::targets::state_stores::{self, StateStoreError};

/// The detail of the deletion's audit entry, which is the only record that outlives the workspace.
const LAST_STATE: &str = "last_state";

/// Where a deleted workspace's state stays until retention removes it.
#[derive(Serialize, Deserialize)]
pub(crate) struct LastState {
    pub(crate) key: String,
    /// `None` for the installation's own store.
    pub(crate) store_id: Option<StateStoreId>,
}

/// `None` unless a workspace of the caller's scope was deleted while it had a state.
pub(crate) async fn find_last_state(
    query: &impl Query,
    ctx: &Ctx,
    id: WorkspaceId,
) -> Result<Option<(BusinessUnitId, LastState)>, DbError> {
    let found = audit::service::find_newest(query, ctx, Action::WorkspaceDelete, id).await?;
    Ok(found.and_then(|entry| {
        entry.business_unit_id.zip(LastState::deserialize(&entry.details[LAST_STATE]).ok())
    }))
}

/// Deletes a workspace with its runs and state history. Never destroys what the state names: a workspace whose state
/// has resources, cannot be read or may be outdated needs `force`, unless the state stays in its own backend.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: WorkspaceId, force: bool) -> Result<(), WorkspaceError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    // The state's object is read before the transaction: no network call inside one.
    let seen = {
        let conn = deps.db.conn().await?;
        store::find(&conn, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
        deletion_store::deletion_facts(&conn, id, &ended_statuses()).await?.ok_or(WorkspaceError::NotFound)?
    };
    let has_resources = state_has_resources(deps, &seen).await?;
    deps.db
        .transaction(async |tx| {
            let workspace = store::lock(tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
            business_units::service::require_in_use::<WorkspaceError>(tx, ctx, workspace.business_unit_id)
                .await?;
            deletion_store::lock_state(tx, id).await?;
            let facts = deletion_store::deletion_facts(tx, id, &ended_statuses())
                .await?
                .ok_or(WorkspaceError::NotFound)?;
            if let Some(run_id) = workspace.active_run_id.or(facts.running) {
                return Err(WorkspaceError::RunActive { run_id });
            }
            if let Some(locked) = workspace.locked {
                return Err(WorkspaceError::Locked(locked));
            }
            // Its next upgrade would make everything a second time.
            if facts.is_of_instance {
                return Err(
                    InvalidField::new("id", "belongs to a catalog instance; delete that first").into()
                );
            }
            if facts.state_locked {
                return Err(WorkspaceError::StateLocked);
            }
            if facts.head != seen.head {
                return Err(WorkspaceError::StateMoved);
            }
            // The current state may lack what an apply created, so an empty one proves nothing.
            let has_resources =
                has_resources || workspace.blocked.is_some() || store::has_quarantined_state(tx, id).await?;
            if has_resources && !force && !workspace.backend.is_external() {
                return Err(WorkspaceError::HasResources);
            }
            let approval_rules = deletion_store::approval_rules(tx, id).await?;
            let last_state = deletion_store::last_state(tx, id).await?;
            former_states_store::record(tx, id).await?;
            deletion_store::delete(tx, id).await?;
            let mut details = place(&workspace);
            if !approval_rules.is_empty() {
                details["deleted_approval_rules"] = json!(approval_rules);
            }
            details["force"] = json!(force);
            details["had_resources"] = json!(has_resources);
            if let Some((key, store_id)) = last_state {
                details[LAST_STATE] = json!(LastState { key, store_id });
            }
            audit::service::record(tx, &entry(ctx, Action::WorkspaceDelete, &workspace, details)).await?;
            Ok(())
        })
        .await
}

fn ended_statuses() -> Vec<&'static str> {
    // A plan-only run rests at `planned`: nothing of it is under way.
    let ended = |status: &RunStatus| status.is_terminal() || *status == RunStatus::Planned;
    RunStatus::ALL.into_iter().filter(ended).map(RunStatus::as_str).collect()
}

/// Fails closed: a state that cannot be read counts as one with resources.
async fn state_has_resources(deps: &Deps, facts: &DeletionFacts) -> Result<bool, WorkspaceError> {
    #[derive(serde::Deserialize)]
    struct Resources {
        /// Absent in what a client has encrypted.
        resources: Option<Vec<serde::de::IgnoredAny>>,
    }
    let Some(head) = &facts.head else { return Ok(false) };
    if head.opaque {
        return Ok(true);
    }
    let read = match state_stores::service::opened(deps, head.store_id).await {
        Ok(blobs) => blobs.get(&head.key).await,
        Err(StateStoreError::Store(error)) => Err(error),
        Err(error) => return Err(error.into()),
    };
    let body = match read {
        Ok(body) => body,
        Err(BlobError::NotFound(_)) => return Ok(true),
        // Somebody's own store, perhaps gone for good: with force the workspace can go, too.
        Err(BlobError::StoreMissing { .. } | BlobError::Unusable { .. }) if head.store_id.is_some() => {
            return Ok(true);
        }
        Err(error) => return Err(error.into()),
    };
    let read = serde_json::from_slice::<Resources>(&body).ok();
    Ok(read.and_then(|state| state.resources).is_none_or(|resources| !resources.is_empty()))
}
