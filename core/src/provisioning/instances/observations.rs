//! Records what a cluster scan observed: which instances are down, and which retained volumes still exist.

use std::collections::{BTreeMap, BTreeSet};

use chrono::{DateTime, Utc};

use super::sweeps::Moved;
use super::{InstanceError, InstanceStatus, health, health_store, store, sweeps_store, volumes};
use crate::Deps;
use crate::formats::ids::{ClusterId, InstanceId};
use crate::formats::protocol::instance_checks::Health;
use crate::platform::access::Scope;

/// Health changes that one scan records; the next scan records the rest.
const CHANGES_MAX: i64 = 500;

/// The result of a scan of one cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Observed {
    /// Why a release is not ready, by `namespace/release`.
    pub unready: BTreeMap<String, String>,
    /// The releases that have a workload that wants pods, as `namespace/release`.
    pub wanting_pods: BTreeSet<String>,
    /// Namespace and name of every PersistentVolumeClaim. `None` if they could not be listed.
    pub claims: Option<BTreeSet<(String, String)>>,
}

/// Sets the health of the cluster's ready instances that have no task and no newer report. One that is not down is healthy if
/// its release is in `checked` (`None`: all are). Stops reporting the volumes that were retained before `began_at` and are gone.
#[plumbline_macros::boxed]
pub async fn record(
    deps: &Deps,
    cluster_id: ClusterId,
    began_at: DateTime<Utc>,
    observed: &Observed,
    checked: Option<Vec<String>>,
) -> Result<(), InstanceError> {
    let conn = deps.db.conn().await?;
    let changes = health_store::confirm(&conn, cluster_id, began_at, observed, checked, CHANGES_MAX).await?;
    drop(conn);
    let mut changed = Moved::default();
    for (id, health) in changes {
        changed.note(id, change_health(deps, id, &health, began_at).await)?;
    }
    changed.finish(deps).await;
    let Some(claims) = &observed.claims else { return Ok(()) };
    deps.db
        .transaction(async |tx| volumes::forget_gone(tx, deps.ids, cluster_id, began_at, claims).await)
        .await
        .map_err(InstanceError::from)
}

/// Sets the health of the cluster's instances to unknown, unless it was checked since `began_at`.
pub async fn forget_health(
    deps: &Deps,
    cluster_id: ClusterId,
    began_at: DateTime<Utc>,
) -> Result<(), InstanceError> {
    Ok(deps.db.transaction(async |tx| health_store::forget(tx, cluster_id, began_at).await).await?)
}

/// Shows why a part of the scan failed in the fleet status, until the next scan.
pub async fn record_error(deps: &Deps, cluster_id: ClusterId, why: &str) -> Result<(), InstanceError> {
    Ok(deps.db.transaction(async |tx| sweeps_store::looked(tx, cluster_id, Some(why)).await).await?)
}

async fn change_health(
    deps: &Deps,
    id: InstanceId,
    health: &Health,
    began_at: DateTime<Utc>,
) -> Result<bool, InstanceError> {
    deps.db
        .transaction(async |tx| {
            let Some(found) = store::lock(tx, Scope::All, id).await? else { return Ok(false) };
            let instance = found.instance;
            if instance.status != InstanceStatus::Ready
                || instance.health_checked_at >= Some(began_at)
                || store::has_task(tx, id).await?
            {
                return Ok(false);
            }
            health::record(tx, deps.ids, &instance, health, Some(began_at)).await?;
            Ok(true)
        })
        .await
}
