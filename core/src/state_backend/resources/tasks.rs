//! What a queued task does for the index. It runs in the worker: it reads tenants' states and calls nobody but the object
//! store, so it must not run where code calls addresses that tenants chose.

use serde_json::{Value, json};
use tokio::sync::Semaphore;

use super::store;
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, IdSource, WorkspaceId};
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, ClaimedTask, FailedAttempt, NewTask, TaskKind};
use crate::state_backend::inventory::classification;
use crate::state_backend::tfstates::{self, StateError};

/// How often one attempt starts again because the state was written meanwhile. After that the next task goes on.
const ROUNDS_MAX: usize = 3;

/// States are read one at a time in a process: each may take some ten megabytes.
static READING: Semaphore = Semaphore::const_new(1);

/// Asks for the workspace's newest state to be indexed, unless that is waiting already.
pub(crate) async fn enqueue(
    tx: &Tx<'_>,
    ids: IdSource,
    unit: BusinessUnitId,
    workspace_id: WorkspaceId,
) -> Result<(), DbError> {
    // The version is not part of the key: whichever is the newest when the task begins is the one that it is about.
    let key = format!("{}:{workspace_id}", TaskKind::StateIndex.as_str());
    tasks::service::enqueue(tx, ids, &NewTask::new(TaskKind::StateIndex, unit, workspace_id, key)).await?;
    Ok(())
}

/// Brings the index of a workspace to the newest version of its state.
#[plumbline_macros::boxed]
pub async fn index(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let place = (task.business_unit_id, WorkspaceId(task.subject_id));
    let Ok(_one) = READING.acquire().await else {
        return Err(FailedAttempt::Retry("the function is shutting down".into()));
    };
    for _ in 0..ROUNDS_MAX {
        if let Some(done) = index_head(deps, place).await.map_err(|error| failed(&error))? {
            return Ok(done);
        }
    }
    // The sweep sees that the head is not in the index.
    Ok(json!({ "indexed": false, "reason": "the state is being written" }))
}

/// `None`: the head moved while it was read.
async fn index_head(
    deps: &Deps,
    (unit, workspace_id): (BusinessUnitId, WorkspaceId),
) -> Result<Option<Value>, StateError> {
    let (head, indexed) = {
        let conn = deps.db.conn().await?;
        let head = tfstates::service::find_head(&conn, workspace_id).await?;
        (head, store::find_indexed(&conn, unit, workspace_id).await?)
    };
    let Some(head) = head else {
        return Ok(Some(json!({ "indexed": false, "reason": "there is no state" })));
    };
    if indexed == Some(head.version_id) {
        // An apply that leaves the state unchanged can still have cleared the drift report.
        deps.db.transaction(async |tx| classification::request(tx, deps.ids, unit).await).await?;
        return Ok(Some(json!({ "indexed": true, "version_id": head.version_id })));
    }
    tfstates::service::digest_shared(deps, workspace_id, head.version_id).await?;
    let seen = tfstates::service::look_into(deps, (unit, workspace_id), &head).await?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    if !store::lock_index(&tx, unit, workspace_id).await? {
        return Ok(Some(json!({ "indexed": false, "reason": "the workspace was deleted" })));
    }
    // Under the lock: a task that read an older version finds here that there is a newer one, whichever is first.
    let now = tfstates::service::find_head(&tx, workspace_id).await?;
    if now.as_ref().map(|now| now.version_id) != Some(head.version_id) {
        return Ok(None);
    }
    let (resources, truncated) = (seen.resources.len(), seen.truncated);
    let unreadable = seen.unreadable.map(|why| why.to_string());
    store::replace(&tx, deps.ids, (unit, workspace_id), seen.resources).await?;
    store::replace_members(&tx, (unit, workspace_id), &seen.members).await?;
    store::set_indexed(&tx, (unit, workspace_id), head.version_id, truncated, unreadable.as_deref()).await?;
    // Before `note`, which can lock the audit chain.
    classification::request(&tx, deps.ids, unit).await?;
    tfstates::service::note(&tx, (unit, workspace_id), &head, &seen.noted).await?;
    tx.commit().await?;
    Ok(Some(json!({
        "indexed": true, "version_id": head.version_id, "resources": resources, "truncated": truncated,
        "unreadable": unreadable,
    })))
}

fn failed(error: &StateError) -> FailedAttempt {
    tracing::warn!(%error, "failed to index a state");
    // What the store or the database said is for the log.
    FailedAttempt::Retry(
        "failed to read the state from the object store or to write the resource index".into(),
    )
}

/// The attempts are spent: the sweep retries this version after an hour.
pub(crate) async fn dead_lettered(tx: &Tx<'_>, task: &ClaimedTask) -> Result<(), DbError> {
    store::set_failed(tx, task.business_unit_id, WorkspaceId(task.subject_id)).await
}
