//! Reads runs for users and for other features. It may import every stage.

mod actions;
pub mod baselines;
pub mod costs;
pub mod downloads;
pub(crate) mod findings;
pub mod held;
pub mod plans;
pub(crate) mod remote;
pub mod review;
pub mod search;
pub mod verdicts;
pub mod views;
pub mod watches;

use crate::Deps;
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{Run, RunError, Step};
use crate::formats::ids::{BusinessUnitId, RunId, WorkspaceId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{DbError, Query};
use crate::targets::workspaces::profiles::Placement;

/// Those of the runs that exist, in no order.
pub(crate) async fn find_all(query: &impl Query, ids: Vec<RunId>) -> Result<Vec<Run>, DbError> {
    store::find_all(query, ids).await
}

/// The workspace of a run of the unit.
pub async fn find_workspace_of(
    query: &impl Query,
    unit: BusinessUnitId,
    id: RunId,
) -> Result<Option<WorkspaceId>, DbError> {
    Ok(store::find(query, Some(unit), id).await?.map(|run| run.run.workspace_id))
}

/// The branch of a run of the unit. For the unmerged code of a pull request, it is the head's ref.
pub async fn find_branch(
    query: &impl Query,
    unit: BusinessUnitId,
    id: RunId,
) -> Result<Option<String>, DbError> {
    store::deployments::find_ref(query, unit, id).await
}

/// The executor profile and the agent pool that a run pinned.
pub(crate) async fn get_placement(query: &impl Query, id: RunId) -> Result<Placement, DbError> {
    store::get_placement(query, id).await
}

/// A run of any business unit, with the settings that it pinned.
pub(crate) async fn find_stored(query: &impl Query, id: RunId) -> Result<Option<StoredRun>, DbError> {
    store::find(query, None, id).await
}

/// The newest run that brought a workspace to a commit as a whole.
pub(crate) async fn find_last_applied(
    query: &impl Query,
    workspace: WorkspaceId,
) -> Result<Option<Run>, DbError> {
    Ok(store::find_last_applied(query, workspace).await?.map(|found| found.run))
}

/// The same for a task that may be about no run.
pub(crate) async fn find_workspace_of_task(
    query: &impl Query,
    unit: BusinessUnitId,
    run: Option<RunId>,
) -> Result<Option<WorkspaceId>, DbError> {
    match run {
        Some(run) => find_workspace_of(query, unit, run).await,
        None => Ok(None),
    }
}

/// The steps of a run, in order.
pub async fn steps(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Vec<Step>, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let stored = store::find(&conn, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    Ok(store::steps::steps(&conn, &stored.run).await?)
}
