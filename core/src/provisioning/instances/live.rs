//! Stores what an executor saw of a release, and compares later cluster scans with it.
//!
//! Maps from a scan are keyed by `namespace/name`.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};

use super::outputs::Installed;
use super::store::{self, StoredInstance};
use super::sweeps::Moved;
use super::{InstanceError, InstanceStatus, comparisons, health, live_store, notices};
use crate::Deps;
use crate::formats::ids::{ClusterId, IdSource};
use crate::formats::protocol::instance_checks::{Health, LiveState, RequiredObject, WatchedKind};
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Tx};

/// Losses that one scan records; the next scan records the rest.
const LOSSES_MAX: i64 = 500;

/// What the scan of a cluster must list besides releases, workloads and claims.
#[derive(Debug)]
pub struct Watched {
    /// Each kind with the releases that have it.
    pub kinds: Vec<(WatchedKind, Vec<String>)>,
    /// Each release with the objects that must exist.
    pub objects: Vec<(String, Vec<RequiredObject>)>,
    /// Whether outputs are read from Secrets there, or delivered to them.
    pub has_secrets: bool,
}

/// What to list in a cluster.
pub async fn watched(deps: &Deps, cluster: ClusterId) -> Result<Watched, InstanceError> {
    Ok(live_store::watched(&deps.db.conn().await?, cluster).await?)
}

/// Reports the claims in use that are missing from `uids` or have another UID.
#[plumbline_macros::boxed]
pub async fn compare_claims(
    deps: &Deps,
    cluster: ClusterId,
    began_at: DateTime<Utc>,
    uids: &BTreeMap<String, String>,
) -> Result<(), InstanceError> {
    let losses = live_store::list_lost(&deps.db.conn().await?, cluster, began_at, uids, LOSSES_MAX).await?;
    let mut reported = Moved::default();
    for (id, mut claims) in losses {
        let recorded = deps.db.transaction(async |tx| {
            let found = store::lock(tx, Scope::All, id).await?;
            let Some(found) = found.filter(|it| it.instance.status == InstanceStatus::Ready) else {
                return Ok(false);
            };
            claims.retain(|name, uid| found.live.claims.get(name) == Some(uid));
            report_lost(tx, deps.ids, &found, claims.keys().map(String::as_str).collect()).await?;
            Ok(true)
        });
        reported.note(id, recorded.await)?;
    }
    reported.finish(deps).await;
    Ok(())
}

/// Requests a refresh or delivery for each Secret whose resource version is not the recorded one.
pub async fn compare_secrets(
    deps: &Deps,
    cluster: ClusterId,
    began_at: DateTime<Utc>,
    versions: &BTreeMap<String, String>,
) -> Result<(), InstanceError> {
    if live_store::request_changed(&deps.db.conn().await?, cluster, began_at, versions).await? {
        super::outputs::sweep(deps).await?;
    }
    Ok(())
}

/// Stores what a refresh saw. It changes nothing, so pods that it does not find are still expected.
pub(super) async fn record_refresh(
    tx: &Tx<'_>,
    ids: IdSource,
    found: &StoredInstance,
    seen: &Installed,
) -> Result<(), DbError> {
    let Some(mut live) = seen.live.clone() else { return Ok(()) };
    if found.has_wanted_pods && !seen.wants_pods {
        live.health = Health::Down("no workload is running".into());
    }
    record_objects(tx, ids, found, &live, false).await?;
    comparisons::record_report(tx, ids, found, Some(&live), false).await?;
    health::record(tx, ids, &found.instance, &live.health, None).await
}

/// Stores the claims and kinds of a locked instance, and reports a replaced claim that no scan has seen.
///
/// A recorded claim that was not found is still expected, so that the next scan or attempt reports its loss. Only a change
/// that leaves the instance healthy, such as a scale-down, ends the use of a claim.
pub(super) async fn record_objects(
    tx: &Tx<'_>,
    ids: IdSource,
    found: &StoredInstance,
    seen: &LiveState,
    is_after_change: bool,
) -> Result<(), DbError> {
    let replaced =
        seen.claims.iter().filter(|(name, uid)| found.live.claims.get(*name).is_some_and(|old| old != *uid));
    report_lost(tx, ids, found, replaced.map(|(name, _)| name.as_str()).collect()).await?;
    let mut live = seen.clone();
    if !(is_after_change && seen.health == Health::Healthy) {
        live.claims = found.live.claims.clone().into_iter().chain(live.claims).collect();
    }
    live_store::set(tx, found.instance.id, &live).await
}

/// Reports the lost claims that stopped an attempt on a locked instance. Returns the attempt's error.
pub(super) async fn record_lost(
    tx: &Tx<'_>,
    ids: IdSource,
    found: &StoredInstance,
    claims: &[String],
) -> Result<String, DbError> {
    let unreported =
        found.live.claims.keys().filter(|name| claims.contains(name) && !found.lost_claims.contains(name));
    let unreported = Vec::from_iter(unreported.map(String::as_str));
    report_lost(tx, ids, found, unreported).await?;
    Ok(format!(
        "volume claims in use were deleted or replaced: {}; restore the data, then retry the instance",
        claims.join(", ")
    ))
}

async fn report_lost(
    tx: &Tx<'_>,
    ids: IdSource,
    found: &StoredInstance,
    claims: Vec<&str>,
) -> Result<(), DbError> {
    if claims.is_empty() {
        return Ok(());
    }
    live_store::add_lost(tx, found.instance.id, &claims).await?;
    let message = format!("Volume claims in use were deleted or replaced: {}", claims.join(", "));
    store::add_event(tx, ids, found.place(), ("data_lost", &message), None).await?;
    notices::announce_failure(tx, ids, &found.instance, None, &message).await
}
