//! SQL of executors and tickets.

use super::readers::RunReader;
use super::startup::ExecutorStartup;
use super::{InstanceCaller, InventoryCaller};
use crate::delivery::runs;
use crate::formats::ids::{BusinessUnitId, ExecutorId, RunId, TaskId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, from_row};
use crate::platform::tasks::{Lease, TaskKind};
use crate::provisioning::instances;

const INSERT: &str = "
    WITH executor AS (
        INSERT INTO executors (id, business_unit_id, task_id, lease_token, kind, subject_id, launcher)
        VALUES ($1, $2, $3, $4, $5, $6, $7) RETURNING id, business_unit_id
    )
    INSERT INTO tickets (ticket_hash, business_unit_id, executor_id)
    SELECT $8, executor.business_unit_id, executor.id FROM executor";

/// A new attempt.
pub(super) struct InsertExecutor<'a> {
    pub(super) id: ExecutorId,
    pub(super) unit: BusinessUnitId,
    pub(super) task_id: TaskId,
    pub(super) lease_token: i64,
    pub(super) kind: &'a str,
    pub(super) subject_id: uuid::Uuid,
    pub(super) launcher: &'a str,
    pub(super) ticket_hash: &'a [u8],
}

pub(super) async fn insert(query: &impl Query, new: &InsertExecutor<'_>) -> Result<(), DbError> {
    query
        .execute(
            INSERT,
            &[
                &new.id,
                &new.unit,
                &new.task_id,
                &new.lease_token,
                &new.kind,
                &new.subject_id,
                &new.launcher,
                &new.ticket_hash,
            ],
        )
        .await?;
    Ok(())
}

const SET_HANDLE: &str = "UPDATE executors SET handle = $2 WHERE id = $1";

pub(super) async fn set_handle(query: &impl Query, id: ExecutorId, handle: &str) -> Result<(), DbError> {
    query.execute(SET_HANDLE, &[&id, &handle]).await?;
    Ok(())
}

const STOP: &str = "
    WITH voided AS (
        UPDATE tickets SET voided_at = plumbline_now() WHERE executor_id = $1 AND traded_at IS NULL
    )
    UPDATE executors SET status = 'stopped', stopped_at = plumbline_now(), stop_reason = $2
    WHERE id = $1 AND status <> 'stopped'";

/// Marks an executor as stopped; `false` if it was already.
pub(super) async fn stop(query: &impl Query, id: ExecutorId, reason: &str) -> Result<bool, DbError> {
    Ok(query.execute(STOP, &[&id, &reason]).await? == 1)
}

const COUNT_STOPPED_WITH: &str =
    "SELECT count(*)::int4 FROM executors WHERE task_id = $1 AND starts_with(stop_reason, $2)";

/// How many executors of a task have a stop reason with this prefix.
pub(super) async fn count_stopped_with(
    query: &impl Query,
    task: TaskId,
    prefix: &str,
) -> Result<i32, DbError> {
    Ok(query.query_one(COUNT_STOPPED_WITH, &[&task, &prefix]).await?.get(0))
}

const VOID_UNTRADED: &str = "
    UPDATE tickets SET voided_at = coalesce(voided_at, plumbline_now())
    WHERE executor_id = $1 AND traded_at IS NULL";

/// Voids the ticket of an executor; `false` if it was traded before.
pub(super) async fn void_untraded(query: &impl Query, id: ExecutorId) -> Result<bool, DbError> {
    Ok(query.execute(VOID_UNTRADED, &[&id]).await? == 1)
}

const OF_ATTEMPT: &str = "SELECT id FROM executors WHERE task_id = $1 AND lease_token = $2";

pub(super) async fn find_of_attempt(
    query: &impl Query,
    task: TaskId,
    lease_token: i64,
) -> Result<Option<ExecutorId>, DbError> {
    Ok(query.query_opt(OF_ATTEMPT, &[&task, &lease_token]).await?.map(|row| row.get(0)))
}

