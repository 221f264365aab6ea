//! Use cases of executors: launching, who calls, heartbeats, stopping.

use std::time::Duration;

use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::{Digest as _, Sha256};

use super::ExecutorError;
use super::store::{self, InsertExecutor};
use crate::Deps;
use crate::delivery::runs;
use crate::formats::ids::{ExecutorId, RunId, TaskId};
use crate::formats::protocol::{CancelMode, HeartbeatAnswer};
use crate::orchestration::dispatch;
pub use crate::platform::attempts::ExecutorCaller;
pub(crate) use crate::platform::attempts::request_stop;
use crate::platform::db;
use crate::platform::db::Tx;
use crate::platform::ports::{LaunchError, LaunchRequest};
use crate::platform::secrets::Domain;
use crate::platform::tasks::{self, Backoff, ClaimedTask, FailedAttempt, Lease, TaskError, TaskKind};
use crate::state_backend::tfstates;

/// Launches of one task that may fail for lack of capacity without costing an attempt: about 20 minutes of retries.
pub const CAPACITY_RETRIES_MAX: i32 = 30;
/// The longest wait between two of those launches.
const CAPACITY_BACKOFF_MAX: Duration = Duration::from_secs(60);

impl ExecutorCaller {
    /// Refuses an executor that lost its lease.
    pub fn require_lease(&self) -> Result<(), ExecutorError> {
        if self.lease_held { Ok(()) } else { Err(ExecutorError::LeaseLost) }
    }
}

/// Stores a new attempt with its ticket and says how to launch it. The ticket is derived, not random: preparing the
/// same attempt again gives the same bytes.
pub async fn prepare_launch(
    deps: &Deps,
    task: &ClaimedTask,
    launcher: &str,
) -> Result<LaunchRequest, ExecutorError> {
    prepare_launch_in(&deps.db.conn().await?, deps, task, launcher).await
}

/// [`prepare_launch`] in the caller's transaction.
pub(super) async fn prepare_launch_in(
    query: &impl db::Query,
    deps: &Deps,
    task: &ClaimedTask,
    launcher: &str,
) -> Result<LaunchRequest, ExecutorError> {
    let executor_id: ExecutorId = deps.ids.mint();
    let ticket = derive_ticket(deps, executor_id, task.lease)?;
    let insert = InsertExecutor {
        id: executor_id,
        unit: task.business_unit_id,
        task_id: task.lease.task_id,
        lease_token: task.lease.token,
        kind: task.kind.as_str(),
        subject_id: task.subject_id,
        launcher,
        ticket_hash: &hash(&ticket),
    };
    store::insert(query, &insert).await?;
    Ok(LaunchRequest {
        executor_id,
        task_id: task.lease.task_id,
        lease_token: task.lease.token,
        callback_url: deps.callback_url().to_owned(),
        ticket,
    })
}

/// Stores what the platform calls a launched executor.
pub async fn record_launched(deps: &Deps, id: ExecutorId, handle: &str) -> Result<(), ExecutorError> {
    Ok(store::set_handle(&deps.db.conn().await?, id, handle).await?)
}

/// A launch did not work: the attempt is given back, tried again later, or was the last one.
#[plumbline_macros::boxed]
pub async fn launch_failed(
    deps: &Deps,
    task: &ClaimedTask,
    error: &LaunchError,
) -> Result<(), ExecutorError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    // In the order of everybody else; a dead letter ends the run below.
    dispatch::lock_subject(&tx, task.kind, task.subject_id).await?;
    if let Some(executor) = store::find_of_attempt(&tx, task.lease.task_id, task.lease.token).await? {
        if !store::void_untraded(&tx, executor).await? {
            tracing::warn!(executor.id = %executor, %error, "launch reported an error, but the executor redeemed its ticket; continuing");
            return Ok(());
        }
        super::startup::record_refusal(&tx, executor, error).await?;
        store::stop(&tx, executor, &error.to_string()).await?;
    }
    let failure = match error {
        LaunchError::Throttled(why) => FailedAttempt::NotBegun(why.clone()),
        LaunchError::NoCapacity(why) => without_capacity(&tx, deps, task.lease.task_id, why).await?,
        LaunchError::Unavailable(why) => FailedAttempt::Retry(why.clone()),
        LaunchError::Refused(why) => FailedAttempt::Permanent(why.clone()),
    };
    match tasks::service::fail(&tx, task.lease, &failure, rand::random(), &deps.limits).await {
        Ok(Backoff::DeadLettered) => {
            dispatch::dead_lettered(&tx, deps.ids, task, &error.to_string()).await?;
        }
        Ok(_) => {}
        // Somebody cancelled meanwhile: nothing is left to give back.
        Err(TaskError::LeaseLost) => {}
        Err(error) => return Err(error.into()),
    }
    tx.commit().await?;
    Ok(())
}

