//! What the queued tasks of instances do: an attempt begins when its executor trades its ticket, and ends by a report or as a
//! dead letter.

use std::time::Duration;

use serde_json::{Map, Value};

use super::definitions_store::{self, Definition};
pub(crate) use super::deliveries::add_outputs;
pub use super::ending::dead_lettered;
use super::ending::{self, Ended};
use super::outputs::Installed;
use super::store::{self, StoredInstance};
use super::wishes::Cause;
use super::{
    ForceMode, InstanceError, InstanceStatus, definitions, deletions_store, deliveries, deliveries_store,
    health, secrets,
};
use crate::Deps;
use crate::formats::ids::{ClusterId, InstanceId};
use crate::formats::protocol::instance_checks::Health;
use crate::formats::protocol::{
    AttemptFailed, FailureKind, FollowUp, InstanceDone, InstanceHealthReport, InstanceOrder, Operation,
    OutputKey, RecordedClaims,
};
use crate::formats::releases::ReleaseName;
use crate::platform::access::Scope;
use crate::platform::attempts::{self, InstanceCaller};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::secrets::Keyring;
use crate::platform::tasks::{self, ClaimedTask, TaskError, TaskKind};
use crate::provisioning::catalog::{self, InputLayers, Placeholders, Target, merge, placed, secret_names};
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
pub(crate) async fn find_service_and_cluster(
    query: &impl Query,
    id: InstanceId,
) -> Result<Option<(String, ClusterId)>, DbError> {
    let found = store::find(query, Scope::All, id).await?;
    Ok(found.and_then(|found| Some((found.instance.service_type, found.cluster_id?))))
}

/// The same for an attempt. A delivery uses the cluster of its Secret.
pub(crate) async fn find_cluster_of_attempt(
    deps: &Deps,
    caller: &InstanceCaller,
) -> Result<Option<(String, ClusterId)>, DbError> {
    let conn = deps.db.conn().await?;
    let task = tasks::service::find_held(&conn, caller.lease).await?;
    let Some(Cause::Deliver { id, .. }) = task.as_ref().map(Cause::of) else {
        return find_service_and_cluster(&conn, caller.instance_id).await;
    };
    let cluster = deliveries_store::find(&conn, id).await?.map(|secret| secret.cluster_id);
    Ok(store::service_of(&conn, caller.instance_id).await?.zip(cluster))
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
pub(crate) async fn begin_attempt(
    tx: &Tx<'_>,
    keys: &Keyring,
    task: &ClaimedTask,
    operation: Operation,
) -> Result<(InstanceOrder, ClusterId, Vec<String>), InstanceError> {
    let id = InstanceId(task.subject_id);
    let found = lock(tx, task.kind, id).await?.ok_or(InstanceError::NotFound("instance"))?;
    if let Cause::Deliver { id, .. } = Cause::of(task) {
        let (order, cluster_id) = deliveries::order(tx, &found, id).await?;
        return Ok((order, cluster_id, Vec::new()));
    }
    let (definition, inputs) = begin(tx, task, operation, &found).await?;
    if operation == Operation::Deprovision {
        deletions_store::set_begun(tx, id, true).await?;
    }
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
    merge(&mut target.values, &inputs);
    let outputs = definition.outputs.into_iter().map(|(name, source)| OutputKey {
        name,
        secret: placed(&source.secret, release, namespace),
        key: source.key,
    });
    let follow_up = matches!(Cause::of(task), Cause::Refresh { .. }).then_some(FollowUp::Refresh);
    let claims = RecordedClaims { expected: found.live.claims.clone(), lost: found.lost_claims.clone() };
    let has_claims = !claims.expected.is_empty() || !claims.lost.is_empty();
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
        claims: (has_claims && follow_up.is_none()).then_some(claims),
        skips_hooks: operation == Operation::Deprovision
            && matches!(found.removal_mode, Some(ForceMode::SkipHooks)),
        follow_up,
    };
    Ok((order, cluster_id, generated.into_values().collect()))
}

