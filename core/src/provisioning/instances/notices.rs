//! Notifications about an instance, queued for its business unit in the caller's transaction.

use super::Instance;
use super::store::{self, StoredInstance};
use crate::delivery::notifications::{self, Event, InstanceFacts, InstanceFailure};
use crate::formats::ids::IdSource;
use crate::platform::business_units;
use crate::platform::db::{DbError, Tx};

/// Reports that the instance is ready or about to expire.
pub(super) async fn announce(
    tx: &Tx<'_>,
    ids: IdSource,
    instance: &Instance,
    event: Event,
) -> Result<(), DbError> {
    send(tx, ids, instance, event, facts(instance)).await
}

/// `failure` is `None` for a failed deletion and for lost data.
pub(super) async fn announce_failure(
    tx: &Tx<'_>,
    ids: IdSource,
    instance: &Instance,
    failure: Option<InstanceFailure>,
    error: &str,
) -> Result<(), DbError> {
    let facts = InstanceFacts { failure, error: Some(error.to_owned()), ..facts(instance) };
    send(tx, ids, instance, Event::InstanceFailed, facts).await
}

/// Notifies the catalog's business unit, without the cause: that is about a tenant's instance, and for superadmins only.
pub(super) async fn announce_halt(tx: &Tx<'_>, ids: IdSource, found: &StoredInstance) -> Result<(), DbError> {
    let (Some(operator), instance) = (found.operator_id, &found.instance) else { return Ok(()) };
    let unit = business_units::service::find_slug(tx, instance.business_unit_id).await?.unwrap_or_default();
    let name = format!("{unit}/{}", found.name);
    let facts = Some(InstanceFacts { name, endpoint: None, expires_at: None, ..facts(instance) });
    notifications::service::announce_service(
        tx,
        ids,
        operator,
        Event::RolloutHalted,
        &instance.service_type,
        facts,
    )
    .await
}

async fn send(
    tx: &Tx<'_>,
    ids: IdSource,
    instance: &Instance,
    event: Event,
    facts: InstanceFacts,
) -> Result<(), DbError> {
    let (unit, service) = (instance.business_unit_id, &instance.service_type);
    let facts = InstanceFacts { name: store::name_of(tx, instance.id).await?, ..facts };
    notifications::service::announce_service(tx, ids, unit, event, service, Some(facts)).await
}

fn facts(instance: &Instance) -> InstanceFacts {
    InstanceFacts {
        id: instance.id,
        name: instance.release_name.clone(),
        size: instance.size.clone(),
        endpoint: instance.endpoint.clone(),
        expires_at: instance.expires_at,
        failure: None,
        error: None,
    }
}