const LOCK_TICKET: &str = "
    SELECT k.executor_id, k.business_unit_id, k.nonce_hash, k.traded_at IS NOT NULL AS traded,
           k.voided_at IS NOT NULL AS voided, e.task_id, e.lease_token, e.kind, e.subject_id,
           i.epoch
    FROM tickets k JOIN executors e ON e.id = k.executor_id JOIN installation i ON i.id = 1
    WHERE k.ticket_hash = $1 FOR UPDATE OF k";

/// A ticket as the trade finds it.
pub(super) struct Ticket {
    pub(super) executor_id: ExecutorId,
    pub(super) business_unit_id: BusinessUnitId,
    pub(super) nonce_hash: Option<Vec<u8>>,
    pub(super) traded: bool,
    pub(super) voided: bool,
    pub(super) task_id: TaskId,
    pub(super) lease_token: i64,
    pub(super) epoch: i32,
    /// The run that the attempt is of.
    pub(super) run_id: Option<RunId>,
}

/// `None` for what is no run.
fn run_of(row: &Row) -> Option<RunId> {
    runs::tasks::run_of(TaskKind::parse(row.get("kind"))?, row.get("subject_id"))
}

pub(super) async fn lock_ticket(query: &impl Query, ticket_hash: &[u8]) -> Result<Option<Ticket>, DbError> {
    Ok(query.query_opt(LOCK_TICKET, &[&ticket_hash]).await?.map(|row| {
        from_row!(Ticket {
            executor_id,
            business_unit_id,
            nonce_hash,
            traded,
            voided,
            task_id,
            lease_token,
            epoch,
            run_id: run_of(&row),
            ..row
        })
    }))
}

const FIND_LAUNCHED: &str = "
    SELECT e.id, e.business_unit_id, e.task_id, e.kind, e.subject_id, e.launcher, e.handle,
           k.voided_at IS NOT NULL AS voided
    FROM tickets k JOIN executors e ON e.id = k.executor_id
    WHERE k.ticket_hash = $1";

/// The executor that a ticket was made for.
pub(super) struct Launched {
    pub(super) executor_id: ExecutorId,
    pub(super) business_unit_id: BusinessUnitId,
    pub(super) task_id: TaskId,
    /// The run that the attempt is of.
    pub(super) run_id: Option<RunId>,
    pub(super) launcher: String,
    /// What the platform calls it, once that is recorded.
    pub(super) handle: Option<String>,
    pub(super) voided: bool,
}

pub(super) async fn find_launched(
    query: &impl Query,
    ticket_hash: &[u8],
) -> Result<Option<Launched>, DbError> {
    Ok(query.query_opt(FIND_LAUNCHED, &[&ticket_hash]).await?.map(|row| {
        from_row!(Launched {
            executor_id: row.get("id"),
            business_unit_id,
            task_id,
            run_id: run_of(&row),
            launcher,
            handle,
            voided,
            ..row
        })
    }))
}

const TRADE: &str = "
    WITH ticket AS (
        UPDATE tickets SET traded_at = coalesce(traded_at, plumbline_now()), nonce_hash = $2 WHERE executor_id = $1
    )
    UPDATE executors
    SET status = 'live', token_hash = $3, run_password_hash = $4, traded_at = coalesce(traded_at, plumbline_now()),
        last_seen_at = plumbline_now()
    WHERE id = $1 AND status IN ('launching', 'live')";

pub(super) async fn trade(
    query: &impl Query,
    id: ExecutorId,
    nonce_hash: &[u8],
    token_hash: &[u8],
    run_password_hash: &[u8],
) -> Result<bool, DbError> {
    Ok(query.execute(TRADE, &[&id, &nonce_hash, &token_hash, &run_password_hash]).await? == 1)
}

const BY_TOKEN: &str = "
    SELECT e.id, e.business_unit_id, e.task_id, e.lease_token, e.kind, e.subject_id, r.workspace_id,
           t.id IS NOT NULL AS held
    FROM executors e
    JOIN runs r ON r.id = e.subject_id
    LEFT JOIN tasks t ON t.id = e.task_id AND t.lease_token = e.lease_token AND t.status = 'running'
    WHERE e.token_hash = $1";

