//! SQL of agents and their executors.

use std::time::Duration;

use serde_json::json;
use uuid::Uuid;

use super::{AgentCaller, PoolCaller};
use crate::formats::ids::{BusinessUnitId, ExecutorId, RunId};
use crate::formats::protocol::agents::{Description, Origin, Platform};
use crate::platform::db::{DbError, Param, Query, Row, Tx, from_row};
use crate::platform::tasks::Lease;

const FIND_POOL: &str = "
    SELECT k.id, k.pool_id, k.business_unit_id, p.name FROM pool_tokens k JOIN agent_pools p ON p.id = k.pool_id
    WHERE k.token_hash = $1 AND k.revoked_at IS NULL";

pub(super) async fn find_pool(query: &impl Query, token_hash: &[u8]) -> Result<Option<PoolCaller>, DbError> {
    Ok(query.query_opt(FIND_POOL, &[&token_hash]).await?.map(|row| PoolCaller {
        token_id: row.get("id"),
        pool_id: row.get("pool_id"),
        pool_name: row.get("name"),
        unit: row.get("business_unit_id"),
    }))
}

const LOCK_POOL: &str =
    "SELECT 1 FROM agent_pools WHERE id = $1 AND ($2::jsonb IS NULL OR platform = $2) FOR NO KEY UPDATE";
// A separate statement, so that it sees a revocation that held the lock.
const IS_VALID: &str = "SELECT 1 FROM pool_tokens WHERE id = $1 AND revoked_at IS NULL";

/// Returns whether the token is valid and the pool has the platform, if given. Both then hold until the transaction ends.
pub(super) async fn lock_pool(
    tx: &Tx<'_>,
    pool: Uuid,
    token: Uuid,
    platform: Option<&Platform>,
) -> Result<bool, DbError> {
    let platform = platform.map(|platform| json!(platform));
    let is_locked = tx.query_opt(LOCK_POOL, &[&pool, &platform]).await?.is_some();
    Ok(is_locked && tx.query_opt(IS_VALID, &[&token]).await?.is_some())
}

const FIND_PLATFORM: &str = "
    SELECT platform FROM agent_pools
    WHERE id = $1 AND platform IS NOT NULL
      AND (EXISTS (SELECT 1 FROM pool_presence v JOIN agents a ON a.id = v.agent_id
                   WHERE v.pool_id = $1 AND a.secret_hash IS DISTINCT FROM $2 AND v.is_online)
           OR EXISTS (SELECT 1 FROM tasks WHERE pool_id = $1 AND status = 'running')
           OR EXISTS (SELECT 1 FROM runs WHERE pool_id = $1 AND completed_at IS NULL AND plan_sha256 IS NOT NULL))";

/// The pool's platform, while a running attempt, a saved plan or an online agent other than the caller depends on it.
pub(super) async fn find_platform(
    query: &impl Query,
    pool: Uuid,
    caller_hash: Option<Vec<u8>>,
) -> Result<Option<Platform>, DbError> {
    query.query_opt(FIND_PLATFORM, &[&pool, &caller_hash]).await?.as_ref().map(platform).transpose()
}

fn platform(row: &Row) -> Result<Platform, DbError> {
    serde_json::from_value(row.get("platform")).map_err(|error| DbError::Row(error.to_string()))
}

const REGISTER: &str = "
    WITH pool AS (UPDATE agent_pools SET platform = $9 WHERE id = $3)
    INSERT INTO agents (id, business_unit_id, pool_id, token_id, secret_hash, name, version, platform, profiles, slots, protocol)
    VALUES (coalesce((SELECT id FROM agents WHERE pool_id = $3 AND secret_hash IN ($5, $6) LIMIT 1), $1),
            $2, $3, $4, $5, $7, $8, $9, $10, $11, $12)
    ON CONFLICT (id) DO UPDATE
    SET token_id = $4, secret_hash = $5, platform = $9, slots = $11, protocol = $12, last_seen_at = plumbline_now(),
        stopped_at = NULL
    RETURNING id";

/// Adds an agent, or updates the pool's agent that has the new or the previous secret. Returns its ID.
pub(super) async fn register(
    tx: &Tx<'_>,
    pool: &PoolCaller,
    id: Uuid,
    agent: &Description,
    (new_hash, previous_hash): (Vec<u8>, Vec<u8>),
) -> Result<Uuid, DbError> {
    let (platform, slots) = (json!(agent.platform), i32::from(agent.slots));
    let params: [&dyn Param; 12] = [
        &id,
        &pool.unit,
        &pool.pool_id,
        &pool.token_id,
        &new_hash,
        &previous_hash,
        &agent.name,
        &agent.version,
        &platform,
        &agent.profiles,
        &slots,
        &i64::from(agent.protocol),
    ];
    Ok(tx.query_one(REGISTER, &params).await?.get(0))
}

