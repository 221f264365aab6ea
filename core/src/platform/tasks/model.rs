//! Tasks as plain data.

use std::time::Duration;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::TaskKind;
use super::urgency::Work;
use crate::formats::ids::{BusinessUnitId, TaskId, UserId};
use crate::formats::text::words;
use crate::platform::access::TraceParent;

words! {
    /// Where a task runs: in a dedicated executor, or as a short task inside a function.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum TaskClass {
        /// A launched executor.
        Executor => "executor",
        /// The `outbound` function; the worker itself if no address of a tenant's is called.
        Short => "short",
    }
}

words! {
    /// Status of a background task.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum TaskStatus {
        /// Waiting to be claimed.
        Queued => "queued",
        /// Claimed by a worker.
        Running => "running",
        /// Completed successfully.
        Done => "done",
        /// Dead-lettered after a permanent failure or too many attempts.
        Dead => "dead",
        /// Cancelled before completion.
        Cancelled => "cancelled",
        /// Replaced by a newer task.
        Superseded => "superseded",
    } with parse
}

impl TaskStatus {
    /// Every status.
    pub const ALL: [Self; 6] =
        [Self::Queued, Self::Running, Self::Done, Self::Dead, Self::Cancelled, Self::Superseded];
}

words! {
    /// How a task leaves the queue.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(rename_all = "snake_case")]
    pub enum FinishedOutcome {
        /// Finished well.
        Done => "done",
        /// Spent its attempts, or can never work: a dead letter, with its error.
        Dead => "dead",
        /// Withdrawn.
        Cancelled => "cancelled",
        /// Replaced by a newer one.
        Superseded => "superseded",
    }
}

words! {
    /// Phase of a running task's lease.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum LeasePhase {
        /// Claimed, but the executor has not redeemed its ticket, so no work has started.
        Launching => "launching",
        /// The executor is sending heartbeats.
        Live => "live",
        /// An apply in progress missed its heartbeat and may still be changing infrastructure.
        Unresponsive => "unresponsive",
    } with parse
}

/// A task to enqueue.
#[derive(Clone, Debug)]
pub struct NewTask {
    /// What to do.
    pub kind: TaskKind,
    /// Who runs it.
    pub class: TaskClass,
    /// For whom.
    pub business_unit_id: BusinessUnitId,
    /// The row that the task is about.
    pub subject_id: uuid::Uuid,
    /// What the handler needs beyond the subject; no secrets.
    pub payload: Value,
    /// Covers queued tasks only; contains what makes the work different.
    pub dedupe_key: String,
    /// Lower is sooner.
    pub priority: i32,
    /// Not before this long from now.
    pub delay: Duration,
    /// The trace that asked for it.
    pub traceparent: Option<TraceParent>,
    /// The person who asked; `None` for the system.
    pub requested_by: Option<UserId>,
}

impl NewTask {
    /// A task with the default priority, due at once.
    pub fn new(
        kind: TaskKind,
        unit: BusinessUnitId,
        subject: impl Into<uuid::Uuid>,
        dedupe_key: String,
    ) -> Self {
        Self {
            kind,
            class: kind.class(),
            business_unit_id: unit,
            subject_id: subject.into(),
            payload: Value::Object(serde_json::Map::new()),
            dedupe_key,
            priority: Work::Interactive.priority(),
            delay: Duration::ZERO,
            traceparent: None,
            requested_by: None,
        }
    }

    /// Like [`Self::new`], with the dedupe key `KIND:SUBJECT`.
    pub(crate) fn for_subject(kind: TaskKind, unit: BusinessUnitId, subject: uuid::Uuid) -> Self {
        Self::new(kind, unit, subject, format!("{}:{subject}", kind.as_str()))
    }
}

/// What became of an enqueue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Enqueued {
    /// A new row.
    New(TaskId),
    /// A queued task with the same dedupe key exists; nothing was added.
    Existing(TaskId),
}

impl Enqueued {
    /// The task either way.
    pub fn task_id(self) -> TaskId {
        match self {
            Self::New(id) | Self::Existing(id) => id,
        }
    }
}

/// The right to write about a task: names one attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lease {
    /// The task.
    pub task_id: TaskId,
    /// Its fencing token at the claim.
    pub token: i64,
}

