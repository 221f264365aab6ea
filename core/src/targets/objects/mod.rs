//! Removes stored objects after their owning rows.
//!
//! Invariants:
//!
//! - Triggers record an object in `object_removals` in the transaction that deletes its row. Only recorded objects are
//!   removed. The store is never listed, so objects that a restored database does not know stay.
//! - An object that a live row names is not removed.
//! - A paused installation removes nothing: it may be a restored copy that shares its store with the original.
//! - A record is deleted after its object, so an interrupted sweep loses nothing.

mod store;

use std::collections::BTreeMap;
use std::time::Duration;

use futures::StreamExt as _;
use uuid::Uuid;

pub(crate) use self::store::waiting;
use self::store::{Periods, Removal};
use crate::Deps;
use crate::formats::ids::StateStoreId;
use crate::platform::db::{DbError, Query};
use crate::platform::limits::Limits;
use crate::platform::ports::BlobStore;
use crate::platform::{config, sweep_failures};
use crate::targets::state_stores;

/// Objects of one class that a sweep removes from the installation's store.
const BATCH: i64 = 2_000;
/// The same for each store of a cloud account.
const ACCOUNT_BATCH: i64 = 100;
const RELEASED_BLOBS_MAX: i64 = 20_000;
const DELETES_AT_ONCE: usize = 16;
/// Removals between two writes to the database, so that a sweep that runs out of time keeps its progress.
const REMOVALS_PER_WRITE: usize = 200;

/// Removes the objects that are due, and returns how many records it completed. Safe at any parallelism.
#[plumbline_macros::boxed]
pub async fn sweep(deps: &Deps) -> Result<usize, DbError> {
    let conn = deps.db.conn().await?;
    store::delete_released_blobs(&conn, RELEASED_BLOBS_MAX).await?;
    let periods = periods(&conn, &deps.limits).await?;
    // An account's batch does not grow with its failures: an unreachable bucket would take ever more of the sweep's time.
    let due = store::due(&conn, &periods, sweep_failures::limit(BATCH), ACCOUNT_BATCH).await?;
    drop(conn);
    let mut by_store: BTreeMap<Option<StateStoreId>, Vec<Removal>> = BTreeMap::new();
    for removal in due {
        by_store.entry(removal.store_id).or_default().push(removal);
    }
    let mut completed = 0;
    for (id, removals) in by_store {
        let item = id.map_or_else(|| "object store".to_owned(), |id| format!("state store {id}"));
        let opened = Box::pin(state_stores::service::opened(deps, id));
        let opened = sweep_failures::attempt_with(item, opened, move |error| match error {
            state_stores::StateStoreError::Store(error) => sweep_failures::is_external_fault(id, error),
            state_stores::StateStoreError::Db(_) => false,
        });
        let Some(blobs) = opened.await else { continue };
        for chunk in removals.chunks(REMOVALS_PER_WRITE) {
            let mut work = Vec::new();
            for removal in chunk {
                work.push(remove(&*blobs, removal));
            }
            let done: Vec<Option<Uuid>> =
                futures::stream::iter(work).buffer_unordered(DELETES_AT_ONCE).collect().await;
            let done = Vec::from_iter(done.into_iter().flatten());
            completed += store::complete(&deps.db.conn().await?, &done).await?;
        }
    }
    Ok(usize::try_from(completed).unwrap_or(usize::MAX))
}

/// The retention of logs and artifacts also covers those of deleted runs, whether or not the installation has opted in.
async fn periods(query: &impl Query, limits: &Limits) -> Result<Periods, DbError> {
    let deleted = config::service::deleted_object_age(query, limits).await?;
    let (log, artifact) = config::service::run_retention(query, limits).await?;
    let shorter = |own: Option<Duration>| own.into_iter().chain(deleted).min();
    Ok(Periods { state: deleted, artifact: shorter(artifact), log: shorter(log) })
}

/// Returns the record's ID if it is complete. An object that still has an owner is recorded again when that owner goes.
async fn remove(blobs: &dyn BlobStore, removal: &Removal) -> Option<Uuid> {
    if !removal.has_owner {
        let item = format!("object {}", removal.key);
        let (work, id) = (blobs.delete(&removal.key), removal.store_id);
        sweep_failures::attempt_with(item, work, move |it| sweep_failures::is_external_fault(id, it)).await?;
    }
    Some(removal.id)
}
