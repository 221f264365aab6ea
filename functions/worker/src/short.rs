//! Running short tasks: the handler works, heartbeats keep its lease, and its answer ends the attempt. Answers that come
//! together are recorded together.

use std::panic::AssertUnwindSafe;
use std::time::Instant;

use futures::channel::mpsc;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use plumbline_core::Deps;
use plumbline_core::delivery::drift::additions;
use plumbline_core::delivery::{pull_requests, repositories, repository_syncs};
use plumbline_core::orchestration::{auto_approvals, dispatch, scan_dispatch};
use plumbline_core::platform::db::DbError;
use plumbline_core::platform::tasks::{
    self, ClaimedTask, FailedAttempt, FinishedOutcome, Lease, TaskClass, TaskError, TaskKind,
};
use plumbline_core::provisioning::instances;
use plumbline_core::state_backend::{inventory, resources};
use serde_json::Value;
use tracing::Instrument as _;

use crate::{Outbound, slug_of, span_of};

/// Short tasks run at the same time.
const BATCH: i32 = 5;
/// Longest result, in bytes of JSON. It holds a discovery of 1,000 stacks with their needs, and fits a Lambda response.
const RESULT_BYTES_MAX: usize = 4 << 20;
const RECORD_TRIES_MAX: usize = 3;

/// Why an attempt gave no result.
enum NotDone {
    Failed(FailedAttempt),
    /// Somebody asked for it, or it took too long.
    Stopped,
    /// Another attempt owns the task.
    LeaseLost,
}

/// Runs every short task that can be claimed.
pub(crate) async fn run_due(
    deps: &Deps,
    outbound: &dyn Outbound,
    worker: &str,
    deadline: Instant,
) -> Result<usize, DbError> {
    let mut ended = 0;
    while Instant::now() < deadline {
        let batch = tasks::service::claim(&deps.db, TaskClass::Short, worker, BATCH, &deps.limits).await?;
        if batch.is_empty() {
            break;
        }
        ended += batch.len();
        let slug = slug_of(deps, &batch).await;
        let mut attempts: FuturesUnordered<_> = batch
            .iter()
            .map(async |task| {
                (task, attend(deps, outbound, task).instrument(span_of(task, slug.as_deref())).await)
            })
            .collect();
        // Side by side, not in turns: a handler that is not polled may hold the only connection, which recording needs.
        let (sender, answers) = mpsc::unbounded();
        let working = async move {
            while let Some(answer) = attempts.next().await {
                sender.unbounded_send(answer).expect("answers are read until the last one");
            }
        };
        // Whatever has ended by the time of the next look is recorded together. On the heap: it is large, and callers carry the
        // whole worker in their futures.
        let recording = async {
            let mut answers = answers.ready_chunks(batch.len());
            while let Some(together) = answers.next().await {
                Box::pin(record_together(deps, together)).await;
            }
        };
        tokio::join!(working, recording);
    }
    Ok(ended)
}

/// Records how attempts of one claim ended. What cannot be recorded is tried again when its lease has run out.
async fn record_together(deps: &Deps, together: Vec<(&ClaimedTask, Result<Option<Value>, NotDone>)>) {
    let mut done = Vec::new();
    for (task, ended) in together {
        match ended {
            Ok(result) => done.extend(result.map(|result| (task, result))),
            Err(ended) => match record_failure(deps, task, &ended).await {
                Ok(()) => {}
                Err(TaskError::LeaseLost) => warn_of_lost_lease(task.lease),
                Err(error) => {
                    tracing::error!(task.id = %task.lease.task_id, %error, "failed to record a task failure");
                }
            },
        }
    }
    if !done.is_empty()
        && let Err(error) = record_done(deps, &done).await
    {
        tracing::error!(tasks = done.len(), %error, "failed to record task results");
    }
}

async fn record_done(deps: &Deps, done: &[(&ClaimedTask, Value)]) -> Result<(), DbError> {
    let done: Vec<_> = done.iter().map(|(task, result)| (*task, Some(result))).collect();
    let conn = deps.db.conn().await?;
    tasks::service::finish_together(&conn, &done).await?.into_iter().for_each(warn_of_lost_lease);
    Ok(())
}

fn warn_of_lost_lease(lease: Lease) {
    tracing::warn!(task.id = %lease.task_id, "task lease was lost to another attempt");
}

/// A result becomes a row.
fn bounded(result: Value) -> Result<Value, FailedAttempt> {
    if result.to_string().len() > RESULT_BYTES_MAX {
        return Err(FailedAttempt::Permanent("the task result is too large to store".into()));
    }
    Ok(result)
}

