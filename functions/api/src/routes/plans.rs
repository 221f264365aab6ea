//! Plans of runs: counts and risk, changes by the page, what needs what, the text.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::downloads;
use plumbline_core::delivery::runs::plans::{self, ChangeFilter, PlanChanges, PlanView};
use plumbline_core::delivery::runs::progress::{self, ChangeStatus, RunProgress};
use plumbline_core::delivery::runs::service::early_diffs;
use plumbline_core::formats::ids::RunId;
use plumbline_core::formats::plans::{ChangeKind, EarlyDiff, PlanAction, PlanGraph, RiskClass};
use plumbline_core::formats::protocol::ArtifactKind;
use serde::{Deserialize, Serialize};

use super::downloads::{DownloadLink, DownloadQuery};
use crate::body::{Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        get_early_diff,
        get_plan,
        list_plan_changes,
        get_plan_graph,
        download_plan_text,
        get_run_progress
    ]
}

/// A run's early diff, if it has one.
#[derive(Serialize, utoipa::ToSchema)]
struct RunEarlyDiff {
    /// Null before and after the time in which the run has one. That does not mean that nothing changes.
    early_diff: Option<EarlyDiff>,
}

/// Get the preliminary changes of a run that is still planning. Values are omitted unless the caller can read logs.
#[utoipa::path(get, path = "/runs/{id}/early-diff", tag = "runs", params(("id" = Uuid, Path)),
    responses((status = 200, body = RunEarlyDiff)))]
async fn get_early_diff(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<RunEarlyDiff>, Problem> {
    Ok(Json(RunEarlyDiff { early_diff: early_diffs::find(&deps, &ctx, id).await? }))
}

/// Get a run's plan summary. Includes change counts and the risk assessment.
#[utoipa::path(get, path = "/runs/{id}/plan", tag = "runs", params(("id" = Uuid, Path)),
    responses((status = 200, body = PlanView)))]
async fn get_plan(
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
    /// Filter by a change's highest risk class.
    risk: Option<RiskClass>,
    /// Filter by planned action.
    action: Option<PlanAction>,
    /// Filter by resource address.
    address: Option<String>,
    /// Filter by type of plan entry.
    kind: Option<ChangeKind>,
    /// Filter by a part of the address, in any letter case.
    q: Option<String>,
    /// Maximum number of changes per page, up to 500. Defaults to 50.
    limit: Option<usize>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<usize>,
}

/// List a plan's changes by attribute, highest risk first. Values are omitted unless the caller can read logs.
#[utoipa::path(get, path = "/runs/{id}/plan/changes", tag = "runs", params(("id" = Uuid, Path), ListChanges),
    responses((status = 200, body = PlanChanges)))]
async fn list_plan_changes(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
    Query(query): Query<ListChanges>,
) -> Result<Json<PlanChanges>, Problem> {
    let filter = ChangeFilter {
        risk: query.risk,
        action: query.action,
        address: query.address,
        kind: query.kind,
        text: query.q,
    };
    Ok(Json(plans::search(&deps, &ctx, id, &filter, (query.cursor, query.limit)).await?))
}

/// Which changes of an apply.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListProgress {
    /// Filter by status.
    status: Option<ChangeStatus>,
    /// Maximum number of changes per page, up to 500. Defaults to 100.
    limit: Option<usize>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<usize>,
}

/// Get the status of each planned resource change, during and after the apply. Includes the resulting outputs. IDs and
/// error details are omitted unless the caller can read logs.
#[utoipa::path(get, path = "/runs/{id}/progress", tag = "runs", params(("id" = Uuid, Path), ListProgress),
    responses((status = 200, body = RunProgress)))]
async fn get_run_progress(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
    Query(query): Query<ListProgress>,
) -> Result<Json<RunProgress>, Problem> {
    Ok(Json(progress::service::get(&deps, &ctx, id, query.status, query.cursor, query.limit).await?))
}

/// Get a plan's resource dependency graph.
#[utoipa::path(get, path = "/runs/{id}/plan/graph", tag = "runs", params(("id" = Uuid, Path)),
    responses((status = 200, body = PlanGraph)))]
async fn get_plan_graph(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<PlanGraph>, Problem> {
    Ok(Json(plans::graph(&deps, &ctx, id).await?))
}

/// Download a plan as Terraform prints it.
#[utoipa::path(get, path = "/runs/{id}/plan/text", tag = "runs", params(("id" = Uuid, Path), DownloadQuery),
    responses(
        (status = 200, body = DownloadLink, description = "With `redirect=false`, the download URL."),
        (status = 307, description = "Redirect to a presigned download URL.")))]
async fn download_plan_text(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
    Query(query): Query<DownloadQuery>,
) -> Result<Response, Problem> {
    let there = downloads::artifact(&deps, &ctx, id, ArtifactKind::PlanText).await?;
    Ok(query.respond(there))
}
