//! What the queued tasks of instances do: an attempt begins when its executor trades its ticket, and ends by a report or as a
//! dead letter.

use std::time::Duration;

pub use super::ending::dead_lettered;
use super::ending::{self, Ended};
use super::service::seal_outputs;
use super::store::{self, Installed, StoredInstance};
use super::wishes::Cause;
use super::{InstanceError, InstanceStatus, rules};
use crate::Deps;
use crate::formats::ids::{ClusterId, InstanceId};
use crate::formats::protocol::{AttemptFailed, InstanceDone, InstanceOrder, Operation, OutputKey};
use crate::formats::releases::ReleaseName;
use crate::platform::access::Scope;
use crate::platform::attempts::{self, InstanceCaller};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks::{self, ClaimedTask, TaskError, TaskKind};
use crate::provisioning::catalog::{self, Target, merge, placed};
use crate::provisioning::previews::{self, Shape};

/// What a kind of task does to an instance.
pub fn operation_of(kind: TaskKind) -> Option<Operation> {
    match kind {
        TaskKind::InstanceProvision => Some(Operation::Provision),
        TaskKind::InstanceUpgrade => Some(Operation::Upgrade),
        TaskKind::InstanceVerify => Some(Operation::Verify),
        TaskKind::InstanceDeprovision => Some(Operation::Deprovision),
        TaskKind::InstancePreview => Some(Operation::Preview),
        _ => None,
    }
}

/// Locks an instance before its task is locked; its service first, where the end of the task may halt that.
pub async fn lock_subject(tx: &Tx<'_>, kind: TaskKind, id: InstanceId) -> Result<(), DbError> {
    lock(tx, kind, id).await.map(drop)
}

pub(super) async fn lock(
    tx: &Tx<'_>,
    kind: TaskKind,
    id: InstanceId,
) -> Result<Option<StoredInstance>, DbError> {
    if matches!(kind, TaskKind::InstanceUpgrade | TaskKind::InstanceVerify)
        && let Some(service) = store::service_of(tx, id).await?
    {
        catalog::store::find_locked(tx, &service).await?;
    }
    store::lock(tx, Scope::All, id).await
}

/// Begins an executor's attempt and says what it is to do. Refused unless the instance still is where the task wants it.
pub async fn begin_attempt(
    tx: &Tx<'_>,
    task: &ClaimedTask,
    operation: Operation,
) -> Result<(InstanceOrder, ClusterId), InstanceError> {
    let id = InstanceId(task.subject_id);
    let found = lock(tx, task.kind, id).await?.ok_or(InstanceError::NotFound("instance"))?;
    let target = begin(tx, task, operation, &found).await?;
    if store::is_busy(tx, id, task.lease.task_id).await? {
        return Err(InstanceError::Busy);
    }
    let instance = found.instance;
    let (Target::Chart(mut target), Some(cluster_id), Some(namespace)) =
        (target, found.cluster_id, instance.namespace)
    else {
        return Err(InstanceError::NotFound("chart"));
    };
    merge(&mut target.values, &instance.inputs);
    let outputs = found.service.outputs.into_iter().map(|(name, source)| OutputKey {
        name,
        secret: placed(&source.secret, &instance.release_name, &namespace),
        key: source.key,
    });
    let order = InstanceOrder {
        instance_id: id,
        operation,
        target,
        helm_test: found.service.health.helm_test,
        outputs: outputs.collect(),
        release: ReleaseName { namespace, name: instance.release_name },
        seen_shapes: seen_shapes(tx, task).await?,
    };
    Ok((order, cluster_id))
}

/// What every attempt on a locked instance begins with. Returns what it is to install, or to compare with.
pub(super) async fn begin(
    tx: &Tx<'_>,
    task: &ClaimedTask,
    operation: Operation,
    found: &StoredInstance,
) -> Result<Target, InstanceError> {
    let instance = &found.instance;
    if !rules::is_wanted(operation, instance.status) {
        return Err(InstanceError::Outdated { status: instance.status });
    }
    if let Cause::Preview(preview) = Cause::of(task) {
        return previews::service::find_target(tx, preview, instance)
            .await?
            .ok_or(InstanceError::NotFound("preview"));
    }
    // What is in flight is finished: the attempt before may have left it in the middle.
    if is_of_rollout(task) && !(found.is_installing && task.attempts > 1) {
        let service = catalog::store::find(tx, &instance.service_type).await?;
        if !service.is_some_and(|service| service.is_rolling()) {
            return Err(InstanceError::RolloutStopped);
        }
    }
    if instance.status == InstanceStatus::Requested {
        store::advance(tx, instance.id, InstanceStatus::Provisioning, None).await?;
    }
    if matches!(operation, Operation::Provision | Operation::Upgrade) {
        store::begin_install(tx, found).await?;
    }
    Ok(found.target.clone())
}

fn is_of_rollout(task: &ClaimedTask) -> bool {
    task.kind == TaskKind::InstanceUpgrade && Cause::of(task) == Cause::Sweep {}
}

/// The only shapes that a begun attempt may have. `None`: any.
pub(super) async fn seen_shapes(
    query: &impl Query,
    task: &ClaimedTask,
) -> Result<Option<Vec<Shape>>, DbError> {
    if !is_of_rollout(task) {
        return Ok(None);
    }
    previews::service::seen(query, InstanceId(task.subject_id)).await
}

/// The attempt has done what it was to do, or has found that it must not.
pub async fn done(deps: &Deps, caller: &InstanceCaller, done: &InstanceDone) -> Result<(), InstanceError> {
    let outputs_sealed = seal_outputs(deps, caller.instance_id, &done.outputs)?;
    report(deps, caller, |StoredInstance { instance, service, .. }| match &done.unmade {
        Some(shape) if caller.operation == Operation::Preview => Ended::Previewed(shape.clone()),
        Some(shape) => Ended::permanent(&shape.refusal()),
        None => {
            let place = service.endpoint.as_ref().zip(instance.namespace.as_ref());
            let endpoint = place.map(|(text, namespace)| placed(text, &instance.release_name, namespace));
            Ended::Done(Installed { endpoint, outputs_sealed })
        }
    })
    .await
}

/// The attempt has not worked. Every kind of failure is tried again while there are attempts: what a cluster says today it may
/// not say in a minute.
pub async fn failed(
    deps: &Deps,
    caller: &InstanceCaller,
    failed: &AttemptFailed,
) -> Result<(), InstanceError> {
    report(deps, caller, |_| Ended::retry(&failed.error)).await
}

async fn report(
    deps: &Deps,
    caller: &InstanceCaller,
    ended: impl FnOnce(&StoredInstance) -> Ended,
) -> Result<(), InstanceError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let found =
        lock(&tx, caller.kind, caller.instance_id).await?.ok_or(InstanceError::NotFound("instance"))?;
    let task = tasks::service::lock_held(&tx, caller.lease).await.map_err(lost)?;
    ending::end(&tx, deps, &task, &found.instance, ended(&found)).await?;
    attempts::request_stop(&tx, caller.executor_id, "the attempt has ended").await?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

pub(super) fn lost(error: TaskError) -> InstanceError {
    match error {
        TaskError::Db(error) => error.into(),
        _ => InstanceError::LeaseLost,
    }
}
