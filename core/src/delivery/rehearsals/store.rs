//! SQL of rehearsals.

use std::time::Duration;

use serde::de::DeserializeOwned;
use serde_json::json;
use tokio_postgres::types::Json;
use uuid::Uuid;

use super::model::{Candidate, Entry};
use super::{Rehearsal, RehearsalStatus};
use crate::delivery::runs::RunStatus;
use crate::formats::ids::{BusinessUnitId, RunId, WorkspaceId};
use crate::formats::protocol::rehearsals::{RehearsalFinding, Upgrade};
use crate::platform::db::{DbError, Query, Row, Tx, from_row, word};
use crate::platform::page::PageRequest;

const CANDIDATES: &str = "
    SELECT w.id, r.module_usage AS usage, w.execution_mode = 'local' AS is_local, w.repo_url <> '' AS has_repository,
           w.state_mode = 'external' OR t.head_version_id IS NOT NULL AND t.head_resource_count IS DISTINCT FROM 0 AS may_have_state,
           coalesce(a.plan_role_arn <> a.apply_role_arn, false) AS has_plan_role
    FROM workspaces w
    LEFT JOIN runs r ON r.id = w.module_usage_run_id AND w.execution_mode <> 'local'
    LEFT JOIN tfstates t ON t.workspace_id = w.id
    LEFT JOIN aws_accounts a ON a.business_unit_id = w.business_unit_id AND a.account_id = w.aws_account_id
    WHERE w.business_unit_id = $1 AND w.kind = 'terraform' AND w.proposed_by IS NULL
      AND (w.instance_id IS NULL OR w.instance_id IN (SELECT id FROM instances WHERE status <> 'deleted'))";

pub(super) async fn list_candidates(
    query: &impl Query,
    unit: BusinessUnitId,
) -> Result<Vec<Candidate>, DbError> {
    let read = |row: &Row| {
        Ok(from_row!(Candidate {
            id,
            usage: parsed(row, "usage")?,
            is_local,
            has_repository,
            may_have_state,
            has_plan_role,
            ..row
        }))
    };
    query.query(CANDIDATES, &[&unit]).await?.iter().map(read).collect()
}

// The join leaves out a workspace that was deleted since it was selected.
const INSERT: &str = "
    WITH inserted AS (INSERT INTO rehearsals (id, business_unit_id, upgrade) VALUES ($1, $2, $3))
    INSERT INTO rehearsal_workspaces (rehearsal_id, business_unit_id, workspace_id, findings)
    SELECT $1, $2, w.id, nullif(entry -> 1, 'null')
    FROM jsonb_array_elements($4) entry JOIN workspaces w ON w.id = (entry ->> 0)::uuid ORDER BY w.id FOR KEY SHARE OF w";

/// A workspace with findings gets no run.
pub(super) async fn insert(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    id: Uuid,
    upgrade: &Upgrade,
    entries: Vec<(WorkspaceId, Option<Vec<RehearsalFinding>>)>,
) -> Result<(), DbError> {
    tx.execute(INSERT, &[&id, &unit, &json!(upgrade), &json!(entries)]).await.map(drop)
}

/// Whether the row `e` of the rehearsal `h` waits for its run.
macro_rules! is_waiting {
    () => {
        "(e.run_id IS NULL AND e.findings IS NULL AND NOT h.is_cancelled AND h.refusal IS NULL)"
    };
}

/// Whether it waits, or its run has not ended.
macro_rules! is_pending {
    () => {
        concat!(
            "(",
            is_waiting!(),
            " OR e.findings IS NULL AND (SELECT completed_at IS NULL FROM runs WHERE id = e.run_id) IS TRUE)"
        )
    };
}

