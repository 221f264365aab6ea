//! The right of an executor's attempt to write, and the order in which a run is locked.

use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{RunError, StepPhase};
use crate::formats::ids::RunId;
use crate::formats::protocol::RunPhase;
use crate::platform::access::Scope;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Tx};
use crate::targets::workspaces::{self, Workspace};

/// Refuses an attempt that does not hold its task any more.
pub(crate) fn require_lease(caller: &ExecutorCaller) -> Result<(), RunError> {
    if caller.lease_held { Ok(()) } else { Err(RunError::LeaseLost) }
}

/// Locks workspace, run and the right to write, in this order.
pub(crate) async fn lock(tx: &Tx<'_>, caller: &ExecutorCaller) -> Result<StoredRun, RunError> {
    Ok(lock_both(tx, caller).await?.0)
}

/// The same, with the workspace.
pub(crate) async fn lock_both(
    tx: &Tx<'_>,
    caller: &ExecutorCaller,
) -> Result<(StoredRun, Option<Workspace>), RunError> {
    require_lease(caller)?;
    let workspace = workspaces::service::lock(tx, Scope::All, caller.workspace_id).await?;
    let run = store::lock(tx, Some(caller.business_unit_id), caller.run_id).await?;
    Ok((run.ok_or(RunError::LeaseLost)?, workspace))
}

/// The steps' word for a phase.
pub(crate) fn step_phase(phase: RunPhase) -> StepPhase {
    match phase {
        RunPhase::Plan => StepPhase::Plan,
        RunPhase::Apply => StepPhase::Apply,
    }
}

/// Locks a run and its workspace, in this order: before its task is locked.
pub(crate) async fn lock_subject(tx: &Tx<'_>, id: RunId) -> Result<(), DbError> {
    if let Some(peek) = store::find(tx, None, id).await? {
        workspaces::service::lock(tx, Scope::All, peek.run.workspace_id).await?;
        store::lock(tx, None, id).await?;
    }
    Ok(())
}
