//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::service::{finish_adoption, quarantine, versions};
use super::{Adoption, AdoptionAnswer, AdoptionError, StateError, StateVersionView};
use crate::Deps;
use crate::formats::ids::{QuarantinedStateId, StateUploadId, StateVersionId, WorkspaceId};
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
    Ok(quarantine::promote(deps, ctx, id).await??)
}

/// Makes an old version's content the newest version: the same body with the next serial. Nothing of the history is
/// changed, and nothing in the cloud. Asked again, it answers the version that it made.
pub async fn rollback(deps: &Deps, ctx: &Ctx, id: StateVersionId) -> Result<StateVersionView, StateError> {
    Ok(versions::rollback(deps, ctx, id).await??)
}
