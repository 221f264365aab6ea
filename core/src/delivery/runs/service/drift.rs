//! What a look for drift says of its workspace.

use super::{approvals, reports};
use crate::Deps;
use crate::delivery::notifications::{self, News};
use crate::delivery::runs::store::StoredRun;
use crate::delivery::runs::{RunError, rules};
use crate::platform::access::Scope;
use crate::platform::db::{Query, Tx};
use crate::targets::workspaces::{self, DriftStatus, Workspace};

/// Keeps what a look has found, if it saw one state of things, and tells of drift that is new. Else the last good look
/// stands, in doubt. The caller has locked workspace and run.
pub(super) async fn conclude(tx: &Tx<'_>, deps: &Deps, run: &StoredRun) -> Result<(), RunError> {
    let workspace = workspaces::service::find(tx, Scope::All, run.run.workspace_id)
        .await?
        .ok_or(RunError::NotFound("workspace"))?;
    let found = match rules::drift_in(run.run.plan_summary.as_ref()) {
        Some(found) if !was_disturbed(tx, run, &workspace).await? => found,
        _ => return Ok(workspaces::drift::doubt(tx, workspace.id).await?),
    };
    workspaces::drift::record(tx, workspace.id, found).await?;
    if found == DriftStatus::Drifted && workspace.drift_status != DriftStatus::Drifted {
        notifications::service::announce(tx, deps.ids, &run.run, News::Drifted).await?;
    }
    Ok(())
}

/// Whether somebody has changed things during the look, which then compared an old state with new things.
async fn was_disturbed(query: &impl Query, run: &StoredRun, workspace: &Workspace) -> Result<bool, RunError> {
    let applying = match workspace.active_run_id {
        Some(active) => reports::has_begun_apply(query, active).await?,
        None => false,
    };
    Ok(applying || matches!(approvals::check_not_stale(query, run).await, Err(RunError::StalePlan { .. })))
}
