//! SQL of the sweep that starts due runs.

use chrono::{DateTime, Utc};

use crate::formats::ids::{BusinessUnitId, RunId, ScheduleId, UserId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, Tx, from_row};

/// A time that has come.
#[derive(Clone, Copy, Debug)]
pub(super) struct Due {
    pub(super) schedule: ScheduleId,
    pub(super) workspace: WorkspaceId,
    /// With the schedule's id it names the time: whoever moves it on has dealt with it.
    pub(super) due_at: DateTime<Utc>,
    /// The clock that decides.
    pub(super) now: DateTime<Utc>,
}

// In archived units nothing begins. Once one is in use again, its schedules run once and go on.
const DUE: &str = "
    SELECT s.id, s.workspace_id, s.next_due_at, plumbline_now() AS now
    FROM schedules s JOIN business_units unit ON unit.id = s.business_unit_id
    WHERE s.next_due_at <= (SELECT plumbline_now()) AND unit.archived_at IS NULL
    ORDER BY s.next_due_at LIMIT $1";

pub(super) async fn due(query: &impl Query, limit: i64) -> Result<Vec<Due>, DbError> {
    let due = |row: &Row| Due {
        schedule: row.get("id"),
        workspace: row.get("workspace_id"),
        due_at: row.get("next_due_at"),
        now: row.get("now"),
    };
    Ok(query.query(DUE, &[&limit]).await?.iter().map(due).collect())
}

/// What is to be started for a time.
pub(super) struct Claimed {
    pub(super) unit: BusinessUnitId,
    pub(super) name: String,
    pub(super) command: String,
    pub(super) cron: String,
    pub(super) time_zone: String,
    pub(super) last_run_id: Option<RunId>,
    /// The user whose grant the schedule depends on.
    pub(super) grantee: Option<UserId>,
    pub(super) auto_approve: bool,
}

// Whoever has the row locked deals with this time, or edits the schedule: then the next tick looks again.
const CLAIM: &str = "
    SELECT business_unit_id, name, command, cron, time_zone, last_run_id, grantee_id,
        auto_approve
    FROM schedules WHERE id = $1 AND next_due_at = $2 FOR NO KEY UPDATE SKIP LOCKED";

/// Locks a schedule whose time nobody else has dealt with.
pub(super) async fn claim(tx: &Tx<'_>, due: &Due) -> Result<Option<Claimed>, DbError> {
    let Some(row) = tx.query_opt(CLAIM, &[&due.schedule, &due.due_at]).await? else { return Ok(None) };
    Ok(Some(from_row!(Claimed {
        unit: row.get("business_unit_id"),
        name,
        command,
        cron,
        time_zone,
        last_run_id,
        grantee: row.get("grantee_id"),
        auto_approve,
        ..row
    })))
}

const STARTED: &str = "
    UPDATE schedules SET last_due_at = next_due_at, last_refusal = NULL, last_run_id = $3, next_due_at = $4
    WHERE id = $1 AND next_due_at = $2";

/// A run follows from the time; the next one is `next`.
pub(super) async fn started(
    tx: &Tx<'_>,
    due: &Due,
    run: RunId,
    next: Option<DateTime<Utc>>,
) -> Result<(), DbError> {
    tx.execute(STARTED, &[&due.schedule, &due.due_at, &run, &next]).await?;
    Ok(())
}

const REFUSED: &str = "
    UPDATE schedules SET last_due_at = next_due_at, last_refusal = $3, next_due_at = $4
    WHERE id = $1 AND next_due_at = $2";

/// No run follows from the time.
pub(super) async fn refused(
    tx: &Tx<'_>,
    due: &Due,
    why: &str,
    next: Option<DateTime<Utc>>,
) -> Result<(), DbError> {
    tx.execute(REFUSED, &[&due.schedule, &due.due_at, &why, &next]).await?;
    Ok(())
}
