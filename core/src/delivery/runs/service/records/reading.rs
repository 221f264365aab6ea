//! Reads one run. Reading what it printed is audited, because that may hold secrets.

use std::time::Duration;

use serde_json::Value;

use super::executor_stops;
use crate::Deps;
use crate::delivery::runs::service::records;
pub use crate::delivery::runs::store::progress::has_begun_apply;
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{Run, RunError, RunStatus, Waiting};
use crate::formats::ids::RunId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::db::{DbError, Query};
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
    Ok(get_with_hold(&conn, ctx, id).await?.run)
}

/// Reads a run, and shows a pause, a freeze or an executor that has not started as the reason it waits.
pub(crate) async fn get_with_hold(query: &impl Query, ctx: &Ctx, id: RunId) -> Result<StoredRun, RunError> {
    let mut stored = store::find(query, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    let run = &mut stored.run;
    if run.waiting.is_none() && run.completed_at.is_none() && run.status != RunStatus::AwaitingApproval {
        // Clients poll this while they follow a run, so both statements share one round trip.
        let (held, delayed) = futures::try_join!(
            tasks::holds::find_reason(query, id.0),
            executor_stops::find_delay(query, id)
        )?;
        run.waiting = held.or(delayed).map(|reason| Waiting { position: 0, reason, blocking_run_id: None });
    }
    Ok(stored)
}

/// Whether the run is the latest plan of an open pull request, which can be approved in advance or rejected.
pub(crate) async fn is_pull_request_plan(query: &impl Query, run: &Run) -> Result<bool, RunError> {
    Ok(run.status == RunStatus::Planned
        && run.pull_request_id.is_some()
        && store::git::is_current_plan(query, run.workspace_id, run.id).await?)
}