const LIST: &str = concat!(
    "SELECT h.id, h.business_unit_id, h.upgrade, h.refusal, h.created_at, counted.*,
            CASE WHEN h.refusal IS NOT NULL THEN 'refused' WHEN h.is_cancelled THEN 'cancelled'
                 WHEN pending_count > 0 THEN 'running' ELSE 'finished' END AS status
     FROM (SELECT * FROM rehearsals
           WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND ($2::uuid IS NULL OR id = $2) AND ($3::uuid IS NULL OR id < $3)
           ORDER BY id DESC LIMIT $4) h,
          LATERAL (SELECT count(*) AS workspace_count, count(*) FILTER (WHERE ",
    is_pending!(),
    ") AS pending_count FROM rehearsal_workspaces e WHERE e.rehearsal_id = h.id) counted
     ORDER BY h.id DESC"
);

/// One more than a page holds, if there is one.
pub(super) async fn list(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    only: Option<Uuid>,
    page: PageRequest,
) -> Result<Vec<(BusinessUnitId, Rehearsal)>, DbError> {
    let read = |row: &Row| {
        let rehearsal = from_row!(Rehearsal {
            id,
            upgrade: upgrade(row)?,
            status: word(row, "status", RehearsalStatus::parse)?,
            refusal,
            workspace_count,
            pending_count,
            created_at,
            ..row
        });
        Ok((row.get("business_unit_id"), rehearsal))
    };
    query.query(LIST, &[&unit, &only, &page.cursor, &(page.limit + 1)]).await?.iter().map(read).collect()
}

pub(super) async fn find(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: Uuid,
) -> Result<Option<(BusinessUnitId, Rehearsal)>, DbError> {
    Ok(list(query, unit, Some(id), PageRequest { limit: 1, cursor: None }).await?.pop())
}

const ENTRIES: &str = concat!(
    "SELECT w.id, e.run_id, e.findings, r.status AS run_status, r.error AS run_error, ",
    is_pending!(),
    " AS is_pending,
            CASE WHEN count(*) OVER (PARTITION BY w.name) > 1 THEN w.name || '@' || w.environment ELSE w.name END AS name
     FROM rehearsals h JOIN rehearsal_workspaces e ON e.rehearsal_id = h.id JOIN workspaces w ON w.id = e.workspace_id
     LEFT JOIN runs r ON r.id = e.run_id
     WHERE h.id = $1 ORDER BY w.name, w.environment, w.id"
);

/// Sorted by name.
pub(super) async fn list_entries(query: &impl Query, id: Uuid) -> Result<Vec<Entry>, DbError> {
    let read = |row: &Row| {
        let run_status = row.get::<_, Option<&str>>("run_status").and_then(RunStatus::parse);
        let findings = parsed(row, "findings")?;
        Ok(from_row!(Entry {
            id,
            name,
            run_id,
            findings: findings,
            is_pending,
            run_status: run_status,
            run_error,
            ..row
        }))
    };
    query.query(ENTRIES, &[&id]).await?.iter().map(read).collect()
}

const HAS_WAITING: &str = concat!(
    "SELECT FROM rehearsals h JOIN rehearsal_workspaces e ON e.rehearsal_id = h.id
     WHERE h.business_unit_id = $1 AND e.business_unit_id = $1 AND ",
    is_waiting!(),
    " LIMIT 1"
);

pub(super) async fn has_waiting(query: &impl Query, unit: BusinessUnitId) -> Result<bool, DbError> {
    Ok(query.query_opt(HAS_WAITING, &[&unit]).await?.is_some())
}

// Until a version has been installed once, a rehearsal has one run in each pool, so an offline pool delays only its own.
const LOCK_NEXT: &str = concat!(
    "SELECT h.id, h.upgrade, e.workspace_id
     FROM rehearsals h JOIN rehearsal_workspaces e ON e.rehearsal_id = h.id JOIN workspaces w ON w.id = e.workspace_id
     WHERE e.business_unit_id = $1 AND w.pool_id IS NOT DISTINCT FROM $2 AND ",
    is_waiting!(),
    " AND (SELECT archived_at IS NULL FROM business_units WHERE id = $1)
       AND (h.is_installed OR h.id NOT IN (
           SELECT other.rehearsal_id FROM runs r JOIN rehearsal_workspaces other ON other.run_id = r.id
           WHERE r.business_unit_id = $1 AND r.status IN ('pending', 'running', 'planning') AND r.command = 'plan'
             AND r.trigger_source = 'rehearsal' AND r.pool_id IS NOT DISTINCT FROM $2))
     ORDER BY e.rehearsal_id, e.workspace_id LIMIT 1 FOR NO KEY UPDATE OF w SKIP LOCKED"
);

/// Locks the next workspace of the oldest rehearsal.
pub(super) async fn lock_next(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    pool: Option<Uuid>,
) -> Result<Option<(Uuid, Upgrade, WorkspaceId)>, DbError> {
    let row = tx.query_opt(LOCK_NEXT, &[&unit, &pool]).await?;
    row.map(|row| Ok((row.get("id"), upgrade(&row)?, row.get("workspace_id")))).transpose()
}

const OF_RUN: &str = "SELECT h.id, h.upgrade FROM rehearsal_workspaces e JOIN rehearsals h ON h.id = e.rehearsal_id WHERE e.run_id = $1";

pub(super) async fn find_of_run(query: &impl Query, run: RunId) -> Result<Option<(Uuid, Upgrade)>, DbError> {
    query.query_opt(OF_RUN, &[&run]).await?.map(|row| Ok((row.get("id"), upgrade(&row)?))).transpose()
}

const SET_RUN: &str =
    "UPDATE rehearsal_workspaces SET run_id = $3 WHERE rehearsal_id = $1 AND workspace_id = $2";

pub(super) async fn set_run(
    tx: &Tx<'_>,
    id: Uuid,
    workspace: WorkspaceId,
    run: RunId,
) -> Result<(), DbError> {
    tx.execute(SET_RUN, &[&id, &workspace, &run]).await.map(drop)
}

const SET_FINDINGS: &str =
    "UPDATE rehearsal_workspaces SET findings = $3 WHERE rehearsal_id = $1 AND workspace_id = $2";

pub(super) async fn set_findings(
    tx: &Tx<'_>,
    id: Uuid,
    workspace: WorkspaceId,
    findings: &[RehearsalFinding],
) -> Result<(), DbError> {
    tx.execute(SET_FINDINGS, &[&id, &workspace, &json!(findings)]).await.map(drop)
}

const SET_INSTALLED: &str = "UPDATE rehearsals SET is_installed = true WHERE id = $1 AND NOT is_installed";

pub(super) async fn set_installed(tx: &Tx<'_>, id: Uuid) -> Result<(), DbError> {
    tx.execute(SET_INSTALLED, &[&id]).await.map(drop)
}

const REFUSE: &str = "UPDATE rehearsals SET refusal = $2 WHERE id = $1 AND NOT is_installed";

pub(super) async fn refuse_unless_installed(tx: &Tx<'_>, id: Uuid, refusal: &str) -> Result<(), DbError> {
    tx.execute(REFUSE, &[&id, &refusal]).await.map(drop)
}

const SET_CANCELLED: &str = "UPDATE rehearsals SET is_cancelled = true WHERE id = $1";

pub(super) async fn set_cancelled(tx: &Tx<'_>, id: Uuid) -> Result<(), DbError> {
    tx.execute(SET_CANCELLED, &[&id]).await.map(drop)
}

const DELETE_OLDER: &str =
    "DELETE FROM rehearsals WHERE created_at < plumbline_now() - make_interval(secs => $1) RETURNING id";

pub(super) async fn delete_older(query: &impl Query, age: Duration) -> Result<usize, DbError> {
    Ok(query.query(DELETE_OLDER, &[&age.as_secs_f64()]).await?.len())
}

fn upgrade(row: &Row) -> Result<Upgrade, DbError> {
    Ok(row.try_get::<_, Json<_>>("upgrade")?.0)
}

fn parsed<T: DeserializeOwned>(row: &Row, column: &str) -> Result<Option<T>, DbError> {
    Ok(row.try_get::<_, Option<Json<T>>>(column)?.map(|json| json.0))
}
