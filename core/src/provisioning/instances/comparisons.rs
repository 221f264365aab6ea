//! Compares each Helm instance with what its last operation left in the cluster.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};

use super::store::{self, StoredInstance};
use super::sweeps::Moved;
use super::{InstanceError, comparisons_store, rules};
use crate::Deps;
use crate::formats::ids::{ClusterId, IdSource};
use crate::formats::protocol::instance_checks::LiveState;
use crate::formats::releases::running::{Differences, Running};
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Tx};

/// Changes that one scan records; the next scan records the rest.
const CHANGES_MAX: usize = 500;

/// Records the differences that have appeared or ended. `running` is by `namespace/release`.
#[plumbline_macros::boxed]
pub async fn record_scan(
    deps: &Deps,
    cluster: ClusterId,
    began_at: DateTime<Utc>,
    running: &BTreeMap<String, Running>,
) -> Result<(), InstanceError> {
    let known = comparisons_store::list(&deps.db.conn().await?, cluster).await?;
    let unrecorded =
        known.iter().filter(|one| one.installation.is_none() && running.contains_key(&one.release));
    let unrecorded = Vec::from_iter(unrecorded.map(|one| one.id));
    if !unrecorded.is_empty() {
        comparisons_store::request_records(&deps.db.conn().await?, unrecorded).await?;
    }
    let changes = known.into_iter().filter_map(|known| {
        let found = compare(running.get(&known.release)?, known.installation.as_ref());
        (found != known.differences).then_some((known.id, found))
    });
    let mut recorded = Moved::default();
    for (id, differences) in Vec::from_iter(changes.take(CHANGES_MAX)) {
        let work = deps.db.transaction(async |tx| {
            let Some(found) = store::lock(tx, Scope::All, id).await? else { return Ok(false) };
            if comparisons_store::is_idle_since(tx, id, began_at).await? {
                record(tx, deps.ids, &found, &differences).await?;
            }
            Ok(false)
        });
        recorded.note(id, work.await)?;
    }
    Ok(())
}

/// Records what an executor saw of a locked instance. After an installation, that is what later ones are compared with.
pub(super) async fn record_report(
    tx: &Tx<'_>,
    ids: IdSource,
    found: &StoredInstance,
    live: Option<&LiveState>,
    has_installed: bool,
) -> Result<(), DbError> {
    let (id, running) = (found.instance.id, live.and_then(|live| live.running.as_ref()));
    let mut left =
        if has_installed { running.cloned() } else { comparisons_store::installation(tx, id).await? };
    if has_installed || left.is_none() {
        left = left.or_else(|| live?.declared.clone());
        comparisons_store::set_installation(tx, id, left.as_ref()).await?;
    }
    match running {
        Some(running) => record(tx, ids, found, &compare(running, left.as_ref())).await,
        None if has_installed => record(tx, ids, found, &Differences::default()).await,
        None => Ok(()),
    }
}

fn compare(running: &Running, left: Option<&Running>) -> Differences {
    let Differences { outdated, changed, degraded } = running.compare(left);
    let [outdated, changed, degraded] =
        [outdated, changed, degraded].map(|text| text.as_deref().map(rules::health_reason));
    Differences { outdated, changed, degraded }
}

async fn record(
    tx: &Tx<'_>,
    ids: IdSource,
    found: &StoredInstance,
    now: &Differences,
) -> Result<(), DbError> {
    comparisons_store::set(tx, found.instance.id, now).await?;
    // The rollback of a failed upgrade is a revision too.
    let is_new = |_: &&String| found.is_settled && found.differences.changed.is_none();
    let Some(change) = now.changed.as_ref().filter(is_new) else { return Ok(()) };
    let event = ("changed_elsewhere", &*format!("Changed elsewhere: {change}"));
    store::add_event(tx, ids, found.place(), event, None).await
}
