//! One sync: records the agent's reports, claims for its free slots, and returns its executors.
//!
//! An idle sync is one read, plus one write every few seconds.

use std::time::Duration;

use uuid::Uuid;

use super::registration::{TEXT_CHARS_MAX, admitted, validate};
use super::store::{self, Executor};
use super::{AgentError, LAUNCHER};
use crate::Deps;
use crate::formats::protocol::agents::{
    Assigned, Description, LaunchFailure, Report, SLOTS_MAX, Status, SyncRequest, SyncResponse,
};
use crate::formats::text::is_line;
use crate::orchestration::executors::liveness::{self, LEAVE_WITHIN, MISSING_FOR};
use crate::orchestration::executors::service::{self, hash};
use crate::orchestration::executors::startup_rules::displayable;
use crate::orchestration::executors::{ExecutorError, liveness_store, startup};
use crate::platform::ports::LaunchError;
use crate::platform::tasks::{self, pools};

const POLL_MILLISECONDS: u64 = 3_000;
/// For the agent that made the pool's latest claim, because runs come in bursts and applies follow plans.
const FAST_POLL_MILLISECONDS: u64 = 250;
const FAST_POLL_FOR: Duration = Duration::from_secs(60);
/// The precision of an agent's last contact.
const CONTACT_PERIOD: Duration = Duration::from_secs(5);
/// Tasks per sync. Other claims wait for the transaction.
const CLAIM_BATCH: i32 = 10;
/// The `apply_stop_delay` of the container launchers.
const APPLY_STOP_DELAY: Duration = Duration::from_secs(600);

/// An authenticated agent, with all that an idle sync needs.
pub struct AgentCaller {
    pub(super) id: Uuid,
    pub(super) pool_id: Uuid,
    pub(super) token_id: Uuid,
    pub(super) stored: Description,
    pub(super) is_contact_due: bool,
    pub(super) has_executors: bool,
    /// A hint. The claim decides.
    pub(super) has_due_tasks: bool,
    pub(super) has_claimed_lately: bool,
}

/// Authenticates an agent and syncs it.
pub async fn sync(deps: &Deps, secret: &str, request: &SyncRequest) -> Result<SyncResponse, AgentError> {
    AgentCaller::authenticate(deps, secret).await?.sync(deps, request).await
}

impl AgentCaller {
    /// Refuses an unknown secret, and an agent whose pool token is revoked or whose pool has changed its platform.
    pub async fn authenticate(deps: &Deps, secret: &str) -> Result<Self, AgentError> {
        let conn = deps.db.conn().await?;
        store::find_agent(&conn, &hash(secret), CONTACT_PERIOD, FAST_POLL_FOR).await?.ok_or(AgentError::Token)
    }

    /// Every step commits separately, and can be repeated.
    pub async fn sync(&self, deps: &Deps, request: &SyncRequest) -> Result<SyncResponse, AgentError> {
        validate(&request.agent, None)?;
        // The agent then registers again, which decides whether the pool's platform can change.
        if request.agent.platform != self.stored.platform {
            return Err(AgentError::Token);
        }
        if !request
            .executors
            .iter()
            .filter_map(|report| report.handle.as_deref())
            .all(|handle| is_line(handle, TEXT_CHARS_MAX))
        {
            return Err(AgentError::Invalid("handle"));
        }
        exchange(deps, self, request).await
    }
}

#[plumbline_macros::boxed]
async fn exchange(
    deps: &Deps,
    agent: &AgentCaller,
    request: &SyncRequest,
) -> Result<SyncResponse, AgentError> {
    let description = admitted(&request.agent);
    let has_changed = description != agent.stored;
    if agent.is_contact_due || has_changed {
        store::record_contact(&deps.db.conn().await?, agent.id, &description).await?;
    }
    let known = if agent.has_executors { list(deps, agent).await? } else { Vec::new() };
    let slots = i32::from(description.slots) - count_strays(&known, &request.executors);
    let mut executors = Vec::new();
    for mut executor in known {
        let report = request.executors.iter().find(|report| report.executor_id == executor.id);
        if !observe(deps, &mut executor, report).await? {
            executors.push(executor);
        }
    }
    let may_claim = (agent.has_due_tasks || has_changed) && slots > signed(executors.len());
    let has_claimed = may_claim && claim(deps, agent, &description.profiles, slots).await?;
    if may_claim {
        executors = list(deps, agent).await?;
    }
    let is_fast = slots > signed(executors.len()) && (has_claimed || agent.has_claimed_lately);
    let poll_milliseconds = if is_fast { FAST_POLL_MILLISECONDS } else { POLL_MILLISECONDS };
    Ok(SyncResponse { executors: assign(deps, agent, executors).await?, poll_milliseconds })
}

async fn list(deps: &Deps, agent: &AgentCaller) -> Result<Vec<Executor>, AgentError> {
    Ok(store::list_executors(&deps.db.conn().await?, agent.id).await?)
}

/// Executors that still occupy the host, although they were assumed to have stopped or belong to an earlier registration.
fn count_strays(known: &[Executor], reports: &[Report]) -> i32 {
    let running = reports.iter().filter(|report| matches!(report.status, Status::Running { .. }));
    signed(running.filter(|report| known.iter().all(|executor| executor.id != report.executor_id)).count())
}

