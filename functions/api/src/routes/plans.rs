//! Plans of runs: counts and risk, changes by the page, what needs what, the text.

use axum::Json;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use plumbline_core::Deps;
use plumbline_core::delivery::runs::downloads;
use plumbline_core::delivery::runs::plans::{self, ChangeFilter, PlanChanges, PlanView};
use plumbline_core::formats::ids::RunId;
use plumbline_core::formats::plans::{PlanAction, PlanGraph, RiskClass};
use plumbline_core::formats::protocol::ArtifactKind;
use serde::Deserialize;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::body::{Path, Query};
use crate::caller::Caller;
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> OpenApiRouter<Deps> {
    OpenApiRouter::new()
        .routes(routes!(get))
        .routes(routes!(changes))
        .routes(routes!(graph))
        .routes(routes!(text))
}

/// The plan in numbers: what it changes, and how dangerous that is.
#[utoipa::path(get, path = "/runs/{id}/plan", tag = "runs", params(("id" = Uuid, Path)),
    responses((status = 200, body = PlanView, description = "The plan")))]
async fn get(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<PlanView>, Problem> {
    Ok(Json(plans::get(&deps, &ctx, id).await?))
}

/// Which changes.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListChanges {
    /// Those of which this is the heaviest class.
    risk: Option<RiskClass>,
    /// Those that do this.
    action: Option<PlanAction>,
    /// Those of the resource with this address.
    address: Option<String>,
    /// Changes at most; no more than 50.
    limit: Option<usize>,
    /// From an earlier page.
    cursor: Option<usize>,
}

/// What the plan changes, the most dangerous first, attribute by attribute. Who may not read logs gets no values.
#[utoipa::path(get, path = "/runs/{id}/plan/changes", tag = "runs", params(("id" = Uuid, Path), ListChanges),
    responses((status = 200, body = PlanChanges, description = "One page")))]
async fn changes(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
    Query(query): Query<ListChanges>,
) -> Result<Json<PlanChanges>, Problem> {
    let filter = ChangeFilter { risk: query.risk, action: query.action, address: query.address };
    Ok(Json(plans::changes(&deps, &ctx, id, &filter, (query.cursor, query.limit)).await?))
}

/// The plan's resources, and what each of them needs.
#[utoipa::path(get, path = "/runs/{id}/plan/graph", tag = "runs", params(("id" = Uuid, Path)),
    responses((status = 200, body = PlanGraph, description = "For drawing")))]
async fn graph(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<PlanGraph>, Problem> {
    Ok(Json(plans::graph(&deps, &ctx, id).await?))
}

/// The plan as Terraform prints it: redirects to a signed URL of the object store.
#[utoipa::path(get, path = "/runs/{id}/plan/text", tag = "runs", params(("id" = Uuid, Path)),
    responses((status = 307, description = "Where the text is")))]
async fn text(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Response, Problem> {
    let there = downloads::artifact(&deps, &ctx, id, ArtifactKind::PlanText).await?;
    Ok((StatusCode::TEMPORARY_REDIRECT, [(header::LOCATION, there.url)]).into_response())
}
