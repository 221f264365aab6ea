//! Use cases of the queue. The functions that take a transaction are what other features call.

use std::collections::HashMap;
use std::time::Duration;

use serde_json::Value;

use super::rules::{after_failure, attempts_max, backoff};
use super::store::{self, Claim, ClaimTerms, Leaving};
use super::urgency::Work;
use super::waits::{self, Wait};
use super::{
    Backoff, ClaimedTask, Enqueued, FailedAttempt, FinishedOutcome, Lease, LeasePhase, LiveLease, NewTask,
    TaskClass, TaskError, enqueue_store, waits_store,
};
use crate::formats::ids::{BusinessUnitId, IdSource, TaskId};
use crate::platform::db::{Db, DbError, Query, Tx};
use crate::platform::limits::Limits;
use crate::platform::metrics::{self, Mishap};

/// Adds a task in the caller's transaction. A queued task with the same dedupe key is returned instead; it cannot be
/// claimed before the caller commits.
pub async fn enqueue(tx: &Tx<'_>, ids: IdSource, task: &NewTask) -> Result<Enqueued, DbError> {
    let id: TaskId = ids.mint();
    let found = enqueue_store::insert(tx, id, task, attempts_max(task.kind), None).await?;
    Ok(if found == id { Enqueued::New(id) } else { Enqueued::Existing(found) })
}

/// [`enqueue`] for tasks with different dedupe keys, in one statement.
pub(crate) async fn enqueue_all(tx: &Tx<'_>, ids: IdSource, tasks: &[NewTask]) -> Result<(), DbError> {
    let rows: Vec<_> = tasks.iter().map(|task| (ids.mint(), task, attempts_max(task.kind))).collect();
    enqueue_store::insert_all(tx, &rows).await
}

/// Claims up to `batch` due tasks of one business unit: the least recently served one that has room, unless another
/// gets an early turn for an approved apply. An empty answer means that there is nothing to claim now.
pub async fn claim(
    db: &Db,
    class: TaskClass,
    claimed_by: &str,
    batch: i32,
    limits: &Limits,
) -> Result<Vec<ClaimedTask>, DbError> {
    let terms = claim_terms(class, claimed_by, batch, limits);
    let conn = db.conn().await?;
    let mut locked = Vec::new();
    loop {
        match store::claim(&conn, &terms).await? {
            Claim::Nothing => return Ok(Vec::new()),
            Claim::Tasks(tasks) => return Ok(tasks),
            // Looked at, a unit goes to the end of the line: meeting it twice means that a whole round gave nothing.
            Claim::AllLocked(unit) if locked.contains(&unit) => return Ok(Vec::new()),
            Claim::AllLocked(unit) => locked.push(unit),
        }
    }
}

pub(super) fn claim_terms<'a>(
    class: TaskClass,
    claimed_by: &'a str,
    batch: i32,
    limits: &Limits,
) -> ClaimTerms<'a> {
    let (phase, lease, wall_clock) = match class {
        TaskClass::Executor => (LeasePhase::Launching, limits.launch_lease, None),
        TaskClass::Short => (LeasePhase::Live, limits.lease, Some(limits.short_wall_clock)),
    };
    ClaimTerms {
        class,
        claimed_by,
        batch,
        phase,
        lease,
        wall_clock,
        unit_max: unit_max(class, limits),
        executors_max: limits.executors_max,
        launches_per_second: limits.launches_per_second,
        pool: None,
    }
}

pub(super) fn unit_max(class: TaskClass, limits: &Limits) -> i32 {
    match class {
        TaskClass::Executor => limits.unit_executors_max,
        TaskClass::Short => limits.unit_short_tasks_max,
    }
}

/// How long until a task of the class could be claimed: zero if one is due now. `None` means that there is none, or
/// that only the end of a running one makes room; whoever ends it wakes the worker.
pub async fn next_due(
    query: &impl Query,
    class: TaskClass,
    limits: &Limits,
) -> Result<Option<Duration>, DbError> {
    store::next_due(query, class, unit_max(class, limits), limits.executors_max).await
}

/// Refuses unless the lease is still held, and locks the task's row until the transaction ends.
pub async fn lock_held(tx: &Tx<'_>, lease: Lease) -> Result<ClaimedTask, TaskError> {
    store::lock_held(tx, lease).await?.ok_or(TaskError::LeaseLost)
}