/// An executor as its token names it.
pub(super) struct ByToken {
    pub(super) id: ExecutorId,
    pub(super) business_unit_id: BusinessUnitId,
    pub(super) task_id: TaskId,
    pub(super) lease_token: i64,
    pub(super) kind: String,
    pub(super) subject_id: uuid::Uuid,
    pub(super) workspace_id: WorkspaceId,
    pub(super) held: bool,
}

fn by_token(row: &Row) -> ByToken {
    from_row!(ByToken {
        id,
        business_unit_id,
        task_id,
        lease_token,
        kind,
        subject_id,
        workspace_id,
        held,
        ..row
    })
}

pub(super) async fn find_by_token(query: &impl Query, token_hash: &[u8]) -> Result<Option<ByToken>, DbError> {
    Ok(query.query_opt(BY_TOKEN, &[&token_hash]).await?.as_ref().map(by_token))
}

const INSTANCE_BY_TOKEN: &str = "
    SELECT e.id, e.business_unit_id, e.task_id, e.lease_token, e.kind, e.subject_id
    FROM executors e JOIN instances i ON i.id = e.subject_id
    WHERE e.token_hash = $1";

/// The attempt of an instance's task that a token belongs to.
pub(super) async fn find_instance_by_token(
    query: &impl Query,
    token_hash: &[u8],
) -> Result<Option<InstanceCaller>, DbError> {
    let row = query.query_opt(INSTANCE_BY_TOKEN, &[&token_hash]).await?;
    Ok(row.and_then(|row| {
        let kind = TaskKind::parse(row.get("kind"))?;
        Some(InstanceCaller {
            executor_id: row.get("id"),
            business_unit_id: row.get("business_unit_id"),
            lease: Lease { task_id: row.get("task_id"), token: row.get("lease_token") },
            kind,
            operation: instances::tasks::operation_of(kind)?,
            instance_id: row.get("subject_id"),
        })
    }))
}

const INVENTORY_BY_TOKEN: &str = "SELECT id, business_unit_id, task_id, lease_token FROM executors WHERE token_hash = $1 AND kind = ANY ($2)";

/// The attempt of an inventory scan or a self-test that a token belongs to. Both renew and end their lease by the same routes.
pub(super) async fn find_inventory_by_token(
    query: &impl Query,
    token_hash: &[u8],
) -> Result<Option<InventoryCaller>, DbError> {
    let kinds = vec![TaskKind::InventoryKeylessScan.as_str(), TaskKind::SelfTest.as_str()];
    Ok(query.query_opt(INVENTORY_BY_TOKEN, &[&token_hash, &kinds]).await?.map(|row| InventoryCaller {
        executor_id: row.get("id"),
        business_unit_id: row.get("business_unit_id"),
        lease: Lease { task_id: row.get("task_id"), token: row.get("lease_token") },
    }))
}

const COMPLETED: &str =
    "SELECT 1 FROM finished_tasks WHERE id = $1 AND lease_token = $2 AND outcome = 'done'";

/// Whether the attempt with this lease completed its task.
pub(super) async fn has_completed(query: &impl Query, lease: Lease) -> Result<bool, DbError> {
    Ok(query.query_opt(COMPLETED, &[&lease.task_id, &lease.token]).await?.is_some())
}

// Stricter than for the token: nothing is lost if a read is refused, and whoever holds this is not trusted.
const READER: &str = "
    SELECT e.id, e.business_unit_id, e.subject_id, r.workspace_id
    FROM executors e
    JOIN runs r ON r.id = e.subject_id
    JOIN tasks t ON t.id = e.task_id AND t.lease_token = e.lease_token
    WHERE e.run_password_hash = $1 AND e.status = 'live' AND e.stop_requested_at IS NULL
      AND t.status = 'running' AND t.lease_phase = 'live' AND t.lease_expires_at > plumbline_now()
      AND t.attempt_ends_at > plumbline_now() AND t.cancel_requested_at IS NULL";

