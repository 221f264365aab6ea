//! The health of instances. Only a change to or from `down` adds an event.

use chrono::{DateTime, Utc};

use super::{Instance, InstanceHealth, health_store, notices, rules, store};
use crate::delivery::notifications::InstanceFailure;
use crate::formats::ids::IdSource;
use crate::formats::protocol::instance_checks::Health;
use crate::platform::db::{DbError, Tx};

/// Records a health check of a locked instance. `checked_at` defaults to now.
pub(super) async fn record(
    tx: &Tx<'_>,
    ids: IdSource,
    instance: &Instance,
    health: &Health,
    checked_at: Option<DateTime<Utc>>,
) -> Result<(), DbError> {
    let (status, reason) = match health {
        Health::Unknown => (InstanceHealth::Unknown, None),
        Health::Healthy => (InstanceHealth::Healthy, None),
        Health::Down(why) => (InstanceHealth::Down, Some(rules::health_reason(why))),
    };
    let was_down = health_store::set(tx, instance.id, status, reason.as_deref(), checked_at).await?;
    let place = (instance.business_unit_id, instance.id);
    match (was_down, reason) {
        (false, Some(reason)) => {
            store::add_event(tx, ids, place, ("down", &format!("Down: {reason}")), None).await?;
            if health_store::note_down_notification(tx, instance.id).await? {
                notices::announce_failure(tx, ids, instance, Some(InstanceFailure::Down), &reason).await?;
            }
            Ok(())
        }
        (true, None) if status == InstanceHealth::Healthy => {
            store::add_event(tx, ids, place, ("recovered", "Healthy again"), None).await
        }
        (true, _) | (false, None) => Ok(()),
    }
}

/// The health after a failed check or apply, neither of which shows that the instance works.
pub(super) fn unobserved(instance: &Instance) -> Health {
    instance.health_reason.clone().map_or(Health::Unknown, Health::Down)
}