/// What every attempt on a locked instance begins with. Returns the definition and inputs to install or compare with.
pub(super) async fn begin(
    tx: &Tx<'_>,
    task: &ClaimedTask,
    operation: Operation,
    found: &StoredInstance,
) -> Result<(Definition, Map<String, Value>), InstanceError> {
    let instance = &found.instance;
    if !found.wants(operation) {
        return Err(InstanceError::Outdated { status: instance.status });
    }
    if let Cause::Preview(preview) = Cause::of(task) {
        let target = previews::service::find_target(tx, preview, instance.id).await?;
        let (target, inputs) = target.ok_or(InstanceError::NotFound("preview"))?;
        return Ok((Definition { target, ..found.current.clone() }, inputs));
    }
    // What is in flight is finished: the attempt before may have left it in the middle.
    if is_of_rollout(task) && !(found.is_installing && task.attempts > 1) {
        let service = catalog::store::find(tx, &instance.service_type).await?;
        if found.operator_hold.is_some() || !service.is_some_and(|service| service.is_rolling()) {
            return Err(InstanceError::RolloutStopped);
        }
    }
    if instance.status == InstanceStatus::Requested {
        store::advance(tx, instance.id, InstanceStatus::Provisioning, None).await?;
    }
    if matches!(operation, Operation::Provision | Operation::Upgrade) {
        let definition = definitions::choose(found, operation, &Cause::of(task))?;
        if is_of_rollout(task) && task.attempts == 1 {
            definitions_store::begin_rollout(tx, instance).await?;
        }
        definitions_store::begin_install(tx, instance.id, &definition).await?;
        let inputs = InputLayers { given: found.inputs.given.clone(), defaults: definition.defaults.clone() };
        return Ok((definition, inputs.merged()));
    }
    // The catalog may name outputs that only a newer chart has.
    let installed = found.proven.as_ref().filter(|_| Cause::of(task).is_follow_up() && !found.has_current());
    let kept = found.kept.as_ref().filter(|_| operation == Operation::Verify);
    Ok((installed.or(kept).unwrap_or(&found.current).clone(), instance.inputs.clone()))
}

pub(super) fn is_of_rollout(task: &ClaimedTask) -> bool {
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
pub async fn report_result(
    deps: &Deps,
    caller: &InstanceCaller,
    done: InstanceDone,
) -> Result<(), InstanceError> {
    let InstanceDone {
        outputs,
        unmade,
        refused,
        volumes,
        wants_pods,
        live,
        secret_versions,
        lost_claims,
        unaccepted,
    } = done;
    let outputs_sealed = secrets::seal_outputs(&deps.keys, caller.instance_id, &outputs)?;
    report(deps, caller, |found| match (refused, unmade, caller.operation) {
        _ if !lost_claims.is_empty() => Ended::ClaimsLost(Vec::from_iter(lost_claims)),
        (Some(why), _, Operation::Preview) => Ended::Previewed { result: Err(why), unaccepted },
        (Some(why), ..) => Ended::Refused(why),
        (None, Some(shape), Operation::Preview) => Ended::Previewed { result: Ok(shape), unaccepted },
        (None, Some(shape), _) => Ended::Refused(shape.refusal()),
        (None, None, Operation::Deprovision) => Ended::Removed(volumes),
        (None, None, _) => {
            let StoredInstance { instance, service, .. } = found;
            let place = service.endpoint.as_ref().zip(instance.namespace.as_ref());
            let endpoint = place.map(|(text, namespace)| placed(text, &instance.release_name, namespace));
            let is_current =
                if caller.operation == Operation::Verify { found.has_current() } else { found.is_installing };
            // Unreadable outputs must not block the report that replaces them.
            let old = secrets::open_outputs(&deps.keys, found).unwrap_or_default();
            Ended::Done(Box::new(Installed {
                endpoint: instance.endpoint.clone().filter(|_| !is_current).or(endpoint),
                outputs_sealed,
                secret_versions,
                wants_pods,
                live,
                ..Installed::comparing(&old, &outputs)
            }))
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
        let health = report.unready.clone().map_or(Health::Healthy, Health::Down);
        health::record(&tx, deps.ids, &instance, &health, None).await?;
    }
    Ok(tx.commit().await?)
}

/// The attempt has failed. It is retried, because the cluster may recover, except for an upgrade that timed out: each
/// further attempt would stop the restored pods for the whole timeout again.
#[plumbline_macros::boxed]
pub async fn failed(
    deps: &Deps,
    caller: &InstanceCaller,
    failed: &AttemptFailed,
) -> Result<(), InstanceError> {
    let is_final = (caller.operation, failed.kind) == (Operation::Upgrade, FailureKind::TimedOut);
    report(
        deps,
        caller,
        |_| if is_final { Ended::permanent(&failed.error) } else { Ended::retry(&failed.error) },
    )
    .await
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
