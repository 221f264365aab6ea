//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::service::edit;
use super::{Repository, RepositoryChange, RepositoryError};
use crate::Deps;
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
