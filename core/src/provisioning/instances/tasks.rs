//! What the queued tasks of instances do: an attempt begins when its executor trades its ticket, and ends by a report or as a
//! dead letter.

use std::time::Duration;

use super::definitions_store::{self, Definition};
pub use super::ending::dead_lettered;
use super::ending::{self, Ended};
#[expect(deprecated, reason = "a released path")]
pub use super::released::begin_attempt;
use super::store::{self, Installed, StoredInstance};
use super::wishes::Cause;
use super::{InstanceError, InstanceStatus, health, rules, secrets};
use crate::Deps;
use crate::formats::ids::{ClusterId, InstanceId};
use crate::formats::protocol::{
    AttemptFailed, InstanceDone, InstanceHealthReport, InstanceOrder, Operation, OutputKey,
};
use crate::formats::releases::ReleaseName;
use crate::platform::access::Scope;
use crate::platform::attempts::{self, InstanceCaller};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::secrets::Keyring;
use crate::platform::tasks::{self, ClaimedTask, TaskError, TaskKind};
use crate::provisioning::catalog::{self, Placeholders, Target, merge, placed, secret_names};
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

/// The service and the cluster of a Helm instance. `None` for a Terraform module or an unknown ID.
pub async fn find_service_and_cluster(
    query: &impl Query,
    id: InstanceId,
) -> Result<Option<(String, ClusterId)>, DbError> {
    let found = store::find(query, Scope::All, id).await?;
    Ok(found.and_then(|found| Some((found.instance.service_type, found.cluster_id?))))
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

/// Begins an executor's attempt, unless the instance's status has changed. Returns the order, its cluster, and the instance's
/// generated secrets, which the executor must mask.
pub async fn begin_attempt_with_secrets(
    tx: &Tx<'_>,
    keys: &Keyring,
    task: &ClaimedTask,
    operation: Operation,
) -> Result<(InstanceOrder, ClusterId, Vec<String>), InstanceError> {
    let id = InstanceId(task.subject_id);
    let found = lock(tx, task.kind, id).await?.ok_or(InstanceError::NotFound("instance"))?;
    let definition = begin(tx, task, operation, &found).await?;
    if store::is_busy(tx, id, task.lease.task_id).await? {
        return Err(InstanceError::Busy);
    }
    let instance = &found.instance;
    let (Target::Chart(mut target), Some(cluster_id), Some(namespace)) =
        (definition.target, found.cluster_id, instance.namespace.as_deref())
    else {
        return Err(InstanceError::NotFound("chart"));
    };
    let generated = secrets::ensure(tx, keys, &found, secret_names(&target.values), operation).await?;
    let unit = business_units::service::find_slug(tx, instance.business_unit_id).await?.unwrap_or_default();
    let release = instance.release_name.as_str();
    // Before the inputs are merged, so that an input cannot refer to a secret.
    Placeholders { release, namespace, unit: &unit, secrets: &generated }.fill(&mut target.values);
    merge(&mut target.values, &instance.inputs);
    let outputs = definition.outputs.into_iter().map(|(name, source)| OutputKey {
        name,
        secret: placed(&source.secret, release, namespace),
        key: source.key,
    });
    let order = InstanceOrder {
        instance_id: id,
        operation,
        target,
        helm_test: found.service.health.helm_test,
        outputs: outputs.collect(),
        release: ReleaseName { namespace: namespace.to_owned(), name: release.to_owned() },
        seen_shapes: seen_shapes(tx, task).await?,
        volumes: found.service.volumes.unwrap_or_default(),
        has_own_namespace: found.has_own_namespace,
        was_installed: instance.chart_version.is_some(),
    };
    Ok((order, cluster_id, generated.into_values().collect()))
}

/// What every attempt on a locked instance begins with. Returns what it is to install, or to compare with.
pub(super) async fn begin(
    tx: &Tx<'_>,
    task: &ClaimedTask,
    operation: Operation,
    found: &StoredInstance,
) -> Result<Definition, InstanceError> {
    let instance = &found.instance;
    if !rules::is_wanted(operation, instance.status) {
        return Err(InstanceError::Outdated { status: instance.status });
    }
    if let Cause::Preview(preview) = Cause::of(task) {
        let target = previews::service::find_target(tx, preview, instance).await?;
        let target = target.ok_or(InstanceError::NotFound("preview"))?;
        return Ok(Definition { target, ..found.current.clone() });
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
    let definition = match (operation, Cause::of(task)) {
        (Operation::Provision, _) | (Operation::Upgrade, Cause::Retry {}) => {
            found.reinstallable().ok_or(InstanceError::RolloutStopped)?
        }
        _ => &found.current,
    };
    if matches!(operation, Operation::Provision | Operation::Upgrade) {
        definitions_store::begin_install(tx, instance.id, definition).await?;
    }
    Ok(definition.clone())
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
#[plumbline_macros::boxed]
pub async fn done(deps: &Deps, caller: &InstanceCaller, done: &InstanceDone) -> Result<(), InstanceError> {
    let outputs_sealed = secrets::seal_outputs(&deps.keys, caller.instance_id, &done.outputs)?;
    report(deps, caller, |found| match (&done.refused, &done.unmade, caller.operation) {
        (Some(why), ..) => Ended::Refused(why.clone()),
        (None, Some(shape), Operation::Preview) => Ended::Previewed(shape.clone()),
        (None, Some(shape), _) => Ended::permanent(&shape.refusal()),
        (None, None, Operation::Deprovision) => Ended::Removed(done.volumes.clone()),
        (None, None, _) => {
            let StoredInstance { instance, service, .. } = found;
            let place = service.endpoint.as_ref().zip(instance.namespace.as_ref());
            let endpoint = place.map(|(text, namespace)| placed(text, &instance.release_name, namespace));
            let changed_outputs = secrets::changed_outputs(&deps.keys, found, &done.outputs);
            Ended::Done(Installed { endpoint, outputs_sealed, changed_outputs, wants_pods: done.wants_pods })
        }
    })
    .await
}

/// Records whether the instance's workloads are ready. Ignored while the instance is being installed or deleted.
#[plumbline_macros::boxed]
pub async fn report_health(
    deps: &Deps,
    caller: &InstanceCaller,
    report: &InstanceHealthReport,
) -> Result<(), InstanceError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let found = store::lock(&tx, Scope::All, caller.instance_id).await?;
    let instance = found.ok_or(InstanceError::NotFound("instance"))?.instance;
    tasks::service::lock_held(&tx, caller.lease).await.map_err(lost)?;
    if instance.status == InstanceStatus::Ready {
        health::record(&tx, deps.ids, &instance, report.unready.as_deref(), None).await?;
    }
    Ok(tx.commit().await?)
}

/// The attempt has not worked. Every kind of failure is tried again while there are attempts: what a cluster says today it may
/// not say in a minute.
#[plumbline_macros::boxed]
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
    ending::end(&tx, deps, &task, &found, ended(&found)).await?;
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
