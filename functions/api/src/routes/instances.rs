//! What a business unit has ordered from the catalog.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::InstanceId;
use plumbline_core::platform::page::{Page, PageRequest};
use plumbline_core::provisioning::instances::fleet::AssessedFleet;
use plumbline_core::provisioning::instances::{
    self, ForceMode, InstanceChange, InstanceFilter, InstanceStatus, NamedDetail, NamedInstance, NewInstance,
    RevealedOutputs, service,
};
use serde::Deserialize;
use uuid::Uuid;

use crate::body::{Body, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once, OnceByPath};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_instances,
        create_instance,
        get_instance,
        update_instance,
        delete_instance,
        get_instance_outputs,
        retry_instance,
        refresh_instance,
        withdraw_instance_change,
        hold_instance,
        remove_instance_hold,
        cancel_instance_deletion,
        force_instance_deletion,
        get_fleet
    ]
}

/// Which ones, and which page.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListInstances {
    /// Filter by service type.
    service_type: Option<String>,
    /// Filter by exact instance name or release name.
    name: Option<String>,
    /// Filter by status. By default, deleted instances are excluded.
    status: Option<InstanceStatus>,
    /// If true, list only instances that need attention.
    attention: Option<bool>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// List service instances, newest first.
#[utoipa::path(get, path = "/instances", tag = "instances", params(ListInstances),
    responses((status = 200, body = Page<NamedInstance>)))]
async fn list_instances(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListInstances>,
) -> Result<Json<Page<NamedInstance>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    let filter = InstanceFilter {
        service: query.service_type.as_deref(),
        status: query.status,
        name: query.name.as_deref(),
        needs_attention: query.attention.unwrap_or_default(),
    };
    Ok(Json(service::list(&deps, &ctx, filter, page).await?))
}

/// Order a service instance. Provisioning takes several minutes; the status then becomes `ready`.
#[utoipa::path(post, path = "/instances", tag = "instances", request_body = NewInstance,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 202, body = NamedInstance, description = "Provisioning is queued. Poll the `Location` URL."),
        (status = 409, description = "The business unit has reached its instance quota."),
    ))]
async fn create_instance(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewInstance>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, new| {
        let made = service::order(tx, &deps, &ctx, new).await?;
        Ok(Created::later(format!("/api/v1/instances/{}", made.instance.id), made))
    })
    .await
}

/// Get a service instance and its event history.
#[utoipa::path(get, path = "/instances/{id}", tag = "instances", params(("id" = Uuid, Path)),
    responses((status = 200, body = NamedDetail)))]
async fn get_instance(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
) -> Result<Json<NamedDetail>, Problem> {
    Ok(Json(service::get(&deps, &ctx, id).await?))
}

/// Change an instance's settings. A new size or new inputs start an upgrade immediately.
#[utoipa::path(patch, path = "/instances/{id}", tag = "instances", request_body = InstanceChange,
    params(("id" = Uuid, Path)),
    responses(
        (status = 200, body = NamedInstance),
        (status = 409, description = "The instance's status does not allow the change."),
    ))]
async fn update_instance(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
    Body(change): Body<InstanceChange>,
) -> Result<Json<NamedInstance>, Problem> {
    let changed = service::change(&deps, &ctx, id, &change).await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(Json(changed))
}

/// Delete an instance. Its volume claims are retained or deleted according to the service's volume policy.
///
/// If its deletion has failed, this retries it now.
#[utoipa::path(delete, path = "/instances/{id}", tag = "instances", params(("id" = Uuid, Path)),
    responses(
        (status = 202, body = NamedInstance, description = "The instance is being deleted, or is already deleted."),
        (status = 409, description = "The instance has deletion protection."),
    ))]
async fn delete_instance(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
) -> Result<(StatusCode, Json<NamedInstance>), Problem> {
    let instance = service::delete(&deps, &ctx, id).await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok((StatusCode::ACCEPTED, Json(instance)))
}

/// Cancel a deletion that has destroyed nothing, or whose Terraform destroy has failed. An expired instance then expires in 24 hours.
#[utoipa::path(post, path = "/instances/{id}/cancel-deletion", tag = "instances", params(("id" = Uuid, Path)),
    responses(
        (status = 200, body = NamedInstance),
        (status = 409, description = "The instance is not being deleted, or something may have been destroyed."),
    ))]
async fn cancel_instance_deletion(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
) -> Result<Json<NamedInstance>, Problem> {
    let instance = service::cancel_deletion(&deps, &ctx, id).await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(Json(instance))
}

/// Withdraw an order, update or upgrade whose plan awaits approval. The instance keeps its resources, size and inputs.
#[utoipa::path(post, path = "/instances/{id}/withdraw", tag = "instances", params(("id" = Uuid, Path)),
    responses((status = 200, body = NamedInstance), (status = 409, description = "No plan awaits approval.")))]
