//! Launching warm executors, their polls, and binding them to tasks.

use std::time::Duration;

use futures::future::join_all;

use super::{LEASE_TOKEN, store};
use crate::Deps;
use crate::formats::ids::{ExecutorId, TaskId};
use crate::formats::protocol::warm::{TICKET_PREFIX, WarmPoll};
use crate::orchestration::dispatch;
use crate::orchestration::executors::service::{hash, request_stop};
use crate::orchestration::executors::startup_rules::displayable;
use crate::orchestration::executors::{ExecutorError, liveness};
use crate::platform::ports::{LaunchRequest, Launcher};
use crate::platform::tasks::urgency::Work;
use crate::platform::tasks::{self, ClaimedTask, TaskKind};

/// Launches per call, which leaves most of the platform's launch rate to runs.
const LAUNCHES_MAX: usize = 5;
const SECOND: Duration = Duration::from_secs(1);
/// From binding to redeeming the ticket: a poll, the identity proof, and a retry of each.
const REDEEM_WITHIN: Duration = Duration::from_secs(15);
const UNREDEEMED: &str = "the warm executor did not redeem its ticket";

/// Launches executors into vacant slots. Safe to call concurrently.
#[plumbline_macros::boxed]
pub async fn replenish(deps: &Deps, launcher: &dyn Launcher) -> Result<(), ExecutorError> {
    let count = i32::from(deps.overrides.warm_executors);
    if count == 0 {
        return Ok(());
    }
    let revision = revision(deps, launcher);
    let mut vacant = store::list_vacant(&deps.db.conn().await?, count, &revision).await?;
    if vacant.len() > LAUNCHES_MAX {
        vacant.truncate(LAUNCHES_MAX);
        deps.waker.wake(SECOND).await;
    }
    let launches = Vec::from_iter(vacant.into_iter().map(|slot| launch(deps, launcher, slot, &revision)));
    join_all(launches).await.into_iter().collect()
}

/// Records that a warm executor is alive, and returns its task once it has one.
pub async fn poll(deps: &Deps, ticket: &str) -> Result<WarmPoll, ExecutorError> {
    let (conn, ticket_hash) = (deps.db.conn().await?, hash(ticket));
    if store::mark_seen(&conn, &ticket_hash).await? {
        return Ok(WarmPoll { task_id: None });
    }
    // A separate statement, so that it sees a binding that the first one waited for.
    let task_id = store::find_task(&conn, &ticket_hash).await?.ok_or(ExecutorError::Token)?;
    Ok(WarmPoll { task_id: Some(task_id) })
}

/// Gives a claimed task to a warm executor, and returns its ID and handle. `None`: the caller must launch an executor.
#[plumbline_macros::boxed]
pub async fn bind(
    deps: &Deps,
    launcher: &dyn Launcher,
    task: &ClaimedTask,
) -> Result<Option<(ExecutorId, String)>, ExecutorError> {
    // A self-test must test the launch too.
    if deps.overrides.warm_executors == 0 || task.kind == TaskKind::SelfTest {
        return Ok(None);
    }
    let id: ExecutorId = deps.ids.mint();
    let (revision, priority_max) = (revision(deps, launcher), Work::Interactive.priority());
    let handle =
        store::bind(&deps.db.conn().await?, id, task.lease, launcher.name(), &revision, priority_max).await?;
    if handle.is_some() {
        // For `requeue_unredeemed`.
        deps.waker.wake(REDEEM_WITHIN + SECOND).await;
    }
    Ok(handle.map(|handle| (id, handle)))
}

/// Requeues tasks whose warm executor did not start them, long before the launch lease expires. No attempt is used.
#[plumbline_macros::boxed]
pub async fn requeue_unredeemed(deps: &Deps) -> Result<(), ExecutorError> {
    if deps.overrides.warm_executors == 0 {
        return Ok(());
    }
    let mut conn = deps.db.conn().await?;
    let unredeemed = store::list_unredeemed(&conn, REDEEM_WITHIN).await?;
    for (executor, lease) in unredeemed {
        let tx = conn.begin().await?;
        let Some(task) = tasks::service::find_held(&tx, lease).await? else { continue };
        dispatch::lock_subject(&tx, task.kind, task.subject_id).await?;
        if !store::lock_uncancelled(&tx, lease).await? || !liveness::void_ticket(&tx, executor).await? {
            continue;
        }
        request_stop(&tx, executor, UNREDEEMED).await?;
        tasks::service::give_back(&tx, lease, Duration::ZERO, UNREDEEMED).await?;
        tx.commit().await?;
        tracing::warn!(task.id = %lease.task_id, executor.id = %executor, reason = UNREDEEMED, "task requeued");
    }
    Ok(())
}

/// Changes when a new launch would give another executor.
pub(super) fn revision(deps: &Deps, launcher: &dyn Launcher) -> Vec<u8> {
    let settings = launcher.revision();
    hash(&[env!("CARGO_PKG_VERSION"), deps.callback_url(), launcher.name(), settings.as_str()].join("\n"))
}

async fn launch(
    deps: &Deps,
    launcher: &dyn Launcher,
    slot: i32,
    revision: &[u8],
) -> Result<(), ExecutorError> {
    let id: TaskId = deps.ids.mint();
    // Not derived: the ticket can outlive a rotation of the root key by hours.
    let ticket = format!("{TICKET_PREFIX}{}", hex::encode(rand::random::<[u8; 32]>()));
    if !store::reserve(&deps.db.conn().await?, slot, id, &hash(&ticket), revision).await? {
        return Ok(());
    }
    let request = LaunchRequest {
        executor_id: ExecutorId(id.0),
        task_id: id,
        lease_token: LEASE_TOKEN,
        callback_url: deps.callback_url().to_owned(),
        ticket,
    };
    let launched = launcher.launch(&request).await;
    let conn = deps.db.conn().await?;
    match launched {
        Ok(handle) => {
            store::set_handle(&conn, id, &handle).await?;
            tracing::info!(slot, executor.handle = handle, "warm executor launched");
        }
        // It may have started anyway, so the slot stays taken until the sweep has looked for it.
        Err(error) => {
            let error = displayable(&error.to_string());
            store::retire(&conn, id, Some(error.as_str())).await?;
            tracing::warn!(slot, %error, "failed to launch a warm executor");
        }
    }
    Ok(())
}