fn signed(count: usize) -> i32 {
    i32::from(u16::try_from(count).unwrap_or(u16::MAX))
}

/// Records a report. Returns whether the executor has stopped.
async fn observe(
    deps: &Deps,
    executor: &mut Executor,
    report: Option<&Report>,
) -> Result<bool, ExecutorError> {
    let id = executor.id;
    if executor.handle.is_none() {
        if let Some(handle) = report.and_then(|report| report.handle.as_ref()) {
            service::record_launched(deps, id, handle).await?;
            executor.handle = Some(handle.clone());
        } else if !executor.holds_task && !executor.is_redeemed {
            liveness::mark_stopped(deps, id, "the executor was never launched").await?;
            return Ok(true);
        }
    }
    match report.map(|report| &report.status) {
        Some(Status::Stopped { reason }) => {
            liveness::record_stop(deps, id, reason, executor.starting_for).await?;
            return Ok(true);
        }
        Some(Status::LaunchFailed { kind, reason }) if !executor.is_redeemed => {
            return fail_launch(deps, executor, *kind, displayable(reason)).await;
        }
        Some(Status::Running { pending_reason }) => {
            if executor.was_missing {
                liveness_store::clear_missing(&deps.db.conn().await?, id).await?;
            }
            if let Some(age) = executor.starting_for {
                startup::record_pending(deps, id, pending_reason.as_deref(), age).await?;
            }
        }
        // The sweeps act on this only if the executor is silent too.
        Some(Status::Unknown | Status::LaunchFailed { .. }) if !executor.was_missing => {
            liveness_store::mark_missing(&deps.db.conn().await?, id, MISSING_FOR, MISSING_FOR).await?;
        }
        Some(Status::Unknown | Status::LaunchFailed { .. }) | None => {}
    }
    Ok(false)
}

/// Returns whether the attempt has ended. It continues if the executor has redeemed its ticket after all.
async fn fail_launch(
    deps: &Deps,
    executor: &Executor,
    kind: LaunchFailure,
    reason: String,
) -> Result<bool, ExecutorError> {
    let error = match kind {
        LaunchFailure::Throttled => LaunchError::Throttled(reason),
        LaunchFailure::Unavailable => LaunchError::Unavailable(reason),
        LaunchFailure::Refused => LaunchError::Refused(reason),
        LaunchFailure::NoCapacity => LaunchError::NoCapacity(reason),
    };
    let task = tasks::service::find_held(&deps.db.conn().await?, executor.lease).await?;
    let Some(task) = task else { return Ok(false) };
    service::launch_failed(deps, &task, &error).await?;
    // A failed run queues notifications.
    deps.waker.wake(Duration::ZERO).await;
    Ok(tasks::service::find_held(&deps.db.conn().await?, executor.lease).await?.is_none())
}

/// Returns whether it claimed a task. Executors are counted and added under one lock, so syncs cannot exceed the slots.
async fn claim(
    deps: &Deps,
    agent: &AgentCaller,
    profiles: &[String],
    slots: i32,
) -> Result<bool, AgentError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    if !store::lock_pool(&tx, agent.pool_id, agent.token_id, Some(&agent.stored.platform)).await? {
        return Err(AgentError::Token);
    }
    let busy = signed(store::list_executors(&tx, agent.id).await?.len());
    let batch = (slots - busy).clamp(0, CLAIM_BATCH);
    let claimed =
        pools::claim(&tx, (agent.pool_id, profiles), &agent.id.to_string(), batch, &deps.limits).await?;
    for task in &claimed {
        let id = service::prepare_launch_in(&tx, deps, task, LAUNCHER).await?.executor_id;
        store::set_agent(&tx, id, agent.id).await?;
        tracing::info!(executor.id = %id, task.id = %task.lease.task_id, agent.id = %agent.id, "executor assigned to an agent");
    }
    tx.commit().await?;
    Ok(!claimed.is_empty())
}

/// Adds what the agent must launch or stop, and renews the leases of launches that can still succeed.
async fn assign(
    deps: &Deps,
    agent: &AgentCaller,
    executors: Vec<Executor>,
) -> Result<Vec<Assigned>, AgentError> {
    if executors.is_empty() {
        return Ok(Vec::new());
    }
    let conn = deps.db.conn().await?;
    let (owner, limit) = ((LAUNCHER, Some(agent.id)), i64::from(SLOTS_MAX));
    let stops = liveness_store::take_unwanted(&conn, owner, LEAVE_WITHIN, limit, APPLY_STOP_DELAY).await?;
    let mut assigned = Vec::new();
    for Executor { id, lease, handle, profile, open_ticket_hash, .. } in executors {
        // After a root key rotation, the ticket cannot be derived again. The lease expires, and the task gets a new one.
        let ticket = service::derive_ticket(deps, id, lease)?;
        let is_open = open_ticket_hash == Some(hash(&ticket));
        if is_open {
            pools::renew_launch(&conn, lease, &deps.limits).await?;
        }
        assigned.push(Assigned {
            executor_id: id,
            task_id: lease.task_id,
            lease_token: lease.token,
            ticket: (is_open && handle.is_none()).then_some(ticket),
            stop: stops.iter().find(|stop| Some(&stop.0) == handle.as_ref()).map(|stop| stop.1.clone()),
            handle,
            profile,
        });
    }
    Ok(assigned)
}