async fn withdraw_instance_change(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
) -> Result<Json<NamedInstance>, Problem> {
    let instance = service::withdraw(&deps, &ctx, id).await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(Json(instance))
}

/// Request to hold an instance.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct InstanceHold {
    /// One line that the instance's business unit can read.
    reason: String,
}

/// Hold an instance at its version. An upgrade that has begun to change it still finishes.
#[utoipa::path(post, path = "/instances/{id}/hold", tag = "instances", request_body = InstanceHold, params(("id" = Uuid, Path)),
    responses((status = 200, body = NamedInstance), (status = 409, description = "The instance is being deleted.")))]
async fn hold_instance(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
    Body(hold): Body<InstanceHold>,
) -> Result<Json<NamedInstance>, Problem> {
    let instance = service::set_hold(&deps, &ctx, id, Some(&hold.reason)).await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(Json(instance))
}

/// Remove an instance's hold. The rollout then upgrades it, also if its last upgrade was refused.
#[utoipa::path(delete, path = "/instances/{id}/hold", tag = "instances", params(("id" = Uuid, Path)),
    responses((status = 200, body = NamedInstance), (status = 409, description = "The instance has no such hold.")))]
async fn remove_instance_hold(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
) -> Result<Json<NamedInstance>, Problem> {
    Ok(Json(service::set_hold(&deps, &ctx, id, None).await?))
}

/// Request to force a deletion.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct ForceDeletion {
    /// How to finish it.
    mode: ForceMode,
}

/// Finish a deletion that keeps failing.
#[utoipa::path(post, path = "/instances/{id}/force-delete", tag = "instances", request_body = ForceDeletion,
    params(("id" = Uuid, Path)),
    responses(
        (status = 202, body = NamedInstance, description = "The deletion is queued or, with `forget`, complete."),
        (status = 409, description = "The instance is not being deleted, or the mode is for another kind of service."),
    ))]
async fn force_instance_deletion(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
    Body(force): Body<ForceDeletion>,
) -> Result<(StatusCode, Json<NamedInstance>), Problem> {
    let instance = service::force_deletion(&deps, &ctx, id, force.mode).await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok((StatusCode::ACCEPTED, Json(instance)))
}

/// Read an instance's outputs and health again, and deliver its Secrets again.
#[utoipa::path(post, path = "/instances/{id}/refresh", tag = "instances", params(("id" = Uuid, Path)),
    responses(
        (status = 202, body = NamedInstance, description = "The refresh is queued. Poll until `is_refreshing` is false."),
        (status = 409, description = "The instance is not ready."),
    ))]
async fn refresh_instance(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
) -> Result<(StatusCode, Json<NamedInstance>), Problem> {
    let instance = service::refresh(&deps, &ctx, id).await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok((StatusCode::ACCEPTED, Json(instance)))
}

/// Get an instance's connection details in plaintext. Every request is audited.
#[utoipa::path(get, path = "/instances/{id}/outputs", tag = "instances", params(("id" = Uuid, Path)),
    responses((status = 200, body = RevealedOutputs, description = "Outputs by name.")))]
async fn get_instance_outputs(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
) -> Result<Json<RevealedOutputs>, Problem> {
    Ok(Json(service::reveal(&deps, &ctx, id).await?))
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct Retry {
    /// Must be true if the instance has lost a volume claim. Missing volumes then start empty.
    accept_data_loss: Option<bool>,
}

/// Install an instance again. It must have failed, be down, have drifted, have a failed upgrade, or have lost a volume claim.
///
/// While the rollout is halted or paused, an instance gets the definition that was last healthy on it instead of the catalog's.
#[utoipa::path(post, path = "/instances/{id}/retry", tag = "instances",
    params(("id" = Uuid, Path), Retry, ("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 202, body = NamedInstance, description = "The installation is queued."),
        (status = 409, description = "The instance needs no retry, an upgrade is in progress, or a data loss is not accepted."),
    ))]
async fn retry_instance(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
    Query(retry): Query<Retry>,
    OnceByPath(once): OnceByPath,
) -> Result<Response, Problem> {
    let accepts_loss = retry.accept_data_loss.unwrap_or(false);
    once.answer_and_wake(&deps, &ctx, async |tx, ()| {
        let instance = service::retry(tx, &deps, &ctx, id, accepts_loss).await?;
        Ok(Created::later(format!("/api/v1/instances/{}", id), instance))
    })
    .await
}

/// Get the fleet status. Summarizes all business units' instances by service, with rollout progress and problems.
#[utoipa::path(get, path = "/fleet", tag = "catalog", responses((status = 200, body = AssessedFleet)))]
async fn get_fleet(State(deps): State<Deps>, Caller(ctx): Caller) -> Result<Json<AssessedFleet>, Problem> {
    Ok(Json(instances::fleet::assess(&deps, &ctx).await?))
}
