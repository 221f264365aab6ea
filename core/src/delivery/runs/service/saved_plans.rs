//! Saved plans (`terraform plan -out`). CI saves plans that it never applies, so such a run stays `planned` without
//! holding its workspace, and takes the workspace with its first approval.

use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{Run, RunError, RunStatus};
use crate::formats::protocol::StepStatus;
use crate::platform::db::{Query, Tx};
use crate::targets::workspaces::{self, Workspace};

/// Refuses if the plan cannot take its workspace now. Only reads.
pub(super) async fn check_workspace(
    query: &impl Query,
    run: &StoredRun,
    workspace: &Workspace,
) -> Result<(), RunError> {
    if let Some(blocked) = &workspace.blocked {
        return Err(RunError::WorkspaceBlocked { reason: blocked.reason.clone() });
    }
    // A run that holds its workspace prevents edits such as a change of cloud account. This one did not.
    let obstacle = if run.remote.is_none_or(|remote| remote.workspace_version != workspace.version) {
        "the workspace's settings have changed since; plan again".to_owned()
    } else if let Some(active) = workspace.active_run_id {
        format!("run {active} is active in the workspace; retry when it has ended")
    } else if store::git::is_workspace_held(query, workspace.id).await? {
        "an applied pull request holds the workspace until it is merged, closed or unlocked".to_owned()
    } else {
        return Ok(());
    };
    Err(RunError::Invalid { field: "run".into(), reason: format!("is a saved plan, and {obstacle}") })
}

/// Makes the run await approval like any other. The caller has locked the workspace and the run, and called
/// [`check_workspace`].
pub(super) async fn take_workspace(tx: &Tx<'_>, run: &Run) -> Result<(), RunError> {
    if !store::advance(tx, run.id, RunStatus::AwaitingApproval).await? {
        return Err(RunError::IllegalMove { from: run.status, to: RunStatus::AwaitingApproval });
    }
    workspaces::service::set_active_run(tx, run.workspace_id, Some(run.id)).await?;
    Ok(store::steps::set_approval_step(tx, run.id, StepStatus::Running).await?)
}
