//! How an attempt on an instance ends, be it a chart or a module. Callers have locked service, instance and task.

use std::collections::BTreeSet;

use serde_json::json;

use super::outputs::{self, Installed};
use super::service::record_of;
use super::store::{self, StoredInstance};
use super::tasks::{is_of_rollout, lost, operation_of};
use super::wishes::{Cause, Wish};
use super::{
    Instance, InstanceError, InstanceStatus, changes, changes_store, comparisons, definitions,
    definitions_store, deletions, deletions_store, health, holds, live, notices, rollouts, volumes,
};
use crate::Deps;
use crate::delivery::notifications::{Event, InstanceFailure};
use crate::delivery::runs::ordered;
use crate::formats::gates::BaselineFinding;
use crate::formats::ids::{IdSource, InstanceId};
use crate::formats::protocol::instance_checks::Health;
use crate::formats::protocol::{Operation, VolumeReport};
use crate::platform::access::{Actor, Scope};
use crate::platform::audit::Action;
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, Backoff, ClaimedTask, FailedAttempt, FinishedOutcome, TaskKind};
use crate::provisioning::previews::{self, Shape};

const ERROR_CHARS_MAX: usize = 2_000;

/// What became of an attempt.
pub(super) enum Ended {
    /// It has done what it was to do; this is what an installation gave.
    Done(Box<Installed>),
    /// A release was uninstalled, and this happened to its volume claims.
    Removed(Vec<VolumeReport>),
    /// It was not started, for a reason that the next attempt would have too.
    Refused(String),
    /// It was not started, because these volume claims were deleted or replaced.
    ClaimsLost(Vec<String>),
    /// A preview has found these changes, or this refusal.
    Previewed { result: Result<Shape, String>, unaccepted: BTreeSet<BaselineFinding> },
    /// A user has rejected or withdrawn its plan, which is no dead letter.
    Declined { why: String, is_untouched: bool },
    /// Its plan was withdrawn, because the rollout no longer needs the upgrade.
    Unneeded,
    /// An upgrade has failed, and no attempt of its task has changed anything.
    Untouched(FailedAttempt),
    /// It has not worked.
    Failed(FailedAttempt),
}

impl Ended {
    /// A failure that the next attempt may not have.
    pub(super) fn retry(why: &str) -> Self {
        Self::Failed(FailedAttempt::Retry(shortened(why)))
    }

    /// One that it would.
    pub(super) fn permanent(why: &str) -> Self {
        Self::Failed(permanent(why))
    }
}

pub(super) fn permanent(why: &str) -> FailedAttempt {
    FailedAttempt::Permanent(shortened(why))
}

fn shortened(why: &str) -> String {
    why.chars().filter(|c| *c != '\0').take(ERROR_CHARS_MAX).collect()
}

