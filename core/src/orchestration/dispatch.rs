//! Routes a failed task to the feature that owns its subject.

use crate::Deps;
use crate::delivery::policies;
use crate::delivery::runs::{self, RunError};
use crate::formats::ids::{IdSource, InstanceId, InventoryScopeId, RunId};
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, Backoff, ClaimedTask, FailedAttempt, Subject, TaskError, TaskKind};
use crate::provisioning::instances;
use crate::state_backend::{inventory, resources};

/// An attempt failed: its task is queued again, or is a dead letter, and then its feature learns of it.
#[plumbline_macros::boxed]
pub async fn fail_attempt(
    tx: &Tx<'_>,
    deps: &Deps,
    task: &ClaimedTask,
    failure: &FailedAttempt,
) -> Result<(), TaskError> {
    let next = tasks::service::fail(tx, task.lease, failure, rand::random(), &deps.limits).await?;
    if next == Backoff::DeadLettered {
        dead_lettered(tx, deps.ids, task, failure.why()).await?;
    }
    Ok(())
}

/// What follows from a dead letter, in the transaction that made it one.
#[plumbline_macros::boxed]
pub async fn dead_lettered(
    tx: &Tx<'_>,
    ids: IdSource,
    task: &ClaimedTask,
    error: &str,
) -> Result<(), DbError> {
    match (task.kind.subject(), task.kind) {
        (Subject::Run, _) => {
            let error = runs::service::executor_stops::unreported(tx, task, error).await?;
            runs::tasks::dead_lettered(tx, ids, task, &error).await.map_err(RunError::into_db)
        }
        (Subject::Instance, _) => instances::tasks::dead_lettered(tx, ids, task, error).await,
        (Subject::InventoryScope, _) => inventory::scans::dead_lettered(tx, ids, task, error).await,
        (Subject::Other, TaskKind::PolicyCheck) => policies::tasks::dead_lettered(tx, task, error).await,
        (Subject::Other, TaskKind::StateIndex) => {
            resources::tasks::dead_lettered(tx, task).await?;
            inventory::classification::request(tx, ids, task.business_unit_id).await
        }
        // The requester reads the error from the task.
        (Subject::Other, _) => Ok(()),
    }
}

/// Locks the rows of the task's feature, in their own order, before the task itself is locked: everything else that
/// touches both does the same, so there are no deadlocks.
#[plumbline_macros::boxed]
pub async fn lock_subject(tx: &Tx<'_>, kind: TaskKind, subject_id: uuid::Uuid) -> Result<(), DbError> {
    match kind.subject() {
        Subject::Run => runs::tasks::lock_subject(tx, RunId(subject_id)).await,
        Subject::Instance => instances::tasks::lock_subject(tx, kind, InstanceId(subject_id)).await,
        Subject::InventoryScope => inventory::scans::lock_subject(tx, InventoryScopeId(subject_id)).await,
        Subject::Other => Ok(()),
    }
}