/// The attempt whose run password has this hash, while it lives.
pub(super) async fn find_reader(
    query: &impl Query,
    run_password_hash: &[u8],
) -> Result<Option<RunReader>, DbError> {
    let row = query.query_opt(READER, &[&run_password_hash]).await?;
    Ok(row.map(|row| {
        from_row!(RunReader {
            executor_id: row.get("id"),
            business_unit_id,
            run_id: RunId(row.get("subject_id")),
            workspace_id,
            ..row
        })
    }))
}

const AGENT_NAMES: &str = "
    SELECT a.name, p.name FROM executors e JOIN agents a ON a.id = e.agent_id JOIN agent_pools p ON p.id = a.pool_id
    WHERE e.id = $1";

/// The names of the agent that started an executor, and of its pool.
pub(super) async fn find_agent_names(
    query: &impl Query,
    id: ExecutorId,
) -> Result<Option<(String, String)>, DbError> {
    Ok(query.query_opt(AGENT_NAMES, &[&id]).await?.map(|row| (row.get(0), row.get(1))))
}

const SEEN: &str = "UPDATE executors SET last_seen_at = plumbline_now() WHERE id = $1";

pub(super) async fn seen(query: &impl Query, id: ExecutorId) -> Result<(), DbError> {
    query.execute(SEEN, &[&id]).await?;
    Ok(())
}

/// The executor profile that a run pinned, with its workspace's name and its business unit's slug.
pub(super) struct Pinned {
    pub(super) executor_profile: String,
    pub(super) name: String,
    pub(super) slug: String,
}

const PINNED: &str = "
    SELECT r.executor_profile, w.name, u.slug
    FROM runs r JOIN workspaces w ON w.id = r.workspace_id JOIN business_units u ON u.id = r.business_unit_id
    WHERE r.id = $1 AND r.executor_profile IS NOT NULL";

pub(super) async fn find_pinned(query: &impl Query, run: RunId) -> Result<Option<Pinned>, DbError> {
    let row = query.query_opt(PINNED, &[&run]).await?;
    Ok(row.map(|row| from_row!(Pinned { executor_profile, name, slug, ..row })))
}

// A temporary cause is of no interest once its task has ended. The inner limit bounds the scan.
const LATEST_STARTUP: &str = "
    SELECT CASE WHEN x.traded_at IS NOT NULL THEN 'connected'
                WHEN x.startup_outlook = 'permanent' OR t.id IS NULL THEN 'failed' ELSE 'waiting' END AS status,
           CASE WHEN x.traded_at IS NULL THEN x.startup_reason END AS reason, x.launched_at
    FROM (SELECT * FROM executors ORDER BY id DESC LIMIT 500) x LEFT JOIN tasks t ON t.id = x.task_id
    WHERE x.agent_id IS NULL AND (x.traded_at IS NOT NULL OR x.startup_outlook <> 'temporary'
                                  OR (x.startup_outlook = 'temporary' AND t.id IS NOT NULL))
    ORDER BY x.id DESC LIMIT 1";

pub(super) async fn find_latest_startup(query: &impl Query) -> Result<Option<ExecutorStartup>, DbError> {
    let row = query.query_opt(LATEST_STARTUP, &[]).await?;
    Ok(row.map(|row| from_row!(ExecutorStartup { status, reason, launched_at, ..row })))
}

// An executor may connect between the platform's answer and this statement. After Plumbline has asked it to stop, the
// platform's reason would only repeat that request.
const SET_STARTUP: &str = "
    UPDATE executors SET startup_reason = $2, startup_outlook = $3
    WHERE id = $1 AND status = 'launching' AND traded_at IS NULL AND stop_requested_at IS NULL
      AND (startup_reason IS DISTINCT FROM $2 OR startup_outlook IS DISTINCT FROM $3)
    RETURNING task_id";

/// Returns the executor's task, if the row has changed.
pub(super) async fn set_startup(
    query: &impl Query,
    id: ExecutorId,
    reason: &str,
    outlook: &str,
) -> Result<Option<TaskId>, DbError> {
    Ok(query.query_opt(SET_STARTUP, &[&id, &reason, &outlook]).await?.map(|row| row.get(0)))
}
