//! What a business unit has ordered from the catalog.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::InstanceId;
use plumbline_core::platform::page::{Page, PageRequest};
use plumbline_core::provisioning::instances::{
    self, Fleet, Instance, InstanceChange, InstanceDetail, InstanceStatus, NewInstance, RevealedOutputs,
    service,
};
use serde::Deserialize;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;
use uuid::Uuid;

use crate::body::{Body, Path, Query};
use crate::caller::Caller;
use crate::idempotency::{Created, Once, OnceByPath};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> OpenApiRouter<Deps> {
    OpenApiRouter::new()
        .routes(routes!(list, create))
        .routes(routes!(get, update, delete))
        .routes(routes!(outputs))
        .routes(routes!(retry))
        .routes(routes!(fleet))
}

/// Which ones, and which page.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListInstances {
    /// Only of this service.
    service_type: Option<String>,
    /// Only with this status; without it, all but those that are gone.
    status: Option<InstanceStatus>,
    /// Rows per page.
    limit: Option<i64>,
    /// `next_cursor` of the page before.
    cursor: Option<Uuid>,
}

/// Instances, newest first.
#[utoipa::path(get, path = "/instances", tag = "instances", params(ListInstances),
    responses((status = 200, body = Page<Instance>, description = "One page")))]
async fn list(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListInstances>,
) -> Result<Json<Page<Instance>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    Ok(Json(service::list(&deps, &ctx, query.service_type.as_deref(), query.status, page).await?))
}

/// Orders an instance. It is there once its status says `ready`, which takes minutes.
#[utoipa::path(post, path = "/instances", tag = "instances", request_body = NewInstance,
    params(("Idempotency-Key" = Option<String>, Header, description = "Makes a repetition answer what the first did.")),
    responses(
        (status = 202, body = Instance, description = "It will be installed; `Location` says how that goes"),
        (status = 409, description = "The business unit has as many as it may have"),
    ))]
async fn create(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewInstance>,
) -> Result<Response, Problem> {
    let response = once
        .answer(&deps, &ctx, async |tx, new| {
            let made = service::create(tx, &deps, &ctx, new).await?;
            Ok(Created::later(format!("/api/v1/instances/{}", made.id), made))
        })
        .await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(response)
}

/// One instance, with what became of it.
#[utoipa::path(get, path = "/instances/{id}", tag = "instances", params(("id" = Uuid, Path)),
    responses((status = 200, body = InstanceDetail, description = "The instance")))]
async fn get(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
) -> Result<Json<InstanceDetail>, Problem> {
    Ok(Json(service::get(&deps, &ctx, id).await?))
}

/// Changes an instance's size, to which it is upgraded at once, or how long it lives.
#[utoipa::path(patch, path = "/instances/{id}", tag = "instances", request_body = InstanceChange,
    params(("id" = Uuid, Path)),
    responses(
        (status = 200, body = Instance, description = "The instance as it is now"),
        (status = 409, description = "Its status does not allow it"),
    ))]
async fn update(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
    Body(change): Body<InstanceChange>,
) -> Result<Json<Instance>, Problem> {
    let changed = service::update(&deps, &ctx, id, &change).await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(Json(changed))
}

/// Removes an instance and everything in it.
#[utoipa::path(delete, path = "/instances/{id}", tag = "instances", params(("id" = Uuid, Path)),
    responses((status = 202, body = Instance, description = "It is being removed, or is gone already")))]
async fn delete(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
) -> Result<(StatusCode, Json<Instance>), Problem> {
    let instance = service::delete(&deps, &ctx, id).await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok((StatusCode::ACCEPTED, Json(instance)))
}

/// What one needs to get into an instance, in the clear. Every look is recorded.
#[utoipa::path(get, path = "/instances/{id}/outputs", tag = "instances", params(("id" = Uuid, Path)),
    responses((status = 200, body = RevealedOutputs, description = "Outputs by name")))]
async fn outputs(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
) -> Result<Json<RevealedOutputs>, Problem> {
    Ok(Json(service::reveal(&deps, &ctx, id).await?))
}

/// Installs a failed instance once more.
#[utoipa::path(post, path = "/instances/{id}/retry", tag = "instances",
    params(
        ("id" = Uuid, Path),
        ("Idempotency-Key" = Option<String>, Header, description = "Makes a repetition answer what the first did."),
    ),
    responses(
        (status = 202, body = Instance, description = "It will be installed"),
        (status = 409, description = "It has not failed"),
    ))]
async fn retry(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<InstanceId>,
    OnceByPath(once): OnceByPath,
) -> Result<Response, Problem> {
    let response = once
        .answer(&deps, &ctx, async |tx, ()| {
            let instance = service::retry(tx, &deps, &ctx, id).await?;
            Ok(Created::later(format!("/api/v1/instances/{}", instance.id), instance))
        })
        .await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(response)
}

/// The instances of all business units by service, how far they follow the catalog, and what a person should look at.
#[utoipa::path(get, path = "/fleet", tag = "catalog",
    responses((status = 200, body = Fleet, description = "The fleet at a glance")))]
async fn fleet(State(deps): State<Deps>, Caller(ctx): Caller) -> Result<Json<Fleet>, Problem> {
    Ok(Json(instances::fleet::get(&deps, &ctx).await?))
}
