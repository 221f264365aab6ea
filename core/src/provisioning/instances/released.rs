//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use chrono::{DateTime, Utc};

use super::observations::{Observed, record_checked};
use super::tasks::begin_attempt_with_secrets;
use super::{
    ActionError, ChangeRequest, Instance, InstanceChange, InstanceDetail, InstanceError, InstanceFilter,
    InstanceStatus, NewInstance, OrderRequest, service,
};
use crate::Deps;
use crate::formats::ids::{ClusterId, InstanceId};
use crate::formats::protocol::{InstanceOrder, Operation};
use crate::platform::access::Ctx;
use crate::platform::db::Tx;
use crate::platform::page::{Page, PageRequest};
use crate::platform::secrets::Keyring;
use crate::platform::tasks::ClaimedTask;

/// Orders an instance with the default name, in the caller's transaction.
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: NewInstance,
) -> Result<Instance, InstanceError> {
    let NewInstance { service_type, size, ttl, inputs } = new;
    let request = OrderRequest { service_type, size, ttl, inputs, ..OrderRequest::default() };
    Ok(service::order(tx, deps, ctx, request).await?.instance)
}

/// One instance, with its events and masked outputs.
pub async fn get(deps: &Deps, ctx: &Ctx, id: InstanceId) -> Result<InstanceDetail, InstanceError> {
    Ok(service::describe(deps, ctx, id).await?.detail)
}

/// The instances of the scope, newest first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    service: Option<&str>,
    status: Option<InstanceStatus>,
    page: PageRequest,
) -> Result<Page<Instance>, InstanceError> {
    let filter = InstanceFilter { service, status, ..InstanceFilter::default() };
    Ok(service::search(deps, ctx, filter, page).await?.map(|named| named.instance))
}

/// Changes an instance's size or TTL.
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: InstanceId,
    change: &InstanceChange,
) -> Result<Instance, InstanceError> {
    let request =
        ChangeRequest { size: change.size.clone(), ttl: change.ttl.clone(), ..ChangeRequest::default() };
    Ok(service::change(deps, ctx, id, &request).await?.instance)
}

/// Installs an instance again: one that failed, or a ready one that is down or whose last upgrade failed. This accepts
/// the loss of volume claims.
pub async fn retry(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, id: InstanceId) -> Result<Instance, InstanceError> {
    Ok(service::reinstall(tx, deps, ctx, id, true).await?.instance)
}

/// Starts to delete an instance, unless it is being deleted or is deleted.
pub async fn delete(deps: &Deps, ctx: &Ctx, id: InstanceId) -> Result<Instance, InstanceError> {
    Ok(service::start_deletion(deps, ctx, id).await.map_err(ActionError::into_released)?.instance)
}

/// [`begin_attempt_with_secrets`] without keys. It fails for an instance that has generated secrets.
#[deprecated(note = "use `begin_attempt_with_secrets`")]
pub async fn begin_attempt(
    tx: &Tx<'_>,
    task: &ClaimedTask,
    operation: Operation,
) -> Result<(InstanceOrder, ClusterId), InstanceError> {
    let (order, cluster_id, _) = begin_attempt_with_secrets(tx, &Keyring::empty(), task, operation).await?;
    Ok((order, cluster_id))
}

/// Records a cluster scan, in which every release that is not down is healthy.
pub async fn record(
    deps: &Deps,
    cluster_id: ClusterId,
    began_at: DateTime<Utc>,
    observed: &Observed,
) -> Result<(), InstanceError> {
    record_checked(deps, cluster_id, began_at, observed, None).await
}
