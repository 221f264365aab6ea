//! What can be ordered, and whether the fleet follows it.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::provisioning::catalog::namespaces::{self, AssignedNamespace, NewAssignedNamespace};
use plumbline_core::provisioning::catalog::{
    Catalog, CatalogPlan, CatalogVersion, NewCatalog, Rollout, RolloutState, service, warnings,
};
use serde::Deserialize;
use serde_json::{Value, json};
use uuid::Uuid;

use crate::body::{Body, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::notices::warned;
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        get_catalog,
        apply_catalog,
        diff_catalog,
        list_catalog_versions,
        pause_rollout,
        resume_rollout,
        list_catalog_namespaces,
        assign_catalog_namespace,
        unassign_catalog_namespace
    ]
}

/// Get the service catalog. Lists the available services, their sizes and their rollout status.
#[utoipa::path(get, path = "/catalog", tag = "catalog", responses((status = 200, body = Catalog)))]
async fn get_catalog(State(deps): State<Deps>, Caller(ctx): Caller) -> Result<Json<Value>, Problem> {
    let Catalog { version, services } = service::get(&deps, &ctx).await?;
    let services = Vec::from_iter(services.iter().map(|one| warned(one, warnings::of_order(one))));
    Ok(Json(json!({ "version": version, "services": services })))
}

/// Apply a catalog file. Instances are upgraded automatically, a few at a time, in their maintenance windows.
#[utoipa::path(put, path = "/catalog", tag = "catalog", request_body = NewCatalog,
    responses(
        (status = 200, body = CatalogPlan, description = "The changes to the catalog."),
        (status = 409, description = "The catalog has changed since the version this file is based on."),
    ))]
async fn apply_catalog(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(new): Body<NewCatalog>,
) -> Result<Json<CatalogPlan>, Problem> {
    Ok(Json(service::publish(&deps, &ctx, &new).await?))
}

/// Compare a file with the current catalog. Reports the changes and their effect on every instance (dry run).
#[utoipa::path(post, path = "/catalog/diff", tag = "catalog", request_body = NewCatalog,
    responses((status = 200, body = CatalogPlan, description = "The changes that applying the file would make.")))]
async fn diff_catalog(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(new): Body<NewCatalog>,
) -> Result<Json<CatalogPlan>, Problem> {
    Ok(Json(service::diff(&deps, &ctx, &new).await?))
}

/// Which versions.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListVersions {
    /// Return only versions older than this version.
    before: Option<i32>,
}

/// List applied catalog versions with their files, newest first. Returns 20 per request.
#[utoipa::path(get, path = "/catalog/versions", tag = "catalog", params(ListVersions),
    responses((status = 200, body = Vec<CatalogVersion>)))]
async fn list_catalog_versions(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListVersions>,
) -> Result<Json<Vec<CatalogVersion>>, Problem> {
    Ok(Json(service::versions(&deps, &ctx, query.before).await?))
}

/// Request to pause or resume a rollout.
#[derive(Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct RolloutReason {
    /// A short explanation, shown with the rollout status.
    #[serde(default)]
    reason: Option<String>,
}

/// Pause a service's rollout. Upgrades in progress run to completion.
#[utoipa::path(post, path = "/catalog/{service}/pause", tag = "catalog", request_body = RolloutReason,
    params(("service" = String, Path)), responses((status = 200, body = Rollout, description = "The rollout status.")))]
async fn pause_rollout(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(name): Path<String>,
    Body(why): Body<RolloutReason>,
) -> Result<Json<Rollout>, Problem> {
    let state = RolloutState::Paused;
    Ok(Json(service::set_rollout(&deps, &ctx, &name, state, why.reason.as_deref()).await?))
}

/// Resume a rollout that was paused, or halted by a faulty version.
#[utoipa::path(post, path = "/catalog/{service}/resume", tag = "catalog", request_body = RolloutReason,
    params(("service" = String, Path)), responses((status = 200, body = Rollout, description = "The rollout status.")))]
async fn resume_rollout(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(name): Path<String>,
    Body(why): Body<RolloutReason>,
) -> Result<Json<Rollout>, Problem> {
    let state = RolloutState::Rolling;
    Ok(Json(service::set_rollout(&deps, &ctx, &name, state, why.reason.as_deref()).await?))
}

/// List the namespaces into which the business unit can have outputs delivered. A superadmin gets those of all units.
#[utoipa::path(get, path = "/catalog/namespaces", tag = "catalog", responses((status = 200, body = Vec<AssignedNamespace>)))]
async fn list_catalog_namespaces(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
) -> Result<Json<Vec<AssignedNamespace>>, Problem> {
    Ok(Json(namespaces::list(&deps, &ctx).await?))
}

/// Assign a namespace to a business unit, which can then have Secrets written there.
#[utoipa::path(post, path = "/catalog/namespaces", tag = "catalog", request_body = NewAssignedNamespace,
    responses((status = 200, body = AssignedNamespace, description = "The new or existing assignment.")))]
async fn assign_catalog_namespace(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(new): Body<NewAssignedNamespace>,
) -> Result<Json<AssignedNamespace>, Problem> {
    Ok(Json(namespaces::assign(&deps, &ctx, &new).await?))
}

/// End the assignment of a namespace.
#[utoipa::path(delete, path = "/catalog/namespaces/{id}", tag = "catalog", params(("id" = Uuid, Path)),
    responses(
        (status = 204, description = "The namespace is no longer assigned."),
        (status = 422, description = "Secrets are still delivered into the namespace."),
    ))]
async fn unassign_catalog_namespace(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
) -> Result<StatusCode, Problem> {
    namespaces::unassign(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}
