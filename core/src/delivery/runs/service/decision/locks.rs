//! What a person's lock of a workspace does to its runs, in the transaction that locks or unlocks.

use super::{automatic, start_apply};
use crate::Deps;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::ending::{self, cancellation};
use crate::delivery::runs::store::{self, waiting};
use crate::delivery::runs::{RunError, RunStatus};
use crate::formats::ids::{RunId, WorkspaceId};
use crate::platform::access::Scope;
use crate::platform::db::Tx;
use crate::platform::tasks;
use crate::targets::workspaces;

/// The workspace was locked: its run waits again if it has not begun. The caller has locked the workspace.
pub(crate) async fn put_back(tx: &Tx<'_>, id: RunId) -> Result<(), RunError> {
    let Some(run) = store::lock(tx, None, id).await? else { return Ok(()) };
    // A drift repair keeps its workspace: another apply would make its commit outdated. The lock still prevents its apply.
    if run.run.status != RunStatus::Pending || run.run.source() == Source::DriftRepair {
        return Ok(());
    }
    // Its executor has not traded its ticket, or the run would be running.
    cancellation::finish_cancelled(tx, tasks::service::cancel_subject(tx, id.0).await?).await?;
    waiting::wait_again(tx, id).await?;
    workspaces::service::set_active_run(tx, run.run.workspace_id, None).await?;
    Ok(())
}

/// The workspace was unlocked: without a run that goes on the next waiting one begins, and a provably empty plan is approved
/// that was to be. The caller has locked the workspace.
pub async fn resume(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace_id: WorkspaceId,
    active: Option<RunId>,
) -> Result<(), RunError> {
    let Some(active) = active else { return ending::start_waiting(tx, deps, workspace_id).await };
    let Some(run) = store::lock(tx, None, active).await? else { return Ok(()) };
    let is_due = run.run.status == RunStatus::AwaitingApproval && !run.run.cancel_requested;
    if !is_due {
        return Ok(());
    }
    let workspace = workspaces::service::find(tx, Scope::All, workspace_id).await?;
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    match automatic::if_empty(tx, deps, &run, &workspace).await? {
        Some(permit) => start_apply(tx, deps, &run, permit).await,
        None => Ok(()),
    }
}
