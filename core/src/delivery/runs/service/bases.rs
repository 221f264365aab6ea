//! Keeps a pull request from undoing changes that its base commit lacks.
//!
//! A repository sync supersedes the apply runs that the branch has overtaken. For a push that no sync has seen yet, the executor
//! compares the base with the branch before it plans and before it applies.

use super::batches::Batch;
use super::ending::{self, Ending};
use super::notices;
pub(crate) use crate::delivery::runs::store::git::other_holders;
use crate::delivery::runs::store::{StoredRun, git};
use crate::delivery::runs::{EndReason, Run, RunError, rules};
use crate::formats::ids::{IdSource, WorkspaceId};
use crate::formats::notices::{Notice, OUTDATED_BASE_CODE};
use crate::formats::protocol::OUTDATED_BASE;
use crate::platform::access::Actor;
use crate::platform::audit::Action;
use crate::platform::db::{DbError, Query, Tx};

/// Supersedes the pull requests' applies that have not begun, in workspaces whose inputs have changed up to these commits.
/// The caller has locked the workspaces.
pub(crate) async fn supersede_outdated(
    tx: &Tx<'_>,
    batch: &mut Batch,
    tips: Vec<(WorkspaceId, Option<String>)>,
) -> Result<(), DbError> {
    if tips.is_empty() {
        return Ok(());
    }
    let (runs, workspaces): (Vec<_>, Vec<_>) =
        git::applies_on_other_bases(tx, tips).await?.into_iter().unzip();
    if runs.is_empty() {
        return Ok(());
    }
    batch.supersede_unless_begun(tx, runs, OUTDATED_BASE).await?;
    git::release_unused_holds(tx, workspaces, None).await
}

/// Whether the run's executor refused its base as outdated.
pub(super) async fn is_outdated(query: &impl Query, run: &StoredRun) -> Result<bool, DbError> {
    if run.run.base_sha.is_none() || run.apply_begun_at.is_some() {
        return Ok(false);
    }
    let notices = notices::of(query, run.run.id).await?;
    Ok(notices.iter().any(|notice| notice.is_error() && notice.code == OUTDATED_BASE_CODE))
}

/// Ends a run whose executor found the base outdated. The caller has locked the workspace and the run.
pub(super) async fn end_outdated(tx: &Tx<'_>, ids: IdSource, run: &StoredRun) -> Result<(), RunError> {
    git::release_unused_holds(tx, vec![run.run.workspace_id], Some(run.run.id)).await?;
    let ending = Ending {
        to: rules::cancelled_from(run.run.status),
        reason: Some(EndReason::Superseded),
        error: Some(OUTDATED_BASE),
        actor: Actor::System,
        action: Action::RunCancel,
    };
    ending::end(tx, ids, run, &ending).await
}

/// Warns the reviewers of a pull request's plan if another pull request was applied and is not merged yet.
pub(super) async fn warn_of_hold(query: &impl Query, run: &Run) -> Result<(), DbError> {
    let Some(pull_request) = run.pull_request_id else { return Ok(()) };
    let holders = other_holders(query, vec![run.workspace_id], pull_request).await?;
    let Some((_, number)) = holders.first() else { return Ok(()) };
    let summary = format!("This plan would undo pull request {number}, which was applied but is not merged");
    let remedy = format!("Wait until pull request {number} is merged or closed, then comment `plumb plan`.");
    notices::add(query, run.id, &[Notice::warning(OUTDATED_BASE_CODE, summary).remedy(remedy)]).await
}
