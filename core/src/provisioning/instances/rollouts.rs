//! Upgrades of the fleet: instances follow the catalog a few at a time, the operator's own first.

use super::store::StoredInstance;
use super::sweeps::Moved;
use super::sweeps_store::{self, Room, Watched};
use super::wishes::Wish;
use super::{InstanceError, definitions, module_health, notices, store};
use crate::Deps;
use crate::formats::ids::IdSource;
use crate::platform::access::Scope;
use crate::platform::config::{self, registry};
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::TaskKind;
use crate::provisioning::catalog::{self, RolloutState};
use crate::targets::workspaces::hidden;

/// Halts the rollouts that have a casualty, and begins the upgrades that there is room for. Returns how many.
pub async fn advance(deps: &Deps) -> Result<usize, InstanceError> {
    let watched = sweeps_store::list_watched(&deps.db.conn().await?, None).await?;
    let mut checked = Moved::default();
    for one in &watched {
        checked.attempt(one.id, Box::pin(follow_up(deps, one))).await;
    }
    checked.finish(deps).await;
    let due = {
        let conn = deps.db.conn().await?;
        let settings = config::service::platform(&conn, &[&registry::CATALOG_BUSINESS_UNIT]).await?;
        let operator = settings.text(&registry::CATALOG_BUSINESS_UNIT, &deps.limits).unwrap_or_default();
        let open: Vec<Room> = catalog::store::offered(&conn).await?.iter().filter_map(room).collect();
        if open.is_empty() {
            return Ok(0);
        }
        sweeps_store::list_behind(&conn, &open, &operator).await?
    };
    let mut begun = Moved::default();
    // A failing instance keeps its place in its service's rollout: the first instances are the canaries of the others.
    for (id, service) in due {
        begun.attempt(id, Box::pin(begin(deps, id, &service))).await;
    }
    Ok(begun.finish(deps).await)
}

/// Halts for a casualty, or starts the drift check that is the health check of a Terraform instance.
async fn follow_up(deps: &Deps, Watched { id, service, .. }: &Watched) -> Result<bool, InstanceError> {
    deps.db
        .transaction(async |tx| {
            let workspace = hidden::lock(tx, *id).await?;
            catalog::store::find_locked(tx, service).await?;
            let Some(found) = store::lock(tx, Scope::All, *id).await? else { return Ok(false) };
            match (sweeps_store::list_watched(tx, Some(*id)).await?.pop(), workspace) {
                (Some(Watched { is_casualty: true, .. }), _) => {
                    let why = found.instance.health_reason.as_deref().unwrap_or_default();
                    halt(tx, deps.ids, &found, &format!("{} is down after its upgrade: {why}", found.name))
                        .await?;
                }
                (Some(_), Some(workspace)) => module_health::ensure_check(tx, deps, &workspace, *id).await?,
                _ => return Ok(false),
            }
            Ok(true)
        })
        .await
}

/// Halts the rollout of an instance's locked service.
pub(super) async fn halt(
    tx: &Tx<'_>,
    ids: IdSource,
    found: &StoredInstance,
    error: &str,
) -> Result<(), DbError> {
    let service = &found.instance.service_type;
    if found.rollout != RolloutState::Halted {
        notices::announce_halt(tx, ids, found).await?;
    }
    catalog::service::halt(tx, service, found.place(), error).await
}

/// How many of a service may be under way now. `None`: none.
fn room(stored: &catalog::store::StoredService) -> Option<Room> {
    stored.is_rolling().then(|| Room {
        service: stored.name.clone(),
        in_flight_max: i32::from(stored.service.max_in_flight),
    })
}

/// Begins one upgrade, if that is still right: whoever halts the rollout, or begins another upgrade, has the service's row.
async fn begin(
    deps: &Deps,
    id: crate::formats::ids::InstanceId,
    service: &str,
) -> Result<bool, InstanceError> {
    deps.db
        .transaction(async |tx| {
            let Some(stored) = catalog::store::find_locked(tx, service).await? else { return Ok(false) };
            let Some(room) = room(&stored) else { return Ok(false) };
            let in_flight = sweeps_store::in_flight(tx, service).await?;
            if in_flight.is_in_doubt || in_flight.count >= i64::from(room.in_flight_max) {
                return Ok(false);
            }
            let Some(found) = store::lock(tx, Scope::All, id).await? else { return Ok(false) };
            let instance = found.instance;
            if !sweeps_store::is_upgradable(tx, id).await?
                || store::has_task(tx, id).await?
                || definitions::update_hold(tx, id).await?
            {
                return Ok(false);
            }
            Wish::sweep().enqueue(tx, deps.ids, (&instance).into(), TaskKind::InstanceUpgrade).await?;
            Ok(true)
        })
        .await
}
