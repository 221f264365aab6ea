//! SQL of schedules.

use chrono::{DateTime, Utc};

use super::model::{LastTime, NewSchedule, Schedule, ScheduledCommand};
use crate::formats::ids::{BusinessUnitId, RunId, ScheduleId, UserId, WorkspaceId};
use crate::formats::runs::RunStatus;
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Param, Query, Row, Tx, from_row};
use crate::platform::page::PageRequest;

macro_rules! columns {
    () => {
        "id, business_unit_id, workspace_id, name, command, cron, time_zone, next_due_at, last_due_at, last_refusal,
         last_run_id, version, created_by, created_at, updated_at, auto_approve,
         (SELECT r.status FROM runs r WHERE r.id = last_run_id) AS last_run_status"
    };
}

/// With the next time alone; what follows it is computed.
fn schedule(row: &Row) -> Result<Schedule, DbError> {
    let next_due_at: Option<DateTime<Utc>> = row.get("next_due_at");
    let refusal: Option<String> = row.get("last_refusal");
    let run_id: Option<RunId> = row.get("last_run_id");
    let due_at: Option<DateTime<Utc>> = row.get("last_due_at");
    Ok(from_row!(Schedule {
        id,
        business_unit_id,
        workspace_id,
        name,
        command: ScheduledCommand::parse(row.get("command"))
            .ok_or_else(|| DbError::Row("schedules.command has an unknown value".into()))?,
        cron,
        time_zone,
        enabled: next_due_at.is_some(),
        auto_approve,
        next_times: next_due_at.into_iter().collect(),
        // The run of an earlier time is not that of one that was refused.
        last: due_at.map(|due_at| LastTime { due_at, run_id: run_id.filter(|_| refusal.is_none()), refusal }),
        last_run_status: row.get::<_, Option<&str>>("last_run_status").and_then(RunStatus::parse),
        version,
        created_by,
        created_at,
        updated_at,
        ..row
    }))
}

const NOW: &str = "SELECT plumbline_now()";

/// The clock that decides when something is due.
pub(super) async fn now(query: &impl Query) -> Result<DateTime<Utc>, DbError> {
    Ok(query.query_one(NOW, &[]).await?.get(0))
}

const COUNT: &str = "SELECT count(*) FROM schedules WHERE workspace_id = $1";

/// Exact while the workspace is locked.
pub(super) async fn count(tx: &Tx<'_>, workspace: WorkspaceId) -> Result<i64, DbError> {
    Ok(tx.query_one(COUNT, &[&workspace]).await?.get(0))
}

/// Where a new schedule belongs, and who makes it.
pub(super) struct Place {
    pub(super) id: ScheduleId,
    pub(super) unit: BusinessUnitId,
    pub(super) workspace: WorkspaceId,
    pub(super) created_by: Option<UserId>,
}

const INSERT: &str = concat!(
    "INSERT INTO schedules (id, business_unit_id, workspace_id, created_by, name, command, cron, time_zone, next_due_at,
                            grantee_id, auto_approve)
     VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11) RETURNING ",
    columns!()
);

/// `next_due_at` is `None` for one that is paused.
pub(super) async fn insert(
    tx: &Tx<'_>,
    place: &Place,
    new: &NewSchedule,
    next_due_at: Option<DateTime<Utc>>,
    grantee: Option<UserId>,
) -> Result<Schedule, DbError> {
    let row = tx
        .query_one(
            INSERT,
            &[
                &place.id,
                &place.unit,
                &place.workspace,
                &place.created_by,
                &new.name,
                &new.command.as_str(),
                &new.cron,
                &new.time_zone,
                &next_due_at,
                &grantee,
                &new.auto_approve,
            ],
        )
        .await?;
    schedule(&row)
}

macro_rules! find {
    ($lock:literal) => {
        concat!(
            "SELECT ",
            columns!(),
            " FROM schedules WHERE id = $1 AND ($2::uuid IS NULL OR business_unit_id = $2)",
            $lock
        )
    };
}

const FIND: &str = find!("");
const LOCK: &str = find!(" FOR NO KEY UPDATE");

pub(super) async fn find(
    query: &impl Query,
    scope: Scope,
    id: ScheduleId,
) -> Result<Option<Schedule>, DbError> {
    query.query_opt(FIND, &[&id, &scope.unit()]).await?.as_ref().map(schedule).transpose()
}

pub(super) async fn lock(tx: &Tx<'_>, scope: Scope, id: ScheduleId) -> Result<Option<Schedule>, DbError> {
    tx.query_opt(LOCK, &[&id, &scope.unit()]).await?.as_ref().map(schedule).transpose()
}

const IS_GRANTED: &str = "SELECT grantee_id IS NOT NULL FROM schedules WHERE id = $1";

/// Whether a locked schedule was last set by a user whose role alone would not have been enough.
pub(super) async fn is_granted(tx: &Tx<'_>, id: ScheduleId) -> Result<bool, DbError> {
    Ok(tx.query_one(IS_GRANTED, &[&id]).await?.get(0))
}

const LIST: &str = concat!(
    "SELECT ",
    columns!(),
    " FROM schedules
      WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND ($2::uuid IS NULL OR workspace_id = $2)
        AND ($3::uuid[] IS NULL OR workspace_id = ANY ($3)) AND ($4::uuid IS NULL OR id < $4)
      ORDER BY id DESC LIMIT $5"
);

/// Of one workspace or of all, and of those only the ones that the caller reaches.
pub(super) async fn list(
    query: &impl Query,
    scope: Scope,
    workspace: Option<WorkspaceId>,
    only: Option<Vec<uuid::Uuid>>,
    page: PageRequest,
) -> Result<Vec<Schedule>, DbError> {
    let params: [&dyn Param; 5] = [&scope.unit(), &workspace, &only, &page.cursor, &(page.limit + 1)];
    query.query(LIST, &params).await?.iter().map(schedule).collect()
}

const UPDATE: &str = concat!(
    "UPDATE schedules
     SET name = $2, command = $3, cron = $4, time_zone = $5, next_due_at = $6, version = version + 1,
         grantee_id = $7, updated_at = plumbline_now(), updated_by = coalesce($8, updated_by),
         command_set_by = CASE WHEN command = $3 THEN command_set_by ELSE $8 END, auto_approve = $9
     WHERE id = $1 RETURNING ",
    columns!()
);

/// Writes a row that is locked.
pub(super) async fn update(
    tx: &Tx<'_>,
    id: ScheduleId,
    new: &NewSchedule,
    next_due_at: Option<DateTime<Utc>>,
    grantee: Option<UserId>,
    editor: Option<UserId>,
) -> Result<Schedule, DbError> {
    let params: [&dyn Param; 9] = [
        &id,
        &new.name,
        &new.command.as_str(),
        &new.cron,
        &new.time_zone,
        &next_due_at,
        &grantee,
        &editor,
        &new.auto_approve,
    ];
    schedule(&tx.query_one(UPDATE, &params).await?)
}

const DELETE: &str = "DELETE FROM schedules WHERE id = $1";

pub(super) async fn delete(tx: &Tx<'_>, id: ScheduleId) -> Result<(), DbError> {
    tx.execute(DELETE, &[&id]).await?;
    Ok(())
}
