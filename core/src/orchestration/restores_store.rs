//! SQL of the recovery after a restore.

use uuid::Uuid;

use crate::formats::ids::{BusinessUnitId, RunId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, Tx, from_row, word};
use crate::platform::tasks::{ClaimedTask, TaskKind, claimed_from_row, holds};

const VOID_TICKETS: &str = "
    UPDATE tickets SET voided_at = plumbline_now()
    WHERE voided_at IS NULL AND executor_id IN (SELECT id FROM executors WHERE status <> 'stopped')";

// Not marked as stopped: only the platform can say that, and until then an apply must keep its state lock.
const REVOKE_EXECUTORS: &str = "
    UPDATE executors
    SET token_hash = NULL, run_password_hash = NULL, stop_reason = $1,
        stop_requested_at = coalesce(stop_requested_at, plumbline_now())
    WHERE status <> 'stopped'";

/// Revokes the tickets and tokens of all executors that may be alive, and asks the reconciler to stop them.
pub(super) async fn revoke_executors(tx: &Tx<'_>, reason: &str) -> Result<(), DbError> {
    // Tickets first, in the order in which redeeming one takes its locks.
    tx.execute(VOID_TICKETS, &[]).await?;
    tx.execute(REVOKE_EXECUTORS, &[&reason]).await?;
    Ok(())
}

// Launchers identify an executor by task and lease token, and the next few tokens may have been used after the backup.
// The step is random because the same backup may be restored twice.
const SKIP_LEASE_TOKENS: &str = "
    UPDATE tasks SET lease_token = lease_token + 1000 + (random() * 100000)::bigint
    WHERE class <> 'short' AND status = 'queued'";
const RAISE_EPOCH: &str = "UPDATE installation SET epoch = epoch + 1";
const REVOKE_POOL_TOKENS: &str =
    "UPDATE pool_tokens SET revoked_at = plumbline_now() WHERE revoked_at IS NULL";
const DELETE_LOGIN_CODES: &str = "DELETE FROM terraform_login_codes";

/// Invalidates all sessions, API keys, pool tokens and login codes, and the lease tokens that queued tasks would get next.
pub(super) async fn raise_epoch(tx: &Tx<'_>) -> Result<(), DbError> {
    tx.execute(REVOKE_POOL_TOKENS, &[]).await?;
    tx.execute(SKIP_LEASE_TOKENS, &[]).await?;
    tx.execute(RAISE_EPOCH, &[]).await?;
    tx.execute(DELETE_LOGIN_CODES, &[]).await?;
    Ok(())
}

const LIST_TASKS: &str = "
    SELECT id FROM tasks
    WHERE id > $1 AND (kind = ANY ($2) OR (class <> 'short' AND status = 'running'))
    ORDER BY id LIMIT $3";

/// The tasks that an executor holds or that change infrastructure.
pub(super) async fn list_tasks(query: &impl Query, after: Uuid, limit: i64) -> Result<Vec<Uuid>, DbError> {
    let rows = query.query(LIST_TASKS, &[&after, &holds::changing_kinds(), &limit]).await?;
    Ok(rows.iter().map(|row| row.get(0)).collect())
}

const FIND_SUBJECT: &str = "SELECT kind, subject_id FROM tasks WHERE id = $1";

pub(super) async fn find_subject(
    query: &impl Query,
    task: Uuid,
) -> Result<Option<(TaskKind, Uuid)>, DbError> {
    let Some(row) = query.query_opt(FIND_SUBJECT, &[&task]).await? else { return Ok(None) };
    Ok(Some((word(&row, "kind", TaskKind::parse)?, row.get("subject_id"))))
}

/// A queued or running task.
pub(super) struct LockedTask {
    pub(super) task: ClaimedTask,
    pub(super) is_running: bool,
    pub(super) is_cancelled: bool,
}

const LOCK_TASK: &str = "
    SELECT id, lease_token, kind, business_unit_id, subject_id, payload, attempts, attempts_max, traceparent,
           requested_by, NULL::float8 AS waited_seconds, status = 'running' AS is_running,
           cancel_requested_at IS NOT NULL AS is_cancelled
    FROM tasks WHERE id = $1 FOR UPDATE";

pub(super) async fn lock_task(tx: &Tx<'_>, id: Uuid) -> Result<Option<LockedTask>, DbError> {
    let Some(row) = tx.query_opt(LOCK_TASK, &[&id]).await? else { return Ok(None) };
    let task = claimed_from_row(&row)?;
    Ok(Some(from_row!(LockedTask { task: task, is_running, is_cancelled, ..row })))
}

