//! Keeps an instance's outputs current.
//!
//! A refresh or delivery is requested by setting its due time, which only the end of its task clears. So no request is lost
//! with a cancelled task, or because it came while a task was running.

use std::collections::BTreeMap;

use super::store::{self, StoredInstance};
use super::sweeps::Moved;
use super::wishes::{Cause, Wish};
use super::{
    InstanceError, InstanceStatus, deliveries, deliveries_store, health_store, live, module_states,
    outputs_store, secrets,
};
use crate::Deps;
use crate::formats::ids::{IdSource, InstanceId};
use crate::formats::protocol::instance_checks::LiveState;
use crate::platform::db::{DbError, Tx};
use crate::platform::sweep_failures;
use crate::platform::tasks::{self, ClaimedTask, TaskKind};

/// Instances of one sweep.
const BATCH: i64 = 200;

/// What an attempt has read from its release or state.
#[derive(Default)]
pub(super) struct Installed {
    pub(super) endpoint: Option<String>,
    pub(super) outputs_sealed: Option<String>,
    pub(super) module_outputs: Option<module_states::ModuleOutputs>,
    /// Names of the outputs that were changed or removed.
    pub(super) changed_outputs: Vec<String>,
    /// Whether the outputs are known to be the stored ones.
    pub(super) has_same_outputs: bool,
    pub(super) secret_versions: BTreeMap<String, String>,
    pub(super) wants_pods: bool,
    /// That of a module has only its health.
    pub(super) live: Option<LiveState>,
}

impl Installed {
    /// With only the difference between the stored outputs and the new ones.
    pub(super) fn comparing(old: &BTreeMap<String, String>, new: &BTreeMap<String, String>) -> Self {
        let changed_outputs = old.keys().filter(|name| old.get(*name) != new.get(*name)).cloned().collect();
        Self { changed_outputs, has_same_outputs: old == new, ..Self::default() }
    }
}

/// Queues the refreshes and deliveries that are due.
pub async fn sweep(deps: &Deps) -> Result<usize, InstanceError> {
    health_store::follow_runs(&deps.db.conn().await?).await?;
    let due = outputs_store::list_due(&deps.db.conn().await?, None, sweep_failures::limit(BATCH)).await?;
    let mut started = Moved::default();
    for (subject, _) in due {
        started.attempt(subject.id, Box::pin(lock_and_enqueue(deps, subject.id))).await;
    }
    Ok(started.finish(deps).await)
}

async fn lock_and_enqueue(deps: &Deps, id: InstanceId) -> Result<bool, InstanceError> {
    deps.db
        .transaction(async |tx| {
            Ok(outputs_store::try_lock(tx, id).await? && enqueue_due(tx, deps.ids, id).await?)
        })
        .await
}

/// The same for one locked instance. Returns whether anything was due.
pub(super) async fn enqueue_due(tx: &Tx<'_>, ids: IdSource, id: InstanceId) -> Result<bool, DbError> {
    let due = outputs_store::list_due(tx, Some(id), BATCH).await?;
    for (subject, cause) in &due {
        let wish = Wish { cause: cause.clone(), ..Wish::sweep() };
        tasks::service::enqueue(tx, ids, &wish.task(*subject, TaskKind::InstanceVerify)).await?;
    }
    Ok(!due.is_empty())
}

/// The outputs in plaintext. Not inside a transaction.
pub(super) async fn open(
    deps: &Deps,
    found: &StoredInstance,
) -> Result<BTreeMap<String, String>, InstanceError> {
    match found.cluster_id {
        Some(_) => Ok(secrets::open_outputs(&deps.keys, found)?),
        None => module_states::open(deps, found).await,
    }
}

/// Stores the endpoint and outputs, and has them delivered if they are new.
pub(super) async fn record(
    tx: &Tx<'_>,
    ids: IdSource,
    task: &ClaimedTask,
    found: &StoredInstance,
    installed: &Installed,
) -> Result<(), DbError> {
    outputs_store::set(tx, found.instance.id, installed).await?;
    if !installed.has_same_outputs || installed.endpoint != found.instance.endpoint {
        deliveries::repeat(tx, found.instance.id).await?;
    }
    if installed.changed_outputs.is_empty() {
        return Ok(());
    }
    let message = format!("Outputs changed: {}", installed.changed_outputs.join(", "));
    store::add_event(tx, ids, found.place(), ("outputs_changed", &message), Some(task.lease.task_id)).await
}

/// Records the result of a refresh or delivery. A failed one is repeated later.
pub(super) async fn conclude(
    tx: &Tx<'_>,
    ids: IdSource,
    task: &ClaimedTask,
    found: &StoredInstance,
    result: Result<&Installed, &str>,
) -> Result<(), DbError> {
    match (Cause::of(task), result) {
        (Cause::Deliver { id, due_at }, Ok(written)) => {
            deliveries_store::written(tx, id, due_at, written.secret_versions.values().next()).await
        }
        (Cause::Deliver { id, due_at }, Err(why)) => deliveries_store::failed(tx, id, due_at, why).await,
        (Cause::Refresh { due_at }, _) if found.instance.status == InstanceStatus::Ready => {
            if let Ok(installed) = result {
                record(tx, ids, task, found, installed).await?;
                live::record_refresh(tx, ids, found, installed).await?;
            }
            outputs_store::refreshed(tx, found.instance.id, due_at, result.err()).await
        }
        _ => Ok(()),
    }
}