/// The task of an attempt, if the lease is still held. Takes no lock: use it where the run's row is locked later.
pub async fn find_held(query: &impl Query, lease: Lease) -> Result<Option<ClaimedTask>, DbError> {
    store::find_held(query, lease).await
}

/// The lease, if it is more than held: renewed in time, within the attempt's time, and not asked to stop.
pub(crate) async fn find_live(query: &impl Query, lease: Lease) -> Result<Option<LiveLease>, DbError> {
    store::find_live(query, lease).await
}

/// The same, and nothing changes it until the transaction ends.
pub(crate) async fn lock_live(tx: &Tx<'_>, lease: Lease) -> Result<Option<LiveLease>, DbError> {
    store::lock_live(tx, lease).await
}

/// The executor has traded its ticket: from now on the lease is short and renewed by heartbeats. Refused for an
/// attempt that somebody asked to stop.
pub async fn go_live(
    tx: &Tx<'_>,
    lease: Lease,
    wall_clock: Duration,
    limits: &Limits,
) -> Result<(), TaskError> {
    held(store::go_live(tx, lease, limits.lease, wall_clock).await?)
}

/// Renews the lease. Returns whether the attempt should stop: somebody asked for it, or its wall clock has passed.
pub async fn heartbeat(query: &impl Query, lease: Lease, limits: &Limits) -> Result<bool, TaskError> {
    store::heartbeat(query, lease, limits.lease).await?.ok_or(TaskError::LeaseLost)
}

/// Moves a held task to the history and lowers the unit's counter.
pub async fn finish(
    query: &impl Query,
    lease: Lease,
    outcome: FinishedOutcome,
    error: Option<&str>,
    result: Option<&Value>,
) -> Result<(), TaskError> {
    let outcome = Some(outcome);
    leave(query, Leaving { lease, outcome, error, result, delay: Duration::ZERO, unburned: false }).await
}

/// Moves short tasks that were claimed together to the history, all as done, each with its result. Returns the leases that
/// were lost meanwhile: of those nothing is recorded.
pub async fn finish_together(
    query: &impl Query,
    done: &[(&ClaimedTask, Option<&Value>)],
) -> Result<Vec<Lease>, DbError> {
    debug_assert!(
        done.iter().all(|(task, _)| task.business_unit_id == done[0].0.business_unit_id),
        "a claim gives tasks of one unit"
    );
    let Some((first, _)) = done.first() else { return Ok(Vec::new()) };
    let held = store::finish_short(query, first.business_unit_id, done).await?;
    Ok(done.iter().map(|(task, _)| task.lease).filter(|lease| !held.contains(&lease.task_id)).collect())
}

/// An attempt failed: queues the task again, or moves it to the history as a dead letter, of which the task's feature must
/// learn: [`crate::orchestration::dispatch::fail_attempt`] does both. `jitter` is in `0.0..1.0`.
pub async fn fail(
    tx: &Tx<'_>,
    lease: Lease,
    failure: &FailedAttempt,
    jitter: f64,
    limits: &Limits,
) -> Result<Backoff, TaskError> {
    let task = lock_held(tx, lease).await?;
    let error = failure.why();
    let wait = backoff(task.attempts, limits.backoff_base, limits.backoff_max, jitter);
    let next = after_failure(failure, task.attempts, task.attempts_max, wait);
    match next {
        Backoff::Requeued(delay) => {
            requeue(tx, lease, delay, error, false).await?;
            metrics::service::count(tx, &task, Mishap::AttemptFailed).await?;
        }
        Backoff::GivenBack(delay) => give_back(tx, lease, delay, error).await?,
        Backoff::DeadLettered => {
            finish(tx, lease, FinishedOutcome::Dead, Some(error), None).await?;
            metrics::service::count(tx, &task, Mishap::DeadLettered).await?;
        }
    }
    Ok(next)
}

/// Gives an attempt back: the task is queued again and the attempt does not count.
pub async fn give_back(tx: &Tx<'_>, lease: Lease, delay: Duration, why: &str) -> Result<(), TaskError> {
    requeue(tx, lease, delay, why, true).await
}

