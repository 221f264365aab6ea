//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::error::EXTERNAL_STATE;
use super::service::{
    InlineWrite, StateActor, StateBody, WriteOutcome, finish_adoption, locks, quarantine, reads, uploads,
    versions, writes,
};
use super::{
    Adoption, AdoptionAnswer, AdoptionError, LockInfo, StateAccessError, StateError, StateVersionView,
};
use crate::Deps;
use crate::formats::ids::{QuarantinedStateId, StateUploadId, StateVersionId, WorkspaceId};
use crate::formats::protocol::{StateUploadAnswer, StateUploadBegin, StateUploadCommit};
use crate::platform::access::Ctx;

/// Decides again, and makes the uploaded state the head. A repeated commit succeeds and changes nothing.
pub async fn commit_adoption(
    deps: &Deps,
    ctx: &Ctx,
    ids: (WorkspaceId, StateUploadId),
    adoption: &Adoption,
) -> Result<AdoptionAnswer, StateError> {
    finish_adoption(deps, ctx, ids, adoption, false).await.map_err(|error| match error {
        AdoptionError::Held(held) => held.into(),
        AdoptionError::State(error) => error,
    })
}

/// Makes a quarantined body the head. If its serial is not above the head's, it gets the next one.
pub async fn promote(deps: &Deps, ctx: &Ctx, id: QuarantinedStateId) -> Result<StateVersionView, StateError> {
    Ok(quarantine::promote(deps, ctx, id).await.map_err(into_released)??)
}

/// Makes an old version's content the newest version: the same body with the next serial. Nothing of the history is
/// changed, and nothing in the cloud. Asked again, it answers the version that it made.
pub async fn rollback(deps: &Deps, ctx: &Ctx, id: StateVersionId) -> Result<StateVersionView, StateError> {
    Ok(versions::rollback(deps, ctx, id).await.map_err(into_released)??)
}

/// Reads the current state.
pub async fn read(deps: &Deps, actor: &StateActor<'_>, id: WorkspaceId) -> Result<StateBody, StateError> {
    reads::read(deps, actor, id).await.map_err(into_released)
}

/// Acquires the lock. The holder can repeat the request.
pub async fn lock(
    deps: &Deps,
    actor: &StateActor<'_>,
    id: WorkspaceId,
    info: &LockInfo,
) -> Result<(), StateError> {
    locks::lock(deps, actor, id, info).await.map_err(into_released)
}

/// Releases the lock. The last holder can repeat the request.
pub async fn unlock(
    deps: &Deps,
    actor: &StateActor<'_>,
    id: WorkspaceId,
    info: &LockInfo,
) -> Result<(), StateError> {
    locks::unlock(deps, actor, id, info).await.map_err(into_released)
}

/// Removes anyone's lock, unless its executor may still act.
pub async fn force_unlock(deps: &Deps, actor: &StateActor<'_>, id: WorkspaceId) -> Result<(), StateError> {
    locks::force_unlock(deps, actor, id).await.map_err(into_released)
}

/// Writes a state that fits into one request. A quarantined state is stored, and still an error.
pub async fn write_inline(
    deps: &Deps,
    actor: &StateActor<'_>,
    id: WorkspaceId,
    write: &InlineWrite<'_>,
) -> Result<WriteOutcome, StateError> {
    writes::write_inline(deps, actor, id, write).await.map_err(into_released)
}

/// Registers an upload and returns its presigned request.
pub async fn begin_upload(
    deps: &Deps,
    actor: &StateActor<'_>,
    id: WorkspaceId,
    begin: &StateUploadBegin,
) -> Result<StateUploadAnswer, StateError> {
    uploads::begin_upload(deps, actor, id, begin).await.map_err(into_released)
}

/// Makes an upload the current state if its lock is still held, and otherwise quarantines it. Can be repeated.
pub async fn commit_upload(
    deps: &Deps,
    actor: &StateActor<'_>,
    id: WorkspaceId,
    upload: StateUploadId,
) -> Result<StateUploadCommit, StateError> {
    uploads::commit_upload(deps, actor, id, upload).await.map_err(into_released)
}

/// Lets the next write change the lineage.
pub async fn accept_next_lineage(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<(), StateError> {
    quarantine::accept_next_lineage(deps, ctx, id).await.map_err(into_released)
}

fn into_released(error: StateAccessError) -> StateError {
    match error {
        StateAccessError::External => StateError::Invalid(EXTERNAL_STATE),
        StateAccessError::Other(error) => error,
    }
}