/// Ends the attempt, and moves the instance on.
#[plumbline_macros::boxed]
pub(super) async fn end(
    tx: &Tx<'_>,
    deps: &Deps,
    task: &ClaimedTask,
    found: &StoredInstance,
    ended: Ended,
) -> Result<(), InstanceError> {
    let instance = &found.instance;
    let operation = operation_of(task.kind).ok_or(InstanceError::LeaseLost)?;
    let finish = async |outcome, why: Option<&str>| {
        tasks::service::finish(tx, task.lease, outcome, why, None).await.map_err(lost)
    };
    if Cause::of(task).is_follow_up() {
        return end_follow_up(tx, deps, task, found, ended).await;
    }
    if !found.wants(operation) {
        return finish(FinishedOutcome::Cancelled, Some("the instance's status has changed")).await;
    }
    let place = (instance.business_unit_id, instance.id);
    let installed = match ended {
        Ended::Failed(failure) => return fail(tx, deps, (task, operation), found, &failure, false).await,
        Ended::Untouched(failure) => return fail(tx, deps, (task, operation), found, &failure, true).await,
        Ended::Refused(why) => return refuse(tx, deps, task, operation, found, &why).await,
        Ended::ClaimsLost(claims) => {
            let why = live::record_lost(tx, deps.ids, found, &claims).await?;
            return refuse(tx, deps, task, operation, found, &why).await;
        }
        Ended::Declined { why, is_untouched } => {
            store::set_error(tx, instance.id, Some(&why)).await?;
            finish(FinishedOutcome::Cancelled, Some(&why)).await?;
            give_up(tx, deps.ids, task, &why, is_untouched).await?;
            return Ok(undo_begin(tx, task, is_untouched).await?);
        }
        Ended::Unneeded => {
            finish(FinishedOutcome::Cancelled, Some("the rollout no longer needs this upgrade")).await?;
            return Ok(definitions_store::withdraw(tx, instance.id).await?);
        }
        Ended::Previewed { result, unaccepted } => {
            if let Cause::Preview(preview) = Cause::of(task) {
                previews::service::record_unaccepted(tx, preview, instance.id, &unaccepted).await?;
            }
            conclude_preview(
                tx,
                task,
                result.map_err(|why| shortened(&why)).as_ref().map_err(String::as_str),
            )
            .await?;
            return finish(FinishedOutcome::Done, None).await;
        }
        Ended::Removed(reports) => {
            volumes::record(tx, deps.ids, place, Some(task.lease.task_id), &reports).await?;
            Box::default()
        }
        Ended::Done(installed) => installed,
    };
    move_on(tx, deps.ids, (task, operation), found, &installed).await?;
    finish(FinishedOutcome::Done, None).await?;
    outputs::enqueue_due(tx, deps.ids, instance.id).await?;
    let details = json!({ "operation": operation, "attempt": task.attempts });
    Ok(record_of(tx, &Actor::System, place, Action::InstanceTaskDone, details).await?)
}

#[plumbline_macros::boxed]
async fn refuse(
    tx: &Tx<'_>,
    deps: &Deps,
    task: &ClaimedTask,
    operation: Operation,
    found: &StoredInstance,
    why: &str,
) -> Result<(), InstanceError> {
    let (id, why) = (found.instance.id, shortened(why));
    // A refusal is what the preview was to find out, and no dead letter.
    if operation == Operation::Preview {
        conclude_preview(tx, task, Err(why.as_str())).await?;
        return tasks::service::finish(tx, task.lease, FinishedOutcome::Done, None, None).await.map_err(lost);
    }
    let is_untouched = operation == Operation::Upgrade && task.attempts == 1;
    fail(tx, deps, (task, operation), found, &FailedAttempt::Permanent(why), is_untouched).await?;
    if operation == Operation::Deprovision {
        deletions_store::set_begun(tx, id, false).await?;
    }
    Ok(())
}

async fn end_follow_up(
    tx: &Tx<'_>,
    deps: &Deps,
    task: &ClaimedTask,
    found: &StoredInstance,
    ended: Ended,
) -> Result<(), InstanceError> {
    let result = match ended {
        Ended::Done(installed) => Ok(installed),
        Ended::Refused(why) => Err(shortened(&why)),
        Ended::Failed(failure) | Ended::Untouched(failure) => {
            return fail(tx, deps, (task, Operation::Verify), found, &failure, false).await;
        }
        Ended::Removed(_)
        | Ended::Previewed { .. }
        | Ended::Declined { .. }
        | Ended::Unneeded
        | Ended::ClaimsLost(_) => Err("the executor reported another operation".to_owned()),
    };
    outputs::conclude(tx, deps.ids, task, found, result.as_deref().map_err(String::as_str)).await?;
    tasks::service::finish(tx, task.lease, FinishedOutcome::Done, None, None).await.map_err(lost)?;
    Ok(outputs::enqueue_due(tx, deps.ids, found.instance.id).await.map(drop)?)
}

/// `is_untouched`: no attempt of the task has changed anything.
async fn fail(
    tx: &Tx<'_>,
    deps: &Deps,
    (task, operation): (&ClaimedTask, Operation),
    found: &StoredInstance,
    failure: &FailedAttempt,
    is_untouched: bool,
) -> Result<(), InstanceError> {
    // Previews, refreshes and deliveries have errors of their own.
    if operation != Operation::Preview && !Cause::of(task).is_follow_up() {
        let place @ (_, id) = found.place();
        let message = format!("Attempt {} of {} failed: {}", task.attempts, task.attempts_max, failure.why());
        store::add_event(tx, deps.ids, place, ("attempt_failed", &message), Some(task.lease.task_id)).await?;
        store::set_error(tx, id, Some(failure.why())).await?;
    }
    let next = tasks::service::fail(tx, task.lease, failure, rand::random(), &deps.limits).await;
    if next.map_err(lost)? == Backoff::DeadLettered {
        give_up(tx, deps.ids, task, failure.why(), is_untouched).await?;
        if is_untouched || operation == Operation::Provision {
            holds::repair_without_upgrade(tx, deps.ids, task, found, failure.why()).await?;
        }
    }
    Ok(undo_begin(tx, task, is_untouched).await?)
}

