//! Reads one run. Reading what it printed is audited, because that may hold secrets.

use std::time::Duration;

use serde_json::Value;

use crate::Deps;
use crate::delivery::runs::service::records;
use crate::delivery::runs::store;
pub use crate::delivery::runs::store::progress::has_begun_apply;
use crate::delivery::runs::{Run, RunError, RunStatus, Waiting};
use crate::formats::ids::RunId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::db::{DbError, Query};
use crate::platform::limits::Limits;
use crate::platform::tasks;

/// How long one entry stands for reading the same thing again.
const NOTED_FOR: Duration = Duration::from_secs(3600);

/// Records that the caller reads something of a run. `what` says what; how far into it is not told.
pub(crate) async fn record(query: &impl Query, run: &Run, ctx: &Ctx, what: Value) -> Result<(), DbError> {
    let entry = records::entry(run, ctx.actor.clone(), Action::RunRead, what);
    audit::service::record_read(query, &entry, NOTED_FOR).await
}

/// One run.
pub async fn get(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Run, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let mut run = store::find(&conn, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?.run;
    explain_waits(&conn, std::slice::from_mut(&mut run), &deps.limits).await?;
    Ok(run)
}

/// Sets `waiting` on the runs that wait for an executor. Returns each run's waiting code, in order.
pub(crate) async fn explain_waits(
    query: &impl Query,
    runs: &mut [Run],
    limits: &Limits,
) -> Result<Vec<Option<&'static str>>, DbError> {
    let mut subjects = Vec::new();
    for run in runs.iter() {
        if run.waiting.is_none() && run.completed_at.is_none() && run.status != RunStatus::AwaitingApproval {
            subjects.push(run.id.0);
        }
    }
    let mut waits = tasks::service::find_waits(query, &subjects, limits).await?;
    let held = runs.iter().filter(|run| run.status == RunStatus::Applying && run.waiting.is_some());
    let unsynced = store::approvals::awaiting_sync(query, held.map(|run| run.id).collect()).await?;
    let explain = |run: &mut Run| match waits.remove(&run.id.0) {
        Some(wait) => {
            run.waiting =
                Some(Waiting { position: wait.position, reason: wait.reason, blocking_run_id: None });
            Some(wait.code)
        }
        None if unsynced.contains(&run.id) => Some("sync"),
        None if run.status == RunStatus::Applying => run.waiting.is_some().then_some("window"),
        None => run.waiting.is_some().then_some("workspace"),
    };
    Ok(runs.iter_mut().map(explain).collect())
}

/// Whether the run is the latest plan of an open pull request, which can be approved in advance or rejected.
pub(crate) async fn is_pull_request_plan(query: &impl Query, run: &Run) -> Result<bool, RunError> {
    Ok(run.status == RunStatus::Planned
        && run.pull_request_id.is_some()
        && store::git::is_current_plan(query, run.workspace_id, run.id).await?)
}
