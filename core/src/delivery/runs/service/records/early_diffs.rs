//! Stores and shows the changes that a run planned without a refresh, until its full plan replaces them.
//!
//! Invariant: no decision, gate or status reads an early diff.

use std::time::Duration;

use serde::Serialize;
use serde_json::json;

use super::{followers, leases, reading};
use crate::Deps;
pub(crate) use crate::delivery::runs::store::early_diffs::of_runs;
use crate::delivery::runs::{Run, RunError, RunOptions, RunStatus, store};
use crate::formats::ids::RunId;
use crate::formats::plans::{EarlyDiff, PlanChange};
use crate::formats::protocol::RunCommand;
use crate::platform::access::{Ctx, Permission};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::grants::{self, Operation};

/// A plan that takes this long is worth a second one without a refresh.
const SLOW_PLAN: Duration = Duration::from_secs(60);

/// `available`: the run is planning, and has an early diff. `suggested`: its plan was slow, and the caller can turn early
/// diffs on for its workspace.
#[derive(Clone, Copy, Debug, Serialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum EarlyDiffStatus {
    Available,
    Suggested,
}

/// Whether the run plans changes of its code after a refresh.
pub(crate) fn is_useful(command: RunCommand, options: &RunOptions) -> bool {
    command != RunCommand::Drift && !options.refresh_only && options.refresh != Some(false)
}

/// Stores an executor's diff, and updates the comments that show its run.
#[plumbline_macros::boxed]
pub async fn report(deps: &Deps, caller: &ExecutorCaller, diff: &EarlyDiff) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let run = leases::lock(&tx, caller).await?;
    if !diff.is_valid() {
        let reason = "must list 1 to 50 changes of at most 256 KiB in total".into();
        return Err(RunError::Invalid { field: "changes".into(), reason });
    }
    if !store::early_diffs::set(&tx, caller.run_id, diff).await? {
        return Err(RunError::IllegalMove { from: run.run.status, to: RunStatus::Planning });
    }
    followers::progressed(&tx, deps.ids, &run).await?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

/// `None` unless the run is planning and has one. Values are omitted unless the caller can read logs.
#[plumbline_macros::boxed]
pub async fn find(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Option<EarlyDiff>, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let run = store::find(&conn, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?.run;
    let mut diff = of_runs(&conn, vec![id]).await?.remove(&id);
    if grants::service::allows(&conn, ctx, run.workspace_id, Operation::ReadLogs).await? {
        reading::record(&conn, &run, ctx, json!({ "early_diff": true })).await?;
    } else {
        diff.iter_mut().flat_map(|diff| &mut diff.changes).for_each(PlanChange::leave_out_values);
    }
    Ok(diff)
}

/// The status of a run that the caller has read.
#[plumbline_macros::boxed]
pub async fn status(deps: &Deps, ctx: &Ctx, run: &Run) -> Result<Option<EarlyDiffStatus>, RunError> {
    if run.status == RunStatus::Planning {
        let exists = store::early_diffs::exists(&deps.db.conn().await?, run.id).await?;
        return Ok(exists.then_some(EarlyDiffStatus::Available));
    }
    // Saves most requests a statement.
    let elapsed = run.planned_at.zip(run.started_at).and_then(|(to, from)| (to - from).to_std().ok());
    let is_suggested = elapsed >= Some(SLOW_PLAN)
        && is_useful(run.command, &run.options)
        && ctx.require(Permission::AdministerWorkspaces).is_ok()
        && store::early_diffs::is_slow_without(&deps.db.conn().await?, run.id, SLOW_PLAN).await?;
    Ok(is_suggested.then_some(EarlyDiffStatus::Suggested))
}