async fn undo_begin(tx: &Tx<'_>, task: &ClaimedTask, is_untouched: bool) -> Result<(), DbError> {
    // Without its revert, the instance has other values than its record.
    if is_untouched && Cause::of(task) != (Cause::Revert {}) {
        definitions_store::undo_begin(tx, InstanceId(task.subject_id)).await?;
    }
    Ok(())
}

async fn move_on(
    tx: &Tx<'_>,
    ids: IdSource,
    (task, operation): (&ClaimedTask, Operation),
    found: &StoredInstance,
    installed: &Installed,
) -> Result<(), DbError> {
    let (instance, id) = (&found.instance, found.instance.id);
    if matches!(operation, Operation::Provision | Operation::Upgrade) {
        definitions_store::installed(tx, id, installed.wants_pods).await?;
        definitions::update_hold(tx, id).await?;
        outputs::record(tx, ids, task, found, installed).await?;
    }
    if let Some(live) = &installed.live {
        live::record_objects(tx, ids, found, live, true).await?;
    }
    if found.cluster_id.is_some() && operation != Operation::Deprovision {
        comparisons::record_report(tx, ids, found, installed.live.as_ref(), operation != Operation::Verify)
            .await?;
    }
    let health = installed.live.as_ref().map(|live| &live.health);
    let event = match operation {
        Operation::Provision => {
            store::advance(tx, id, InstanceStatus::Ready, None).await?;
            record_checked(tx, ids, instance, health.unwrap_or(&Health::Unknown)).await?;
            let ready = Instance { endpoint: installed.endpoint.clone(), ..instance.clone() };
            notices::announce(tx, ids, &ready, Event::InstanceReady).await?;
            ("ready", "Installed and ready")
        }
        Operation::Upgrade => {
            let wish =
                Wish { cause: Cause::of(task), traceparent: task.traceparent.clone(), by: task.requested_by };
            wish.enqueue(tx, ids, instance.into(), TaskKind::InstanceVerify).await?;
            ("upgraded", "Upgraded; health check pending")
        }
        Operation::Verify => {
            store::set_error(tx, id, None).await?;
            if Cause::of(task) == (Cause::Sweep {}) {
                definitions_store::end_rollout(tx, id).await?;
            }
            let running = installed.live.as_ref().and_then(|live| live.running.as_ref());
            let has_old_pods = running.is_some_and(|running| running.compare(None).outdated.is_some());
            record_checked(tx, ids, instance, health.unwrap_or(&Health::Healthy)).await?;
            match health {
                Some(Health::Unknown) => ("verified", "Upgrade complete; no object reports its health"),
                Some(Health::Down(_)) => ("verified", "Upgrade complete; the instance is down"),
                _ if has_old_pods => ("verified", "Upgrade installed; its pods must still be replaced"),
                _ => ("verified", "Health check passed after the upgrade"),
            }
        }
        Operation::Deprovision => {
            deletions::complete(tx, id).await?;
            ("deleted", "Deleted")
        }
        Operation::Preview => return conclude_preview(tx, task, Err("no preview was reported")).await,
    };
    store::add_event(tx, ids, (instance.business_unit_id, id), event, Some(task.lease.task_id)).await
}

async fn record_checked(
    tx: &Tx<'_>,
    ids: IdSource,
    instance: &Instance,
    health: &Health,
) -> Result<(), DbError> {
    changes_store::keep(tx, instance.id).await?;
    definitions_store::prove(tx, instance.id, matches!(health, Health::Down(_))).await?;
    health::record(tx, ids, instance, health, None).await
}

