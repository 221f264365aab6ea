//! The part of a repository sync that finds updated pull requests.

use chrono::{DateTime, TimeDelta, Utc};

use crate::delivery::pull_requests::model::ListedPull;
use crate::delivery::pull_requests::store;
use crate::delivery::repositories::requests::pull_sync_task;
use crate::delivery::repositories::store::Stored;
use crate::delivery::runs::batches::Batch;
use crate::formats::ids::PullRequestId;
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks;

/// Listings overlap, because a forge may commit an update after a later one.
const OVERLAP: TimeDelta = TimeDelta::minutes(2);

/// Queues the syncs that a listing calls for, and the syncs and reports that have failed. Returns the time to list from next.
pub(crate) async fn note_listing(
    tx: &Tx<'_>,
    batch: &mut Batch,
    repository: &Stored,
    listed: &[ListedPull],
) -> Result<DateTime<Utc>, DbError> {
    let (ids, unit, id) = (batch.ids, repository.shown.business_unit_id, repository.shown.id);
    let newest = listed.iter().map(|one| one.updated_at).max();
    // The pull requests that exist when a repository is connected are left alone until they are next updated.
    let Some(since) = repository.pull_requests_since else {
        return Ok(newest.map_or(DateTime::UNIX_EPOCH, |newest| newest + TimeDelta::milliseconds(1)));
    };
    // Pages may overlap while pull requests are being updated.
    let fresh = listed.iter().rev().filter(|one| one.updated_at >= since);
    let fresh: std::collections::BTreeMap<_, _> = fresh.map(|one| (one.number, one)).collect();
    if !fresh.is_empty() {
        let new_ids = Vec::from_iter(fresh.keys().map(|_| ids.mint::<PullRequestId>()));
        store::syncs::note_listing(tx, unit, id, &Vec::from_iter(fresh.into_values()), new_ids).await?;
    }
    let unfinished = store::syncs::unfinished(tx, id).await?;
    let (syncs, reports): (Vec<_>, Vec<_>) = unfinished.into_iter().partition(|(_, syncs)| *syncs);
    if !syncs.is_empty() {
        let syncs = Vec::from_iter(syncs.iter().map(|(id, _)| pull_sync_task(unit, *id)));
        tasks::service::enqueue_all(tx, ids, &syncs).await?;
    }
    batch.report(reports.into_iter().map(|(id, _)| id));
    Ok(newest.map_or(since, |newest| since.max(newest - OVERLAP)))
}