/// Adds fields to the payload that later attempts get.
pub async fn record_progress(db: &Db, lease: Lease, fields: &Value) -> Result<(), FailedAttempt> {
    store::extend_payload(&db.conn().await.map_err(database)?, lease, fields).await.map_err(database)
}

/// The attempt waits for something else, and holds nothing meanwhile: it goes on when it is [`hasten`]ed, or after `delay`.
pub(crate) async fn park(tx: &Tx<'_>, lease: Lease, delay: Duration) -> Result<(), TaskError> {
    leave(tx, Leaving { lease, outcome: None, error: None, result: None, delay, unburned: true }).await
}

/// Makes the subject's queued tasks due now. Wake the worker after the commit.
pub(crate) async fn hasten(tx: &Tx<'_>, subject_id: uuid::Uuid) -> Result<(), DbError> {
    store::hasten(tx, subject_id).await
}

/// Makes the subject's queued executor task due after `delay`.
pub(crate) async fn reschedule(tx: &Tx<'_>, subject_id: uuid::Uuid, delay: Duration) -> Result<(), DbError> {
    enqueue_store::reschedule(tx, subject_id, delay.as_secs_f64()).await
}

/// Makes the subjects' tasks at least as urgent as the work that waits for them.
pub(crate) async fn expedite(tx: &Tx<'_>, subjects: &[uuid::Uuid], work: Work) -> Result<(), DbError> {
    store::expedite(tx, subjects, work).await
}

/// Why subjects have no executor yet, with at most one statement. Omits those that wait for none.
pub(crate) async fn find_waits(
    query: &impl Query,
    subjects: &[uuid::Uuid],
    limits: &Limits,
) -> Result<HashMap<uuid::Uuid, Wait>, DbError> {
    if subjects.is_empty() {
        return Ok(HashMap::new());
    }
    let found = waits_store::list(query, subjects, limits).await?;
    Ok(found.iter().filter_map(|(subject, facts)| Some((*subject, waits::explain(facts)?))).collect())
}

/// The result of the latest task with the same kind, subject and payload, whoever requested it.
pub(crate) async fn find_recent_result(
    query: &impl Query,
    task: &ClaimedTask,
    age_max: Duration,
) -> Result<Option<Value>, DbError> {
    let subject = (task.business_unit_id, task.subject_id);
    store::find_recent_result(query, subject, (task.kind.as_str(), &task.payload), age_max).await
}

/// The latest result of a task without a payload, whoever requested it.
pub(crate) async fn find_subject_result(
    query: &impl Query,
    kind: super::TaskKind,
    subject: (BusinessUnitId, uuid::Uuid),
    age_max: Duration,
) -> Result<Option<Value>, DbError> {
    store::find_recent_result(query, subject, (kind.as_str(), &serde_json::json!({})), age_max).await
}

/// Queues a held task again. An `unburned` attempt does not count.
pub(crate) async fn requeue(
    tx: &Tx<'_>,
    lease: Lease,
    delay: Duration,
    error: &str,
    unburned: bool,
) -> Result<(), TaskError> {
    leave(tx, Leaving { lease, outcome: None, error: Some(error), result: None, delay, unburned }).await
}

async fn leave(query: &impl Query, leaving: Leaving<'_>) -> Result<(), TaskError> {
    held(store::leave(query, &leaving).await?)
}

/// Withdraws the subject's queued tasks and asks the running ones to stop. Returns the leases of the running ones.
pub async fn cancel_subject(tx: &Tx<'_>, subject_id: uuid::Uuid) -> Result<Vec<Lease>, DbError> {
    cancel_subjects(tx, &[subject_id]).await
}

/// [`cancel_subject`] for many, in one statement.
pub(crate) async fn cancel_subjects(tx: &Tx<'_>, subjects: &[uuid::Uuid]) -> Result<Vec<Lease>, DbError> {
    store::cancel_subjects(tx, subjects).await
}

fn held(still: bool) -> Result<(), TaskError> {
    if still { Ok(()) } else { Err(TaskError::LeaseLost) }
}

/// A task's error is shown to whoever asked: the cause goes to the log alone.
pub(crate) fn database(error: DbError) -> FailedAttempt {
    tracing::warn!(error = %error, "a database error interrupted a short task");
    FailedAttempt::Retry("a database operation failed".into())
}