/// Postpones a task with a growing delay. If the shortage lasts, attempts count again, so that the task ends with the reason.
async fn without_capacity(
    tx: &Tx<'_>,
    deps: &Deps,
    task: TaskId,
    why: &str,
) -> Result<FailedAttempt, db::DbError> {
    // A failed launch is stored with its error as the stop reason.
    let prefix = LaunchError::NoCapacity(String::new()).to_string();
    let launches = store::count_stopped_with(tx, task, &prefix).await?;
    if launches > CAPACITY_RETRIES_MAX {
        return Ok(FailedAttempt::Retry(why.to_owned()));
    }
    let delay = tasks::backoff(launches, deps.limits.backoff_base, CAPACITY_BACKOFF_MAX, rand::random());
    Ok(FailedAttempt::Postponed(why.to_owned(), delay))
}

/// The executor behind a bearer token, whether or not it still holds its lease.
pub async fn authenticate(deps: &Deps, token: &str) -> Result<ExecutorCaller, ExecutorError> {
    let found =
        store::find_by_token(&deps.db.conn().await?, &hash(token)).await?.ok_or(ExecutorError::Token)?;
    let kind = TaskKind::parse(&found.kind).ok_or(ExecutorError::Token)?;
    let phase = runs::tasks::phase_of(kind).ok_or(ExecutorError::Token)?;
    Ok(ExecutorCaller {
        executor_id: found.id,
        business_unit_id: found.business_unit_id,
        lease: Lease { task_id: found.task_id, token: found.lease_token },
        run_id: RunId(found.subject_id),
        workspace_id: found.workspace_id,
        phase,
        lease_held: found.held,
    })
}

/// Renews the lease and says whether to stop.
pub async fn heartbeat(
    deps: &Deps,
    executor_id: ExecutorId,
    lease: Lease,
) -> Result<HeartbeatAnswer, ExecutorError> {
    let conn = deps.db.conn().await?;
    let cancel = tasks::service::heartbeat(&conn, lease, &deps.limits).await?;
    store::seen(&conn, executor_id).await?;
    Ok(HeartbeatAnswer {
        lease_seconds: deps.limits.lease.as_secs(),
        cancel: if cancel { CancelMode::Interrupt } else { CancelMode::No },
    })
}

/// The platform says that an executor cannot act any more, or it said goodbye: its ticket is void and a state lock
/// that it held is free.
pub async fn mark_stopped(tx: &Tx<'_>, id: ExecutorId, reason: &str) -> Result<bool, db::DbError> {
    let stopped = store::stop(tx, id, reason).await?;
    tfstates::service::free_lock_of_stopped(tx, id).await?;
    Ok(stopped)
}

/// A secret that follows from the installation's executor key and the given parts.
pub(super) fn derive(deps: &Deps, parts: &[&str]) -> Result<String, ExecutorError> {
    let key = deps.keys.key(Domain::Executors)?;
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes a key of any length");
    for part in parts {
        mac.update(part.len().to_string().as_bytes());
        mac.update(b":");
        mac.update(part.as_bytes());
    }
    Ok(hex::encode(mac.finalize().into_bytes()))
}

pub(super) fn derive_ticket(deps: &Deps, id: ExecutorId, lease: Lease) -> Result<String, ExecutorError> {
    derive(deps, &["ticket", &id.to_string(), &lease.token.to_string()])
}

/// What is stored of a secret.
pub(super) fn hash(secret: &str) -> Vec<u8> {
    Sha256::digest(secret.as_bytes()).to_vec()
}