/// States are read here, and not where addresses of tenants' choice are called. `None`: the handler has settled the task itself.
async fn work(
    deps: &Deps,
    outbound: &dyn Outbound,
    task: &ClaimedTask,
) -> Result<Option<Value>, FailedAttempt> {
    if instances::tasks::operation_of(task.kind).is_some() {
        let advanced = instances::modules::advance(deps, task).await;
        return advanced.map(|()| None).map_err(|error| FailedAttempt::Retry(error.to_string()));
    }
    // These change runs, in the transaction that also finishes the task.
    let settled = match task.kind {
        TaskKind::RepositorySync => {
            repository_syncs::sync::complete(deps, task, outbound.handle(deps, task).await?).await
        }
        TaskKind::PullRequestSync => {
            pull_requests::sync::complete(deps, task, outbound.handle(deps, task).await?).await
        }
        TaskKind::ApprovalCarryOver => pull_requests::carry_over::complete(deps, task).await,
        TaskKind::DependencyCheck => repositories::dependencies::complete(deps, task).await,
        TaskKind::AutoApprove => {
            let voted = auto_approvals::complete(deps, task).await;
            return voted.map(|()| None).map_err(|error| FailedAttempt::Retry(error.to_string()));
        }
        TaskKind::StateIndex => {
            let indexed = resources::tasks::index(deps, task).await?;
            additions::service::resolve_indexed(deps, task).await?;
            return bounded(indexed).map(Some);
        }
        TaskKind::ScanDispatch => {
            let started = scan_dispatch::dispatch(deps, task).await;
            return started.map(Some).map_err(|error| FailedAttempt::Retry(error.to_string()));
        }
        TaskKind::InventoryClassify => {
            return inventory::classification::run(deps, task).await.map(Some);
        }
        // Its last page finishes the task, so that the dispatch which follows sees the free slot.
        TaskKind::InventoryScan => return outbound.handle(deps, task).await.map(|_| None),
        _ => return bounded(outbound.handle(deps, task).await?).map(Some),
    };
    settled.map(|()| None).map_err(|error| {
        tracing::warn!(?error, "failed to complete a task");
        FailedAttempt::Retry(error.to_string())
    })
}

/// Lets the handler work and renews the lease meanwhile.
async fn attend(deps: &Deps, outbound: &dyn Outbound, task: &ClaimedTask) -> Result<Option<Value>, NotDone> {
    // A panic in one task must not take the others of the batch with it.
    let handler = AssertUnwindSafe(work(deps, outbound, task)).catch_unwind();
    tokio::select! {
        answer = handler => {
            answer
                .unwrap_or_else(|_| Err(FailedAttempt::Retry("the task handler crashed".into())))
                .map_err(NotDone::Failed)
        }
        ended = keep_lease(deps, task) => Err(ended),
    }
}

/// Renews the lease until the attempt is to stop.
async fn keep_lease(deps: &Deps, task: &ClaimedTask) -> NotDone {
    loop {
        tokio::time::sleep(deps.limits.heartbeat).await;
        match heartbeat(deps, task).await {
            Ok(false) => {}
            Ok(true) => return NotDone::Stopped,
            Err(TaskError::LeaseLost) => return NotDone::LeaseLost,
            Err(error) => tracing::warn!(%error, "failed to record a heartbeat"),
        }
    }
}

async fn heartbeat(deps: &Deps, task: &ClaimedTask) -> Result<bool, TaskError> {
    let conn = deps.db.conn().await?;
    tasks::service::heartbeat(&conn, task.lease, &deps.limits).await
}

/// A task that is queued again collides with a duplicate that another transaction is inserting. The next try sees that one.
async fn record_failure(deps: &Deps, task: &ClaimedTask, ended: &NotDone) -> Result<(), TaskError> {
    for _ in 1..RECORD_TRIES_MAX {
        match Box::pin(try_record_failure(deps, task, ended)).await {
            Err(TaskError::Db(DbError::TryAgain(_))) => {}
            recorded => return recorded,
        }
    }
    Box::pin(try_record_failure(deps, task, ended)).await
}

async fn try_record_failure(deps: &Deps, task: &ClaimedTask, ended: &NotDone) -> Result<(), TaskError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    dispatch::lock_subject(&tx, task.kind, task.subject_id).await?;
    match ended {
        NotDone::Failed(failure) => dispatch::fail_attempt(&tx, deps, task, failure).await?,
        // Its instance would wait for ever for a task that is merely gone.
        NotDone::Stopped if instances::tasks::operation_of(task.kind).is_some() => {
            let failure = FailedAttempt::Retry("a step exceeded its time limit".into());
            dispatch::fail_attempt(&tx, deps, task, &failure).await?;
        }
        NotDone::Stopped => {
            let why = "the task was cancelled or exceeded its time limit";
            tasks::service::finish(&tx, task.lease, FinishedOutcome::Cancelled, Some(why), None).await?;
        }
        NotDone::LeaseLost => return Err(TaskError::LeaseLost),
    }
    tx.commit().await?;
    Ok(())
}
