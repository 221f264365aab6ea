//! The volume claims of deleted instances. A retained claim is reported until a scan finds that it is gone.

use std::collections::{BTreeMap, BTreeSet};

use chrono::{DateTime, Utc};

use super::{store, volumes_store};
use crate::formats::ids::{BusinessUnitId, ClusterId, IdSource, InstanceId, TaskId};
use crate::formats::protocol::VolumeReport;
use crate::formats::text::{abridge, is_line};
use crate::platform::db::{DbError, Tx};

/// Retained claims that are stored for one instance, and listed in one response.
pub(super) const CLAIMS_MAX: u16 = 1_000;
/// Claims that an event names.
const NAMED_MAX: usize = 10;
/// The limit of Kubernetes.
const CLAIM_CHARS_MAX: usize = 253;
const STORAGE_CHARS_MAX: usize = 32;

/// Stores what a deprovision did with the instance's claims.
///
/// Invalid entries are dropped: rejecting the report would keep the instance from being deleted.
pub(super) async fn record(
    tx: &Tx<'_>,
    ids: IdSource,
    place: (BusinessUnitId, InstanceId),
    task: Option<TaskId>,
    reports: &[VolumeReport],
) -> Result<(), DbError> {
    let (mut retained, mut deleted) = (BTreeMap::new(), BTreeSet::new());
    for report in reports.iter().filter(|report| is_line(&report.claim, CLAIM_CHARS_MAX)) {
        if report.is_retained {
            let storage = report.storage.as_deref().filter(|storage| is_line(storage, STORAGE_CHARS_MAX));
            retained.insert(report.claim.as_str(), storage);
        } else {
            deleted.insert(report.claim.as_str());
        }
    }
    if !deleted.is_empty() {
        let message = format!("Deleted volume claims: {}", listed(&Vec::from_iter(deleted)));
        store::add_event(tx, ids, place, ("volumes_deleted", &message), task).await?;
    }
    if !retained.is_empty() {
        let (claims, storage): (Vec<&str>, Vec<Option<&str>>) = retained.into_iter().unzip();
        let kept = claims.len().min(usize::from(CLAIMS_MAX));
        volumes_store::insert(tx, place, &claims[..kept], &storage[..kept]).await?;
        let message = format!("Retained volume claims: {}", listed(&claims));
        store::add_event(tx, ids, place, ("volumes_retained", &message), task).await?;
    }
    Ok(())
}

/// Removes the cluster's claims that were retained before `began_at` and are not among `existing`.
pub(super) async fn forget_gone(
    tx: &Tx<'_>,
    ids: IdSource,
    cluster: ClusterId,
    began_at: DateTime<Utc>,
    existing: &BTreeSet<(String, String)>,
) -> Result<(), DbError> {
    for (place, claims) in volumes_store::delete_gone(tx, cluster, began_at, existing).await? {
        let claims: Vec<&str> = claims.iter().map(String::as_str).collect();
        let message = format!("Retained volume claims are no longer in the cluster: {}", listed(&claims));
        store::add_event(tx, ids, place, ("volumes_deleted", &message), None).await?;
    }
    Ok(())
}

pub(super) fn listed(claims: &[&str]) -> String {
    abridge(claims, NAMED_MAX)
}