const DEAD_LETTER_QUEUED: &str = "
    WITH gone AS (DELETE FROM tasks WHERE id = $1 AND status = 'queued' RETURNING *)
    INSERT INTO finished_tasks (id, business_unit_id, class, kind, subject_id, payload, priority, outcome, attempts,
        attempts_max, lease_token, dedupe_key, traceparent, requested_by, last_error, replay_of, created_at)
    SELECT id, business_unit_id, class, kind, subject_id, payload, priority, 'dead', attempts,
        attempts_max, lease_token, dedupe_key, traceparent, requested_by, $2, replay_of, created_at
    FROM gone";

pub(super) async fn dead_letter_queued(tx: &Tx<'_>, id: Uuid, error: &str) -> Result<(), DbError> {
    tx.execute(DEAD_LETTER_QUEUED, &[&id, &error]).await?;
    Ok(())
}

const LIST_CHANGING_RUNS: &str = "
    SELECT id FROM runs WHERE id > $1 AND completed_at IS NULL AND command IN ('apply', 'destroy')
    ORDER BY id LIMIT $2";

/// Unfinished runs that could change infrastructure.
pub(super) async fn list_changing_runs(
    query: &impl Query,
    after: Uuid,
    limit: i64,
) -> Result<Vec<RunId>, DbError> {
    Ok(query.query(LIST_CHANGING_RUNS, &[&after, &limit]).await?.iter().map(|row| row.get("id")).collect())
}

/// A workspace or an instance, as a report names it.
pub(super) struct Named {
    pub(super) id: Uuid,
    pub(super) name: String,
    pub(super) business_unit_id: BusinessUnitId,
    pub(super) business_unit: String,
}

fn named(row: &Row) -> Named {
    from_row!(Named { id, name, business_unit_id, business_unit: row.get("slug"), ..row })
}

const LIST_WORKSPACES: &str = "
    SELECT w.id, w.name, w.business_unit_id, u.slug FROM workspaces w JOIN business_units u ON u.id = w.business_unit_id
    WHERE w.id > $1 ORDER BY w.id LIMIT $2";

pub(super) async fn list_workspaces(
    query: &impl Query,
    after: Uuid,
    limit: i64,
) -> Result<Vec<Named>, DbError> {
    Ok(query.query(LIST_WORKSPACES, &[&after, &limit]).await?.iter().map(named).collect())
}

const FIND_WORKSPACE_OF_RUN: &str = "
    SELECT w.id, w.name, w.business_unit_id, u.slug
    FROM runs r JOIN workspaces w ON w.id = r.workspace_id JOIN business_units u ON u.id = w.business_unit_id
    WHERE r.id = $1";

pub(super) async fn find_workspace_of_run(query: &impl Query, run: RunId) -> Result<Option<Named>, DbError> {
    Ok(query.query_opt(FIND_WORKSPACE_OF_RUN, &[&run]).await?.as_ref().map(named))
}

const FIND_INSTANCE: &str = "
    SELECT i.id, i.release_name AS name, i.business_unit_id, u.slug
    FROM instances i JOIN business_units u ON u.id = i.business_unit_id WHERE i.id = $1";

pub(super) async fn find_instance(query: &impl Query, id: Uuid) -> Result<Option<Named>, DbError> {
    Ok(query.query_opt(FIND_INSTANCE, &[&id]).await?.as_ref().map(named))
}

const SET_NEWER_STATE: &str = "UPDATE workspaces SET newer_state_key = $2 WHERE id = $1";

pub(super) async fn set_newer_state(tx: &Tx<'_>, id: WorkspaceId, key: Option<&str>) -> Result<(), DbError> {
    tx.execute(SET_NEWER_STATE, &[&id, &key]).await?;
    Ok(())
}

const LOCK_NEWER_STATE: &str = "SELECT newer_state_key FROM workspaces WHERE id = $1 FOR NO KEY UPDATE";

/// The object key of the newer or missing state that the recovery found for the workspace.
pub(super) async fn lock_newer_state(query: &impl Query, id: WorkspaceId) -> Result<Option<String>, DbError> {
    Ok(query.query_opt(LOCK_NEWER_STATE, &[&id]).await?.and_then(|row| row.get(0)))
}
