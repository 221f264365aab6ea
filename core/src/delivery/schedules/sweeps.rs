//! What the reconciler does for schedules: it starts what is due.

use std::time::Duration;

use chrono::{DateTime, Utc};

use super::Timing;
use super::model::ScheduledCommand;
use super::sweeps_store::{self, Claimed, Due};
use crate::Deps;
use crate::delivery::runs::scheduled::{self, Scheduled};
use crate::delivery::runs::{self, RunError};
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Tx};
use crate::platform::grants;
use crate::platform::sweep_failures;
use crate::targets::workspaces;

const BATCH: i64 = 200;
const BATCHES_MAX: usize = 10;
const GRANT_LOST: &str =
    "paused, because the user who last saved it may no longer start this run; resume it to take it over";

/// Starts a run for each schedule whose time has come, each in a transaction of its own. What keeps one from running is
/// recorded with it. Returns for how many times something was decided.
pub async fn start_due(deps: &Deps) -> Result<usize, DbError> {
    let (mut decided, mut started) = (0, 0);
    for _ in 0..BATCHES_MAX {
        let limit = sweep_failures::limit(BATCH);
        let batch = sweeps_store::due(&deps.db.conn().await?, limit).await?;
        let is_last = batch.len() < usize::try_from(limit).unwrap_or(usize::MAX);
        for due in &batch {
            let outcome =
                sweep_failures::attempt(format!("schedule {}", due.schedule), tick(deps, due)).await;
            decided += usize::from(matches!(outcome, Some(Outcome::Started | Outcome::Refused)));
            started += usize::from(outcome == Some(Outcome::Started));
        }
        if is_last {
            break;
        }
    }
    if started > 0 {
        deps.waker.wake(Duration::ZERO).await;
    }
    Ok(decided)
}

/// What became of a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    Started,
    Refused,
    /// Another reconciler has dealt with it, or it was edited away.
    Elsewhere,
}

async fn tick(deps: &Deps, due: &Due) -> Result<Outcome, DbError> {
    let why = match start(deps, due).await {
        Ok(outcome) => return Ok(outcome),
        Err(RunError::Db(error)) if error.is_transient() => return Err(error),
        Err(RunError::Db(error)) => {
            tracing::error!(schedule.id = %due.schedule, error = %error, "failed to start a scheduled run");
            "internal error; see the reconciler log".to_owned()
        }
        Err(refusal) => refusal.to_string(),
    };
    // Whatever the attempt had written is rolled back.
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let outcome = match sweeps_store::claim(&tx, due).await? {
        Some(claimed) => refuse(&tx, due, &claimed, &why).await?,
        None => Outcome::Elsewhere,
    };
    tx.commit().await?;
    Ok(outcome)
}

async fn start(deps: &Deps, due: &Due) -> Result<Outcome, RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    // Before the schedule: whoever deletes a workspace locks them in this order, too.
    let Some(workspace) = workspaces::service::lock(&tx, Scope::All, due.workspace).await? else {
        return Ok(Outcome::Elsewhere);
    };
    let Some(claimed) = sweeps_store::claim(&tx, due).await? else { return Ok(Outcome::Elsewhere) };
    let outcome = if has_lost_grant(&tx, due, &claimed).await? {
        // Paused and not skipped: an enabled drift schedule would keep suppressing the unit's drift interval.
        sweeps_store::refused(&tx, due, GRANT_LOST, None).await?;
        Outcome::Refused
    } else if is_busy(&tx, &claimed).await? {
        refuse(&tx, due, &claimed, "the previous scheduled run is still in progress").await?
    } else {
        let run_id = deps.ids.mint();
        sweeps_store::started(&tx, due, run_id, next(due, &claimed)?).await?;
        let command = ScheduledCommand::parse(&claimed.command)
            .ok_or_else(|| DbError::Row("schedules.command has an unknown value".into()))?;
        let asked =
            Scheduled { run_id, schedule_id: due.schedule, name: &claimed.name, command: command.into() };
        scheduled::start(&tx, deps, &workspace, &asked, claimed.auto_approve).await?;
        Outcome::Started
    };
    tx.commit().await?;
    Ok(outcome)
}

async fn has_lost_grant(tx: &Tx<'_>, due: &Due, claimed: &Claimed) -> Result<bool, DbError> {
    let Some((user, command)) = claimed.grantee.zip(ScheduledCommand::parse(&claimed.command)) else {
        return Ok(false);
    };
    let operation = runs::service::operation_for(command.into());
    Ok(!grants::service::user_may(tx, user, due.workspace, operation).await?)
}

async fn is_busy(tx: &Tx<'_>, claimed: &Claimed) -> Result<bool, DbError> {
    match claimed.last_run_id {
        Some(run) => runs::scheduled::is_under_way(tx, claimed.unit, run).await,
        None => Ok(false),
    }
}

async fn refuse(tx: &Tx<'_>, due: &Due, claimed: &Claimed, why: &str) -> Result<Outcome, DbError> {
    // One whose times cannot be read any more rests until somebody edits it.
    sweeps_store::refused(tx, due, why, next(due, claimed).ok().flatten()).await?;
    Ok(Outcome::Refused)
}

/// The first time from now on: what an outage has missed is not made up for.
fn next(due: &Due, claimed: &Claimed) -> Result<Option<DateTime<Utc>>, RunError> {
    let timing = Timing::parse(&claimed.cron, &claimed.time_zone)
        .map_err(|error| RunError::Invalid { field: error.field.into(), reason: error.reason })?;
    Ok(timing.next(due.now))
}