const FIND_AGENT: &str = "
    SELECT a.id, a.pool_id, a.token_id, a.name, a.version, a.platform, a.profiles, a.slots, a.protocol,
           a.stopped_at IS NOT NULL OR a.last_seen_at <= plumbline_now() - make_interval(secs => $2) AS is_contact_due,
           EXISTS (SELECT 1 FROM executors x WHERE x.agent_id = a.id AND x.status <> 'stopped') AS has_executors,
           (SELECT t.id FROM tasks t
            WHERE t.pool_id = a.pool_id AND t.status = 'queued' AND t.run_after <= (SELECT plumbline_now())
              AND (t.profile IS NULL OR t.profile = ANY (a.profiles)) AND NOT q.held_kinds @> ARRAY[t.kind]
              AND (t.attempts = 0 OR NOT yields_retry(a.id, t.id))
            ORDER BY t.priority, t.run_after, t.id LIMIT 1) IS NOT NULL AS has_due_tasks,
           (p.claimed_by = a.id::text AND p.claimed_at > plumbline_now() - make_interval(secs => $3)) IS TRUE
               AS has_claimed_lately
    FROM agents a JOIN pool_tokens k ON k.id = a.token_id JOIN agent_pools p ON p.id = a.pool_id
    LEFT JOIN queue_units q ON q.business_unit_id = a.business_unit_id AND q.class = 'agent'
    WHERE a.secret_hash = $1 AND k.revoked_at IS NULL AND a.platform = p.platform";

pub(super) async fn find_agent(
    query: &impl Query,
    secret_hash: &[u8],
    contact_period: Duration,
    claimed_within: Duration,
) -> Result<Option<AgentCaller>, DbError> {
    let (contact, claimed) = (contact_period.as_secs_f64(), claimed_within.as_secs_f64());
    let Some(row) = query.query_opt(FIND_AGENT, &[&secret_hash, &contact, &claimed]).await? else {
        return Ok(None);
    };
    Ok(Some(from_row!(AgentCaller {
        id,
        pool_id,
        token_id,
        stored: from_row!(Description {
            name,
            version,
            protocol: u32::try_from(row.get::<_, i64>("protocol")).unwrap_or(0),
            platform: platform(&row)?,
            profiles,
            slots: u16::try_from(row.get::<_, i32>("slots")).unwrap_or(0),
            ..row
        }),
        is_contact_due,
        has_executors,
        has_due_tasks,
        has_claimed_lately,
        ..row
    })))
}

const RECORD_CONTACT: &str = "
    UPDATE agents
    SET name = $2, version = $3, profiles = $4, slots = $5, protocol = $6, last_seen_at = plumbline_now(), stopped_at = NULL
    WHERE id = $1";

pub(super) async fn record_contact(query: &impl Query, id: Uuid, agent: &Description) -> Result<(), DbError> {
    let slots = i32::from(agent.slots);
    let params: [&dyn Param; 6] =
        [&id, &agent.name, &agent.version, &agent.profiles, &slots, &i64::from(agent.protocol)];
    query.execute(RECORD_CONTACT, &params).await.map(drop)
}

const SET_AGENT: &str =
    "UPDATE executors SET agent_id = $2, agent_name = (SELECT name FROM agents WHERE id = $2) WHERE id = $1";

pub(super) async fn set_agent(tx: &Tx<'_>, id: ExecutorId, agent: Uuid) -> Result<(), DbError> {
    tx.execute(SET_AGENT, &[&id, &agent]).await.map(drop)
}

/// An agent's executor that may act.
pub(super) struct Executor {
    pub(super) id: ExecutorId,
    pub(super) lease: Lease,
    pub(super) handle: Option<String>,
    pub(super) profile: Option<String>,
    pub(super) holds_task: bool,
    pub(super) is_redeemed: bool,
    /// Set while the ticket can be redeemed for the first time.
    pub(super) open_ticket_hash: Option<Vec<u8>>,
    pub(super) was_missing: bool,
    /// The time since its launch, while it is expected to connect.
    pub(super) starting_for: Option<Duration>,
}

