//! Fleet-wide drift checks. A check never holds its workspace, so no other run waits for it.

use super::reports::{self, Stale};
use super::store;
use crate::Deps;
use crate::delivery::runs::{RunError, scheduled};
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Query, Tx};
use crate::targets::variables::VariableError;
use crate::targets::workspaces;

/// How often one dispatch selects further workspaces in place of those that were refused.
const ROUNDS_MAX: usize = 10;

/// Whether a check of the unit is due or requested, and could start.
pub(crate) async fn has_due(query: &impl Query, _deps: &Deps, unit: BusinessUnitId) -> Result<bool, DbError> {
    store::fleet::has_due(query, unit).await
}

/// Starts at most `room` due checks of one agent pool, or of the workspaces without a pool. Returns how many. The caller holds
/// [`crate::platform::tasks::background::lock`].
pub async fn start_due(
    tx: &Tx<'_>,
    deps: &Deps,
    unit: BusinessUnitId,
    pool: Option<uuid::Uuid>,
    room: i64,
) -> Result<usize, RunError> {
    let (mut started, mut left) = (0, room);
    for _ in 0..ROUNDS_MAX {
        if left <= 0 {
            break;
        }
        let mut has_refusal = false;
        for id in store::fleet::lock_due(tx, unit, pool, left).await? {
            if start(tx, deps, id).await? {
                started += 1;
                left -= 1;
            } else {
                has_refusal = true;
            }
        }
        if !has_refusal {
            break;
        }
    }
    Ok(started)
}

/// Returns `false` if the run was refused. That counts as an attempt, so the workspace waits for its next interval.
async fn start(tx: &Tx<'_>, deps: &Deps, id: WorkspaceId) -> Result<bool, RunError> {
    let workspace =
        workspaces::service::find(tx, Scope::All, id).await?.ok_or(RunError::NotFound("workspace"))?;
    store::reports::set_attempted(tx, &workspace, None).await?;
    match Box::pin(scheduled::trigger_drift_check(tx, deps, &workspace)).await {
        Ok(()) => Ok(true),
        Err(RunError::Db(error) | RunError::Variables(VariableError::Db(error))) => Err(error.into()),
        // A run is refused before anything of it is written.
        Err(refusal) => {
            tracing::warn!(workspace.id = %id, error = %refusal, "a drift check could not start");
            reports::mark_stale(tx, &workspace, Stale::NotStarted).await?;
            Ok(false)
        }
    }
}
