//! How an attempt on an instance ends, be it a chart or a module. Callers have locked service, instance and task.

use serde_json::json;

use super::service::record_of;
use super::store::{self, Installed};
use super::tasks::{lost, operation_of};
use super::wishes::{Cause, Wish};
use super::{Instance, InstanceError, InstanceStatus, rules};
use crate::Deps;
use crate::formats::ids::{IdSource, InstanceId};
use crate::formats::protocol::Operation;
use crate::platform::access::{Actor, Scope};
use crate::platform::audit::Action;
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, Backoff, ClaimedTask, FailedAttempt, FinishedOutcome, TaskKind};
use crate::provisioning::catalog;
use crate::provisioning::previews::{self, Shape};

const ERROR_CHARS_MAX: usize = 2_000;

/// What became of an attempt.
pub(super) enum Ended {
    /// It has done what it was to do; this is what an installation gave.
    Done(Installed),
    /// A preview has found this.
    Previewed(Shape),
    /// It has not worked.
    Failed(FailedAttempt),
}

impl Ended {
    /// A failure that the next attempt may not have.
    pub(super) fn retry(why: &str) -> Self {
        Self::Failed(FailedAttempt::Retry(why.chars().take(ERROR_CHARS_MAX).collect()))
    }

    /// One that it would.
    pub(super) fn permanent(why: &str) -> Self {
        Self::Failed(FailedAttempt::Permanent(why.chars().take(ERROR_CHARS_MAX).collect()))
    }
}

/// Ends the attempt, and moves the instance on.
pub(super) async fn end(
    tx: &Tx<'_>,
    deps: &Deps,
    task: &ClaimedTask,
    instance: &Instance,
    ended: Ended,
) -> Result<(), InstanceError> {
    let operation = operation_of(task.kind).ok_or(InstanceError::LeaseLost)?;
    let finish =
        async |outcome, why| tasks::service::finish(tx, task.lease, outcome, why, None).await.map_err(lost);
    if !rules::is_wanted(operation, instance.status) {
        return finish(FinishedOutcome::Cancelled, Some("the instance is being deleted")).await;
    }
    let place = (instance.business_unit_id, instance.id);
    match ended {
        Ended::Failed(failure) => {
            // A preview is none of the tenant's business.
            if operation != Operation::Preview {
                let message =
                    format!("Attempt {} of {} failed: {}", task.attempts, task.attempts_max, failure.why());
                store::add_event(tx, deps.ids, place, ("attempt_failed", &message), Some(task.lease.task_id))
                    .await?;
                store::set_error(tx, instance.id, Some(failure.why())).await?;
            }
            let next = tasks::service::fail(tx, task.lease, &failure, rand::random(), &deps.limits).await;
            if next.map_err(lost)? == Backoff::DeadLettered {
                dead_lettered(tx, deps.ids, task, failure.why()).await?;
            }
            Ok(())
        }
        Ended::Previewed(shape) => {
            conclude_preview(tx, task, Ok(&shape)).await?;
            finish(FinishedOutcome::Done, None).await
        }
        Ended::Done(installed) => {
            move_on(tx, deps.ids, (task, operation), instance, &installed).await?;
            finish(FinishedOutcome::Done, None).await?;
            let details = json!({ "operation": operation, "attempt": task.attempts });
            Ok(record_of(tx, &Actor::System, place, Action::InstanceTaskDone, details).await?)
        }
    }
}

async fn move_on(
    tx: &Tx<'_>,
    ids: IdSource,
    (task, operation): (&ClaimedTask, Operation),
    instance: &Instance,
    installed: &Installed,
) -> Result<(), DbError> {
    let id = instance.id;
    let event = match operation {
        Operation::Provision => {
            store::installed(tx, id, installed).await?;
            store::advance(tx, id, InstanceStatus::Ready, None).await?;
            ("ready", "Installed and ready")
        }
        Operation::Upgrade => {
            store::installed(tx, id, installed).await?;
            let wish =
                Wish { cause: Cause::of(task), traceparent: task.traceparent.clone(), by: task.requested_by };
            wish.enqueue(tx, ids, instance.into(), TaskKind::InstanceVerify).await?;
            ("upgraded", "Upgraded; health check pending")
        }
        Operation::Verify => {
            store::set_error(tx, id, None).await?;
            ("verified", "Health check passed after the upgrade")
        }
        Operation::Deprovision => {
            store::advance(tx, id, InstanceStatus::Deleted, None).await?;
            store::forget_outputs(tx, id).await?;
            ("deleted", "Deleted")
        }
        Operation::Preview => return conclude_preview(tx, task, Err("no preview was reported")).await,
    };
    store::add_event(tx, ids, (instance.business_unit_id, id), event, Some(task.lease.task_id)).await
}

/// A task has spent its attempts. Only what was never installed is broken by that: what was upgraded still serves, and what is to
/// go is removed later.
pub async fn dead_lettered(
    tx: &Tx<'_>,
    ids: IdSource,
    task: &ClaimedTask,
    error: &str,
) -> Result<(), DbError> {
    let place @ (_, id) = (task.business_unit_id, InstanceId(task.subject_id));
    let Some(operation) = operation_of(task.kind) else { return Ok(()) };
    let found = store::find(tx, Scope::All, id).await?.map(|found| found.instance);
    // An upgrade that was stopped because its instance goes says nothing of the version.
    let Some(instance) = found.filter(|found| rules::is_wanted(operation, found.status)) else {
        return Ok(());
    };
    match operation {
        Operation::Preview => return conclude_preview(tx, task, Err(error)).await,
        Operation::Provision => {
            store::advance(tx, id, InstanceStatus::Failed, Some(error)).await?;
        }
        Operation::Deprovision => store::removal_failed(tx, id, error).await?,
        Operation::Upgrade | Operation::Verify => {
            store::upgrade_failed(tx, id, error).await?;
            match Cause::of(task) {
                // What one tenant wishes stops nobody else's upgrades. The rollout brings the old size back.
                Cause::Resize { from, .. } => store::set_size(tx, id, &from).await?,
                _ => catalog::service::halt(tx, &instance.service_type, place, error).await?,
            }
        }
    }
    let message = format!("Failed permanently on attempt {}: {error}", task.attempts);
    store::add_event(tx, ids, place, ("given_up", &message), Some(task.lease.task_id)).await?;
    let details = json!({ "operation": operation, "error": error });
    record_of(tx, &Actor::System, place, Action::InstanceTaskFail, details).await
}

async fn conclude_preview(
    tx: &Tx<'_>,
    task: &ClaimedTask,
    result: Result<&Shape, &str>,
) -> Result<(), DbError> {
    let Cause::Preview(preview) = Cause::of(task) else { return Ok(()) };
    previews::service::conclude(tx, preview, InstanceId(task.subject_id), result).await
}