// Not ordered by ID alone, for which the planner could walk all executors.
const LIST_EXECUTORS: &str = "
    SELECT x.id, x.task_id, x.lease_token, x.handle, t.profile, t.id IS NOT NULL AS holds_task,
           x.traded_at IS NOT NULL AS is_redeemed, x.missing_since IS NOT NULL AS was_missing,
           (SELECT k.ticket_hash FROM tickets k
            WHERE k.executor_id = x.id AND k.voided_at IS NULL AND t.lease_phase = 'launching'
              AND t.cancel_requested_at IS NULL) AS open_ticket_hash,
           CASE WHEN x.status = 'launching' AND x.stop_requested_at IS NULL
                THEN greatest(extract(epoch FROM plumbline_now() - x.launched_at), 0)::float8 END AS starting_seconds
    FROM executors x LEFT JOIN tasks t ON t.id = x.task_id AND t.lease_token = x.lease_token AND t.status = 'running'
    WHERE x.agent_id = $1 AND x.status <> 'stopped' ORDER BY x.launched_at, x.id";

pub(super) async fn list_executors(query: &impl Query, agent: Uuid) -> Result<Vec<Executor>, DbError> {
    let executor = |row: &Row| {
        from_row!(Executor {
            id,
            lease: Lease { task_id: row.get("task_id"), token: row.get("lease_token") },
            handle,
            profile,
            holds_task,
            is_redeemed,
            open_ticket_hash,
            was_missing,
            starting_for: row.get::<_, Option<f64>>("starting_seconds").map(Duration::from_secs_f64),
            ..row
        })
    };
    Ok(query.query(LIST_EXECUTORS, &[&agent]).await?.iter().map(executor).collect())
}

const LIST_ABANDONED: &str = "
    SELECT x.id FROM executors x LEFT JOIN agents a ON a.id = x.agent_id
    WHERE x.agent_id IS NOT NULL AND x.status <> 'stopped'
      AND greatest(least(a.last_seen_at, x.missing_since), x.last_seen_at, x.launched_at)
          <= plumbline_now() - make_interval(secs => $1)
      AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.id = x.task_id AND t.lease_token = x.lease_token AND t.status = 'running')
      AND NOT EXISTS (SELECT 1 FROM tfstates s WHERE s.lock_executor_id = x.id AND s.lock_id IS NOT NULL)
      AND NOT EXISTS (SELECT 1 FROM sweep_ticks WHERE name = 'leases' AND grace_until > plumbline_now())
    ORDER BY x.launched_at LIMIT $2";

/// Executors without a task or lock that have been silent, and unknown to their agent or without one, for this long.
pub(super) async fn list_abandoned(
    query: &impl Query,
    silent: Duration,
    limit: i64,
) -> Result<Vec<ExecutorId>, DbError> {
    let rows = query.query(LIST_ABANDONED, &[&silent.as_secs_f64(), &limit]).await?;
    Ok(rows.iter().map(|row| row.get(0)).collect())
}

// A pool's latest agent stays, because it has the pool's last contact. The age is checked again after a concurrent sync.
const PURGE: &str = "
    DELETE FROM agents
    WHERE last_seen_at <= plumbline_now() - make_interval(secs => $1) AND id = ANY (ARRAY(
        SELECT a.id FROM agents a
        WHERE a.last_seen_at <= (SELECT plumbline_now()) - make_interval(secs => $1)
          AND EXISTS (SELECT 1 FROM agents b WHERE b.pool_id = a.pool_id AND b.last_seen_at > a.last_seen_at)
          AND NOT EXISTS (SELECT 1 FROM executors x WHERE x.agent_id = a.id AND x.status <> 'stopped')
        LIMIT $2))";

pub(super) async fn purge(query: &impl Query, age: Duration, limit: i64) -> Result<u64, DbError> {
    query.execute(PURGE, &[&age.as_secs_f64(), &limit]).await
}

const FIND_ORIGIN: &str = "
    SELECT w.business_unit_id, r.id FROM workspaces w LEFT JOIN runs r ON r.workspace_id = w.id AND r.id = $3
    WHERE w.id = $2 AND CASE WHEN r.id IS NULL THEN w.pool_id ELSE r.pool_id END = $1";

/// The business unit, and the run if it is known. `None` unless that run, or else the workspace, has this pool.
pub(super) async fn find_origin(
    query: &impl Query,
    pool: Uuid,
    origin: Origin,
) -> Result<Option<(BusinessUnitId, Option<RunId>)>, DbError> {
    let row = query.query_opt(FIND_ORIGIN, &[&pool, &origin.workspace_id, &origin.run_id]).await?;
    Ok(row.map(|row| (row.get(0), row.get(1))))
}
