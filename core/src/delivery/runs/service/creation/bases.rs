//! Keeps a pull request from undoing changes that its base commit lacks.
//!
//! A repository sync supersedes the apply runs that the branch has overtaken. For a push that no sync has seen yet, the executor
//! compares the base with the branch before it plans and before it applies.

use super::batches::Batch;
pub(crate) use crate::delivery::runs::store::git::other_holders;
use crate::delivery::runs::store::{git, notices};
use crate::formats::ids::WorkspaceId;
use crate::formats::notices::{Notice, OUTDATED_BASE_CODE};
use crate::formats::protocol::OUTDATED_BASE;
use crate::platform::db::{DbError, Tx};

/// Supersedes the pull requests' applies that have not begun and the repeated push runs that await approval, in workspaces
/// whose inputs have changed up to these commits. The caller has locked the workspaces.
pub(crate) async fn supersede_outdated(
    tx: &Tx<'_>,
    batch: &mut Batch,
    tips: Vec<(WorkspaceId, Option<String>)>,
) -> Result<(), DbError> {
    if tips.is_empty() {
        return Ok(());
    }
    batch.supersede(tx, git::outdated_waiting(tx, &tips).await?, "the branch has a newer commit").await?;
    let (runs, workspaces): (Vec<_>, Vec<_>) =
        git::applies_on_other_bases(tx, tips).await?.into_iter().unzip();
    if runs.is_empty() {
        return Ok(());
    }
    for id in batch.supersede_unless_begun(tx, runs, OUTDATED_BASE).await? {
        notices::add(tx, id, &[Notice::error(OUTDATED_BASE_CODE, OUTDATED_BASE)]).await?;
    }
    git::release_unused_holds(tx, workspaces, None).await
}
