//! What the reconciler does for instances: one transaction for each business unit, of as many statements for a thousand instances as
//! for one. It locks what nobody else holds and looks again, so that any number of ticks may run at a time.

use std::time::Duration;

use futures::future::BoxFuture;
use serde_json::json;

use super::service::entry;
use super::wishes::{Subject, Wish};
use super::{InstanceError, notices, store, sweeps_store};
use crate::Deps;
use crate::delivery::notifications::Event;
use crate::formats::ids::InstanceId;
use crate::platform::access::{Actor, Scope};
use crate::platform::audit::{self, Action};
use crate::platform::db::{DbError, Tx};
use crate::platform::sweep_failures;
use crate::platform::tasks::{self, TaskKind};

/// Instances that one tick moves; the others come with the next ones.
const BATCH: i64 = 1_000;
/// Expiry warnings of one tick. Each takes a transaction.
const WARNINGS_MAX: i64 = 200;
/// Rest after the first removal that was given up, and the longest.
const REMOVAL_SECONDS: f64 = 60.0;
const REMOVAL_SECONDS_MAX: f64 = 24.0 * 60.0 * 60.0;

/// Begins to remove what has lived its time.
pub async fn expire(deps: &Deps) -> Result<usize, InstanceError> {
    let due = sweeps_store::list_expired(&deps.db.conn().await?, sweep_failures::limit(BATCH)).await?;
    Ok(remove_all(deps, Removal::Expire, due.into_values().collect()).await)
}

async fn expire_these(tx: &Tx<'_>, deps: &Deps, ids: Vec<InstanceId>) -> Result<usize, DbError> {
    let expired = sweeps_store::expire(tx, deps.ids, ids, "TTL expired").await?;
    let subjects = Vec::from_iter(expired.iter().map(|(subject, _)| *subject));
    // What is under way goes on until its executor has stopped: no other task begins before.
    tasks::service::cancel_subjects(tx, &Vec::from_iter(subjects.iter().map(|subject| subject.id.0))).await?;
    enqueue_removals(tx, deps, &subjects).await?;
    let entries = expired.iter().map(|(it, at)| {
        entry(&Actor::System, (it.unit, it.id), Action::InstanceExpire, json!({ "expires_at": at }))
    });
    audit::service::record_all(tx, entries.collect()).await?;
    Ok(expired.len())
}

/// Warns business units of instances that are about to expire, once per expiry time.
pub async fn warn_of_expiry(deps: &Deps) -> Result<usize, InstanceError> {
    let due =
        sweeps_store::list_expiring(&deps.db.conn().await?, sweep_failures::limit(WARNINGS_MAX)).await?;
    let mut warned = Moved::default();
    for id in due {
        let work = async { deps.db.transaction(async |tx| warn(tx, deps, id).await).await };
        warned.attempt(id, Box::pin(work)).await;
    }
    Ok(warned.finish(deps).await)
}

async fn warn(tx: &Tx<'_>, deps: &Deps, id: InstanceId) -> Result<bool, InstanceError> {
    if !sweeps_store::claim_warning(tx, id).await? {
        return Ok(false);
    }
    let instance =
        store::find(tx, Scope::All, id).await?.ok_or(InstanceError::NotFound("instance"))?.instance;
    let Some(expires_at) = instance.expires_at else { return Ok(false) };
    let message =
        format!("Expires at {}; extend the TTL to keep it", expires_at.format("%Y-%m-%d %H:%M UTC"));
    store::add_event(tx, deps.ids, (instance.business_unit_id, id), ("expiring", &message), None).await?;
    notices::announce(tx, deps.ids, &instance, Event::InstanceExpiring).await?;
    Ok(true)
}

/// Goes on removing what should be gone and nobody works on.
pub async fn resume_removals(deps: &Deps) -> Result<usize, InstanceError> {
    let conn = deps.db.conn().await?;
    let limit = sweep_failures::limit(BATCH);
    let due = sweeps_store::list_stranded(&conn, REMOVAL_SECONDS, REMOVAL_SECONDS_MAX, limit).await?;
    drop(conn);
    Ok(remove_all(deps, Removal::Resume, due.into_values().collect()).await)
}

#[derive(Clone, Copy)]
enum Removal {
    Expire,
    Resume,
}

/// Takes one transaction for each batch. If that fails, one for each of its instances finds the cause.
async fn remove_all(deps: &Deps, removal: Removal, batches: Vec<Vec<InstanceId>>) -> usize {
    let mut moved = Moved::default();
    for ids in batches {
        if let Ok(count) = remove(deps, removal, ids.clone()).await {
            moved.0 += count;
            continue;
        }
        for id in ids {
            let work = remove(deps, removal, vec![id]);
            moved.0 += sweep_failures::attempt(format!("instance {id}"), work).await.unwrap_or(0);
        }
    }
    moved.finish(deps).await
}

async fn remove(deps: &Deps, removal: Removal, ids: Vec<InstanceId>) -> Result<usize, DbError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let count = match removal {
        Removal::Expire => expire_these(&tx, deps, ids).await?,
        Removal::Resume => {
            let stranded = sweeps_store::lock_stranded(&tx, ids).await?;
            enqueue_removals(&tx, deps, &stranded).await?;
            stranded.len()
        }
    };
    tx.commit().await?;
    Ok(count)
}

async fn enqueue_removals(tx: &Tx<'_>, deps: &Deps, subjects: &[Subject]) -> Result<(), DbError> {
    let removals =
        Vec::from_iter(subjects.iter().map(|it| Wish::sweep().task(*it, TaskKind::InstanceDeprovision)));
    tasks::service::enqueue_all(tx, deps.ids, &removals).await
}

/// How many instances a sweep has moved on.
#[derive(Default)]
pub(super) struct Moved(usize);

impl Moved {
    /// Counts a result in a task. Only a transient error fails the task, which the queue then retries.
    pub(super) fn note(
        &mut self,
        id: InstanceId,
        result: Result<bool, InstanceError>,
    ) -> Result<(), InstanceError> {
        match result {
            Ok(moved) => self.0 += usize::from(moved),
            Err(InstanceError::Db(error)) if error.is_transient() => return Err(error.into()),
            Err(error) => tracing::error!(instance.id = %id, %error, "failed to process an instance"),
        }
        Ok(())
    }

    /// Does the work for one instance in a sweep.
    pub(super) async fn attempt(&mut self, id: InstanceId, work: BoxFuture<'_, Result<bool, InstanceError>>) {
        self.0 += usize::from(sweep_failures::attempt(format!("instance {id}"), work).await == Some(true));
    }

    /// Whoever was moved has a task now.
    pub(super) async fn finish(self, deps: &Deps) -> usize {
        if self.0 > 0 {
            deps.waker.wake(Duration::ZERO).await;
        }
        self.0
    }
}
