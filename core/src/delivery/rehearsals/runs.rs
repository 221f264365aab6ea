//! Starts the runs of rehearsals, and stores their reports.

use std::time::Duration;

use uuid::Uuid;

use super::{rules, store};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::service::rehearsals as runs;
use crate::formats::ids::{BusinessUnitId, RunId};
use crate::formats::protocol::rehearsals::{Installation, RehearsalReport, Upgrade};
use crate::platform::access::Scope;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Query, Tx};
use crate::targets::variables::VariableError;
use crate::targets::workspaces;

pub(crate) async fn has_due(query: &impl Query, unit: BusinessUnitId) -> Result<bool, DbError> {
    store::has_waiting(query, unit).await
}

/// Starts up to `room` runs in a pool, or outside all pools. The caller holds the lock of the unit's dispatch.
pub(crate) async fn start_due(
    tx: &Tx<'_>,
    deps: &Deps,
    unit: BusinessUnitId,
    pool: Option<Uuid>,
    room: usize,
) -> Result<usize, RunError> {
    let mut started = 0;
    // One at a time, because a run can keep its rehearsal's other workspaces waiting.
    while started < room
        && let Some((rehearsal, upgrade, id)) = store::lock_next(tx, unit, pool).await?
    {
        let workspace =
            workspaces::service::find(tx, Scope::All, id).await?.ok_or(RunError::NotFound("workspace"))?;
        match Box::pin(runs::trigger(tx, deps, &workspace, rehearsal, &upgrade)).await {
            Ok(run) => {
                store::set_run(tx, rehearsal, id, run).await?;
                started += 1;
            }
            Err(RunError::Db(error) | RunError::Variables(VariableError::Db(error))) => {
                return Err(error.into());
            }
            // A run is refused before anything of it is written.
            Err(refusal) => {
                let findings = rules::not_compared("the run could not start", Some(refusal.to_string()));
                store::set_findings(tx, rehearsal, id, &findings).await?;
            }
        }
    }
    Ok(started)
}

pub(crate) async fn get_upgrade(query: &impl Query, run: RunId) -> Result<Upgrade, RunError> {
    Ok(store::find_of_run(query, run).await?.ok_or(RunError::NotFound("rehearsal"))?.1)
}

/// Stores an executor's report, and ends its run.
#[plumbline_macros::boxed]
pub async fn report(deps: &Deps, caller: &ExecutorCaller, report: RehearsalReport) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let doubt = runs::finish(&tx, deps, caller).await?;
    let (id, upgrade) =
        store::find_of_run(&tx, caller.run_id).await?.ok_or(RunError::NotFound("rehearsal"))?;
    let RehearsalReport { installation, mut findings } = report;
    match installation {
        Installation::Skipped => {}
        Installation::Failed => {
            let why =
                String::from_iter(findings.iter().flat_map(|one| one.places.iter().map(String::as_str)));
            store::refuse_unless_installed(&tx, id, &format!("{upgrade} cannot be installed: {why}")).await?;
        }
        Installation::Succeeded => {
            store::set_installed(&tx, id).await?;
            findings = doubt.map_or(findings, |(summary, detail)| rules::not_compared(summary, detail));
        }
    }
    store::set_findings(&tx, id, caller.workspace_id, &findings).await?;
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}
