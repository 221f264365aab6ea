//! Saved plans (`terraform plan -out`). CI saves plans that it never applies, so such a run stays `planned` without
//! holding its workspace, and takes the workspace with its first approval.

use crate::delivery::runs::remote::is_unconfirmed;
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{Run, RunError, RunStatus};
use crate::formats::protocol::StepStatus;
use crate::platform::db::Tx;
use crate::targets::workspaces::{self, Workspace};

/// Why a saved plan that nobody has confirmed yet cannot take its workspace now.
pub(super) fn find_obstacle(run: &StoredRun, workspace: &Workspace, is_held: bool) -> Option<String> {
    if !is_unconfirmed(&run.run) {
        return None;
    }
    // A run that holds its workspace prevents edits such as a change of cloud account. This one did not.
    if run.remote.is_none_or(|remote| remote.workspace_version != workspace.version) {
        Some("the workspace's settings have changed since; plan again".to_owned())
    } else if let Some(active) = workspace.active_run_id {
        Some(format!("run {active} is active in the workspace; retry when it has ended"))
    } else {
        is_held.then(|| {
            "an applied pull request holds the workspace until it is merged, closed or unlocked".to_owned()
        })
    }
}

/// Makes the run await approval like any other. The caller has locked the workspace and the run, and called
/// [`find_obstacle`].
pub(super) async fn take_workspace(tx: &Tx<'_>, run: &Run) -> Result<(), RunError> {
    if !store::advance(tx, run.id, RunStatus::AwaitingApproval).await? {
        return Err(RunError::IllegalMove { from: run.status, to: RunStatus::AwaitingApproval });
    }
    workspaces::service::set_active_run(tx, run.workspace_id, Some(run.id)).await?;
    Ok(store::steps::set_approval_step(tx, run.id, StepStatus::Running).await?)
}
