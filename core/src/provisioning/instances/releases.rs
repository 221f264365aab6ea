//! What clusters have installed, compared with what they should have.
//!
//! A look lists the releases of one cluster; clusters are looked at apart, so that one that does not answer hides nothing of the
//! others. A release that is not there is installed again, unless its data is gone too.
//! One that nobody knows is reported, and never removed.

use chrono::{DateTime, Utc};
use serde_json::json;

use super::service::record;
use super::sweeps::Moved;
use super::sweeps_store::{self, Look};
use super::wishes::Wish;
use super::{InstanceError, InstanceStatus, store};
use crate::Deps;
use crate::formats::ids::{ClusterId, InstanceId};
use crate::formats::releases::ReleaseName;
use crate::platform::access::{Actor, Scope};
use crate::platform::audit::Action;
use crate::platform::db::DbError;
use crate::platform::sweep_failures;
use crate::platform::tasks::service::database;
use crate::platform::tasks::{FailedAttempt, NewTask, TaskKind};

/// Instances that one look moves; the others come with the next.
const BATCH: i64 = 500;

/// Queues a scan of every cluster that has instances and is due.
pub async fn enqueue_due(deps: &Deps) -> Result<usize, DbError> {
    // The sweep has the same period, and would skip a turn whenever it starts slightly earlier than the last time.
    let period = deps.limits.release_scan_period.as_secs_f64() * 0.8;
    let due = sweeps_store::list_unseen_clusters(&deps.db.conn().await?, period).await?;
    let mut queued = 0;
    for (unit, cluster) in due {
        let work = async {
            let mut conn = deps.db.conn().await?;
            let tx = conn.begin().await?;
            if sweeps_store::ask_for_look(&tx, cluster, period).await? {
                let key = format!("{}:{cluster}", TaskKind::ReleaseScan.as_str());
                let task = NewTask::new(TaskKind::ReleaseScan, unit, cluster, key);
                crate::platform::tasks::service::enqueue(&tx, deps.ids, &task).await?;
            }
            tx.commit().await
        };
        queued += usize::from(sweep_failures::attempt(format!("cluster {cluster}"), work).await.is_some());
    }
    Ok(queued)
}

/// The time before a look: nothing that changed after it can be judged by it.
pub async fn now(deps: &Deps) -> Result<DateTime<Utc>, FailedAttempt> {
    let conn = deps.db.conn().await.map_err(database)?;
    sweeps_store::now(&conn).await.map_err(database)
}

/// What a look did.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct Compared {
    /// Releases that were found.
    pub found: usize,
    /// Instances that are installed again.
    pub missing: usize,
    /// Releases that nobody knew yet to be unknown.
    pub unknown: Vec<String>,
}

/// Compares all releases of a cluster, in whichever status, with its instances.
#[plumbline_macros::boxed]
pub async fn compare(
    deps: &Deps,
    cluster_id: ClusterId,
    began_at: DateTime<Utc>,
    found: &[ReleaseName],
) -> Result<Compared, InstanceError> {
    let found: Vec<String> = found.iter().map(ToString::to_string).collect();
    let look = Look { cluster_id, began_at, found: &found };
    let missing = sweeps_store::list_missing(&deps.db.conn().await?, &look, BATCH).await?;
    let mut again = Moved::default();
    for id in missing {
        again.note(id, install_again(deps, id, began_at).await)?;
    }
    let unknown = deps
        .db
        .transaction(async |tx| {
            sweeps_store::looked(tx, cluster_id, None).await?;
            sweeps_store::note_unknown(tx, cluster_id, &found).await
        })
        .await?;
    for release in &unknown {
        tracing::warn!(cluster.id = %cluster_id, release, "found a Helm release that belongs to no instance; review it manually");
    }
    Ok(Compared { found: found.len(), missing: again.finish(deps).await, unknown })
}

async fn install_again(deps: &Deps, id: InstanceId, began_at: DateTime<Utc>) -> Result<bool, InstanceError> {
    deps.db
        .transaction(async |tx| {
            let Some(found) = store::lock(tx, Scope::All, id).await? else { return Ok(false) };
            let instance = found.instance;
            if instance.status != InstanceStatus::Ready
                || instance.status_changed_at >= began_at
                || store::has_task(tx, id).await?
            {
                return Ok(false);
            }
            let place = (instance.business_unit_id, id);
            let why = Some("the Helm release is missing from the cluster");
            store::advance(tx, id, InstanceStatus::Failed, why).await?;
            let message = if !found.lost_claims.is_empty() {
                "Helm release is missing; not reinstalling, because its volumes would be empty"
            } else {
                store::advance(tx, id, InstanceStatus::Provisioning, why).await?;
                Wish::sweep().enqueue(tx, deps.ids, (&instance).into(), TaskKind::InstanceProvision).await?;
                "Helm release is missing; reinstalling"
            };
            store::add_event(tx, deps.ids, place, ("release_missing", message), None).await?;
            let details = json!({ "release": instance.release_name, "namespace": instance.namespace });
            record(tx, &Actor::System, &instance, Action::InstanceReleaseMissing, details).await?;
            Ok(true)
        })
        .await
}

/// A look did not work; what the last one found stays.
pub async fn not_seen(deps: &Deps, cluster_id: ClusterId, why: String) -> FailedAttempt {
    let noted = deps.db.transaction(async |tx| sweeps_store::looked(tx, cluster_id, Some(&why)).await).await;
    noted.map_or_else(database, |()| FailedAttempt::Retry(why))
}