/// A task has spent its attempts. Only what was never installed is broken by that: what was upgraded still serves, and what is to
/// go is removed later.
pub async fn dead_lettered(
    tx: &Tx<'_>,
    ids: IdSource,
    task: &ClaimedTask,
    error: &str,
) -> Result<(), DbError> {
    give_up(tx, ids, task, error, false).await
}

async fn give_up(
    tx: &Tx<'_>,
    ids: IdSource,
    task: &ClaimedTask,
    error: &str,
    is_untouched: bool,
) -> Result<(), DbError> {
    let place @ (_, id) = (task.business_unit_id, InstanceId(task.subject_id));
    let Some(operation) = operation_of(task.kind) else { return Ok(()) };
    let Some(found) = store::find(tx, Scope::All, id).await? else { return Ok(()) };
    if Cause::of(task).is_follow_up() {
        return outputs::conclude(tx, ids, task, &found, Err(error)).await;
    }
    // An upgrade that was stopped because its instance goes says nothing of the version.
    if !found.wants(operation) {
        return Ok(());
    }
    match operation {
        Operation::Preview => return conclude_preview(tx, task, Err(error)).await,
        Operation::Provision => {
            store::advance(tx, id, InstanceStatus::Failed, Some(error)).await?;
            notices::announce_failure(tx, ids, &found.instance, Some(InstanceFailure::Provision), error)
                .await?;
        }
        Operation::Deprovision => {
            if deletions_store::failed(tx, id, error).await? {
                notices::announce_failure(
                    tx,
                    ids,
                    &found.instance,
                    None,
                    &format!("The deletion failed: {error}"),
                )
                .await?;
            }
        }
        // The loss is already announced, and no fault of the version, unless an earlier attempt may have caused it.
        Operation::Upgrade if is_untouched && !found.lost_claims.is_empty() => {
            store::upgrade_failed(tx, id, error).await?;
        }
        Operation::Upgrade if is_untouched && is_of_rollout(task) => {
            holds::after_refusal(tx, ids, &found, error).await?
        }
        Operation::Upgrade | Operation::Verify => give_up_upgrade(tx, ids, task, &found, error).await?,
    }
    let message = format!("Failed permanently on attempt {}: {error}", task.attempts);
    store::add_event(tx, ids, place, ("given_up", &message), Some(task.lease.task_id)).await?;
    changes::revert(tx, ids, task, &found, is_untouched).await?;
    definitions::update_hold(tx, id).await?;
    let details = json!({ "operation": operation, "error": error });
    record_of(tx, &Actor::System, place, Action::InstanceTaskFail, details).await
}

/// Only a rollout's upgrade halts the rollout: one tenant's request must not stop the upgrades of the others.
async fn give_up_upgrade(
    tx: &Tx<'_>,
    ids: IdSource,
    task: &ClaimedTask,
    found: &StoredInstance,
    error: &str,
) -> Result<(), DbError> {
    let (instance, cause) = (&found.instance, Cause::of(task));
    store::upgrade_failed(tx, instance.id, error).await?;
    let failure = match &cause {
        // Its message says that the previous size returns.
        Cause::Resize { from, to } if from != to && !ordered::has_applied(tx, task).await? => {
            InstanceFailure::Resize
        }
        _ => InstanceFailure::Upgrade,
    };
    notices::announce_failure(tx, ids, instance, Some(failure), error).await?;
    match cause {
        Cause::Resize { .. }
        | Cause::Retry {}
        | Cause::Revert {}
        | Cause::Refresh { .. }
        | Cause::Deliver { .. } => Ok(()),
        // The failure says nothing about the version.
        Cause::Sweep {} if found.was_down_before => {
            definitions_store::refuse(tx, instance, error).await.map(drop)
        }
        Cause::Request {} | Cause::Sweep {} | Cause::Preview(_) => {
            rollouts::halt(tx, ids, found, error).await
        }
    }
}

async fn conclude_preview(
    tx: &Tx<'_>,
    task: &ClaimedTask,
    result: Result<&Shape, &str>,
) -> Result<(), DbError> {
    let Cause::Preview(preview) = Cause::of(task) else { return Ok(()) };
    previews::service::conclude(tx, preview, InstanceId(task.subject_id), result).await
}
