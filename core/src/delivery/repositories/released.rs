//! Released paths of moved modules, and released functions that only forward to their successors.

use super::service::edit;
use super::{Repository, RepositoryChange, RepositoryError};
use crate::Deps;
pub use crate::delivery::repository_syncs::{observation, sync};
use crate::formats::ids::RepositoryId;
use crate::platform::access::Ctx;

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
