//! What can be ordered, and whether the fleet follows it.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::provisioning::catalog::{
    Catalog, CatalogChange, CatalogVersion, NewCatalog, Rollout, RolloutState, service,
};
use serde::Deserialize;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::body::{Body, Path, Query};
use crate::caller::Caller;
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> OpenApiRouter<Deps> {
    OpenApiRouter::new()
        .routes(routes!(get, apply))
        .routes(routes!(compare))
        .routes(routes!(versions))
        .routes(routes!(pause))
        .routes(routes!(resume))
}

/// What can be ordered, in which sizes, and where upgrades stand.
#[utoipa::path(get, path = "/catalog", tag = "catalog",
    responses((status = 200, body = Catalog, description = "The catalog as it is now")))]
async fn get(State(deps): State<Deps>, Caller(ctx): Caller) -> Result<Json<Catalog>, Problem> {
    Ok(Json(service::get(&deps, &ctx).await?))
}

/// Makes a file the catalog. Instances follow by themselves: a few at a time, in their maintenance windows.
#[utoipa::path(put, path = "/catalog", tag = "catalog", request_body = NewCatalog,
    responses(
        (status = 200, body = CatalogChange, description = "What it changes"),
        (status = 409, description = "It was changed since the version that this one was made from"),
    ))]
async fn apply(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(new): Body<NewCatalog>,
) -> Result<Json<CatalogChange>, Problem> {
    Ok(Json(service::apply(&deps, &ctx, &new).await?))
}

/// What applying a file would change, and how many instances it would upgrade. Changes nothing.
#[utoipa::path(post, path = "/catalog/diff", tag = "catalog", request_body = NewCatalog,
    responses((status = 200, body = CatalogChange, description = "What it would change")))]
async fn compare(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(new): Body<NewCatalog>,
) -> Result<Json<CatalogChange>, Problem> {
    Ok(Json(service::compare(&deps, &ctx, &new).await?))
}

/// Which versions.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListVersions {
    /// Only versions before this one.
    before: Option<i32>,
}

/// The catalog's files as they were applied, newest first; 20 at a time.
#[utoipa::path(get, path = "/catalog/versions", tag = "catalog", params(ListVersions),
    responses((status = 200, body = Vec<CatalogVersion>, description = "Files with their versions")))]
async fn versions(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListVersions>,
) -> Result<Json<Vec<CatalogVersion>>, Problem> {
    Ok(Json(service::versions(&deps, &ctx, query.before).await?))
}

/// Why.
#[derive(Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct RolloutReason {
    /// In a sentence, for whoever wonders.
    #[serde(default)]
    reason: Option<String>,
}

/// Begins no more upgrades of a service. What is under way is finished.
#[utoipa::path(post, path = "/catalog/{service}/pause", tag = "catalog", request_body = RolloutReason,
    params(("service" = String, Path)), responses((status = 200, body = Rollout, description = "Where it stands")))]
async fn pause(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(name): Path<String>,
    Body(why): Body<RolloutReason>,
) -> Result<Json<Rollout>, Problem> {
    let state = RolloutState::Paused;
    Ok(Json(service::set_rollout(&deps, &ctx, &name, state, why.reason.as_deref()).await?))
}

/// Goes on with upgrades that were paused, or that a bad version has halted.
#[utoipa::path(post, path = "/catalog/{service}/resume", tag = "catalog", request_body = RolloutReason,
    params(("service" = String, Path)), responses((status = 200, body = Rollout, description = "Where it stands")))]
async fn resume(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(name): Path<String>,
    Body(why): Body<RolloutReason>,
) -> Result<Json<Rollout>, Problem> {
    let state = RolloutState::Rolling;
    Ok(Json(service::set_rollout(&deps, &ctx, &name, state, why.reason.as_deref()).await?))
}
