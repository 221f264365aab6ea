//! Queuing work on an instance: who wants it, and what follows from that for its task.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

use super::Instance;
use crate::formats::ids::{BusinessUnitId, IdSource, InstanceId, PreviewId, UserId};
use crate::platform::access::{Ctx, TraceParent};
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::urgency::Work;
use crate::platform::tasks::{self, ClaimedTask, NewTask, TaskClass, TaskKind};

/// Why there is a task: its payload. Each is an object in JSON, as payloads are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Cause {
    /// The instance's unit has asked.
    Request {},
    /// The same, for another size or other inputs. If only the inputs change, both sizes are equal.
    Resize { from: String, to: String },
    /// The unit wants a ready instance installed again, because it is down or its upgrade failed.
    Retry {},
    /// A sweep. Its upgrades are the rollout: they keep to its state, its window and its previews.
    Sweep {},
    /// Somebody wants to see what a catalog would do.
    Preview(PreviewId),
    /// A change has failed, and the previous size and inputs are installed again.
    Revert {},
    /// The outputs and live state are read again. `due_at` identifies the request that the task serves.
    Refresh { due_at: DateTime<Utc> },
    /// A Secret is written or removed.
    Deliver { id: Uuid, due_at: DateTime<Utc> },
}

impl Cause {
    /// Whether the task only keeps outputs current. It is stored as a verification.
    pub(super) fn is_follow_up(&self) -> bool {
        matches!(self, Self::Refresh { .. } | Self::Deliver { .. })
    }

    /// Whether the task is fleet-wide or routine work, which no user of the instance waits for.
    pub(super) fn is_bulk(&self) -> bool {
        matches!(self, Self::Sweep {} | Self::Preview(_) | Self::Refresh { .. })
    }

    /// Of a task; the most careful one if it does not say.
    pub(super) fn of(task: &ClaimedTask) -> Self {
        Self::deserialize(&task.payload).unwrap_or(Self::Sweep {})
    }
}

/// The instance that a task is about.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Subject {
    pub(crate) unit: BusinessUnitId,
    pub(crate) id: InstanceId,
    pub(crate) is_module: bool,
}

impl From<&Instance> for Subject {
    fn from(instance: &Instance) -> Self {
        Self { unit: instance.business_unit_id, id: instance.id, is_module: instance.namespace.is_none() }
    }
}

/// Who wants something done.
#[derive(Clone, Debug)]
pub(crate) struct Wish {
    pub(crate) cause: Cause,
    pub(crate) traceparent: Option<TraceParent>,
    pub(crate) by: Option<UserId>,
}

impl Wish {
    /// Whoever calls.
    pub(crate) fn of(ctx: &Ctx) -> Self {
        Self { cause: Cause::Request {}, traceparent: ctx.traceparent.clone(), by: ctx.actor.user_id() }
    }

    /// A sweep.
    pub(super) fn sweep() -> Self {
        Self { cause: Cause::Sweep {}, traceparent: None, by: None }
    }

    /// Queues it.
    pub(super) async fn enqueue(
        &self,
        tx: &Tx<'_>,
        ids: IdSource,
        subject: Subject,
        kind: TaskKind,
    ) -> Result<(), DbError> {
        tasks::service::enqueue(tx, ids, &self.task(subject, kind)).await.map(drop)
    }

    /// The task that does it.
    pub(crate) fn task(&self, subject: Subject, kind: TaskKind) -> NewTask {
        let payload = json!(self.cause);
        // With the cause: two previews of one instance are two tasks.
        let key = format!("{}:{}:{payload}", kind.as_str(), subject.id);
        let mut task = NewTask::new(kind, subject.unit, subject.id, key);
        (task.payload, task.traceparent, task.requested_by) = (payload, self.traceparent.clone(), self.by);
        if self.cause.is_bulk() {
            task.priority = Work::Bulk.priority();
        }
        if subject.is_module && !matches!(self.cause, Cause::Deliver { .. }) {
            // It needs no executor: the runs that it orders have their own.
            task.class = TaskClass::Short;
        }
        task
    }
}
