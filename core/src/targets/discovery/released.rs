//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::Candidate;
use super::rules::{Survey, without_contents};
use super::var_files::Deployment;
#[cfg(feature = "store")]
use {
    super::service::{start_discovery, start_import},
    super::{DiscoverRequest, ImportRequest},
    crate::Deps,
    crate::formats::ids::TaskId,
    crate::platform::{access::Ctx, db::Tx},
    crate::targets::workspaces::WorkspaceError,
};

/// The candidate in one directory, also where discovery would skip it. `None` if there is no code in it.
#[deprecated(note = "it ignores file contents and var files; import the directory by its path instead")]
pub fn candidate_at<'p>(
    files: impl IntoIterator<Item = &'p str>,
    path: &str,
    repository: &str,
) -> Option<Candidate> {
    Survey::new(&without_contents(files), repository).candidate(path, &Deployment::default())
}

/// Asks for the candidates of a repository.
#[cfg(feature = "store")]
pub async fn request_discovery(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    request: DiscoverRequest,
) -> Result<TaskId, WorkspaceError> {
    start_discovery(tx, deps, ctx, request.into()).await
}

/// Asks for workspaces for the named directories, or for all candidates.
#[cfg(feature = "store")]
pub async fn request_import(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    request: ImportRequest,
) -> Result<TaskId, WorkspaceError> {
    start_import(tx, deps, ctx, request.into()).await
}