/// A lease of which more is known than that nobody has taken it away.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LiveLease {
    /// The database's time.
    pub now: DateTime<Utc>,
    /// When the attempt is over, however often it is renewed.
    pub attempt_ends_at: DateTime<Utc>,
}

/// A task in the hands of a worker.
#[derive(Clone, Debug)]
pub struct ClaimedTask {
    /// The right to write about it.
    pub lease: Lease,
    /// What to do.
    pub kind: TaskKind,
    /// For whom.
    pub business_unit_id: BusinessUnitId,
    /// The row that it is about.
    pub subject_id: uuid::Uuid,
    /// What the handler needs.
    pub payload: Value,
    /// Which attempt this is, from 1.
    pub attempts: i32,
    /// How many there may be.
    pub attempts_max: i32,
    /// The trace that asked for it.
    pub traceparent: Option<TraceParent>,
    /// The person who asked.
    pub requested_by: Option<UserId>,
    /// How long the task was due before it was claimed.
    pub waited: Duration,
}

/// How an attempt failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FailedAttempt {
    /// Trying again may work.
    Retry(String),
    /// The same, but not before this long from now.
    RetryAfter(String, Duration),
    /// Trying again will give the same.
    Permanent(String),
    /// Whoever should have begun the work refused for now: the attempt does not count.
    NotBegun(String),
    /// The work must wait for this long. The attempt does not count.
    Postponed(String, Duration),
}

impl FailedAttempt {
    /// One sentence for people.
    pub fn why(&self) -> &str {
        match self {
            Self::Retry(why)
            | Self::RetryAfter(why, _)
            | Self::Permanent(why)
            | Self::NotBegun(why)
            | Self::Postponed(why, _) => why,
        }
    }
}

/// What follows from a failed attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Backoff {
    /// Queued again, after this long.
    Requeued(Duration),
    /// Queued again, after this long, as if there had been no attempt.
    GivenBack(Duration),
    /// Moved to the history as a dead letter.
    DeadLettered,
}

/// Background task.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct TaskView {
    /// Task ID.
    pub id: TaskId,
    /// Business unit that owns the task.
    pub business_unit_id: BusinessUnitId,
    /// Task type.
    pub kind: TaskKind,
    /// Same as `kind`.
    #[schema(value_type = String)]
    pub job: TaskKind,
    /// Task class, which determines the concurrency limit that applies.
    pub class: TaskClass,
    /// ID of the object that the task operates on, such as a run or an instance.
    pub subject_id: uuid::Uuid,
    /// Task status.
    pub status: TaskStatus,
    /// Lease phase of the current attempt; set only while the task is running.
    pub lease_phase: Option<LeasePhase>,
    /// Number of attempts so far.
    pub attempts: i32,
    /// Maximum number of attempts.
    pub attempts_max: i32,
    /// Earliest time at which the task can run.
    pub run_after: Option<DateTime<Utc>>,
    /// Worker that claimed the task.
    pub claimed_by: Option<String>,
    /// Error from the last attempt.
    pub last_error: Option<String>,
    /// Result of a finished short task; omitted in lists.
    pub result: Option<Value>,
    /// ID of the dead-lettered task that this task replays.
    pub replay_of: Option<TaskId>,
    /// User who requested the task; `null` for system tasks.
    pub requested_by: Option<UserId>,
    /// Creation time.
    pub created_at: DateTime<Utc>,
    /// Completion time.
    pub finished_at: Option<DateTime<Utc>>,
}

/// What can go wrong with a task.
#[derive(Debug, thiserror::Error)]
pub enum TaskError {
    /// Another attempt owns the task, or it has ended: the caller must stop.
    #[error("the task lease was lost: the task has ended or another attempt claimed it")]
    LeaseLost,
    /// No such task in this scope.
    #[error("the task was not found")]
    NotFound,
    /// Only a dead letter whose subject has not ended with it can be replayed.
    #[error("this task cannot be replayed: {0}")]
    NotReplayable(&'static str),
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] crate::platform::access::AccessError),
    /// The database.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Db(#[from] crate::platform::db::DbError),
}
