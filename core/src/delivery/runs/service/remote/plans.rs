//! What differs when the plan of a remote run is stored.

use crate::Deps;
use crate::delivery::runs::service::{ending, reports};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{Run, RunError, RunStatus};
use crate::formats::protocol::StepStatus;
use crate::platform::db::Tx;
use crate::targets::workspaces::Workspace;

/// The next status of any run whose plan was just stored and has passed its gates.
pub(in crate::delivery::runs::service) async fn next_status(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    workspace: &Workspace,
) -> Result<RunStatus, RunError> {
    if !run.run.command.mutates() || run.is_saved_plan() {
        return Ok(RunStatus::Planned);
    }
    if run.remote.is_none() {
        return Ok(RunStatus::AwaitingApproval);
    }
    // Terraform exits after a plan without changes, so nobody would confirm it and it would keep the workspace.
    let planned = store::find(tx, None, run.run.id).await?.ok_or(RunError::NotFound("run"))?.run;
    let goes_on = planned.has_changes != Some(false)
        || (workspace.locked.is_none() && reports::approves_itself(tx, deps, &planned).await?);
    Ok(if goes_on { RunStatus::AwaitingApproval } else { RunStatus::Planned })
}

/// Frees the workspace of an apply run that [`next_status`] has ended.
pub(in crate::delivery::runs::service) async fn release_if_ended(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &Run,
) -> Result<(), RunError> {
    if run.command.mutates() && run.completed_at.is_some() {
        store::steps::close_steps(tx, run.id, StepStatus::Succeeded, StepStatus::Skipped).await?;
        ending::release_workspace(tx, deps.ids, run.workspace_id, run.id).await?;
    }
    Ok(())
}
