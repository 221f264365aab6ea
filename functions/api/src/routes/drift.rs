//! Drift reports and drift checks.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::drift::{
    AssessedReport, AssessedSummary, CountedDrift, DriftFilter, DriftOutcome, RequestedScan, assessments,
    service,
};
use plumbline_core::delivery::runs::{RunView, views};
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::platform::page::PageRequest;
use plumbline_core::targets::workspaces::DriftStatus;
use serde::Deserialize;
use uuid::Uuid;

use crate::body::{Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, OnceByPath};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![get_drift_summary, start_fleet_drift_scan, get_drift_report, start_drift_scan]
}

/// Which workspaces the summary lists.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct DriftSummaryQuery {
    /// List only workspaces with this status. The totals always cover all workspaces.
    #[param(inline)]
    drift_status: Option<DriftStatus>,
    /// List only workspaces whose verdict has this outcome.
    #[param(inline)]
    outcome: Option<DriftOutcome>,
    /// List only workspaces whose status may be outdated, or only the others.
    stale: Option<bool>,
    /// List only workspaces with this kind of drift.
    #[param(inline)]
    drift_type: Option<CountedDrift>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// Get the drift summary. Returns totals and one page of workspaces, newest first.
#[utoipa::path(get, path = "/drift/summary", tag = "drift", params(DriftSummaryQuery),
    responses((status = 200, body = AssessedSummary)))]
async fn get_drift_summary(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<DriftSummaryQuery>,
) -> Result<Json<AssessedSummary>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    let filter = DriftFilter { status: query.drift_status, stale: query.stale, drift_type: query.drift_type };
    Ok(Json(assessments::summary(&deps, &ctx, filter, query.outcome, page).await?))
}

/// Check all workspaces for drift in the background. Poll `GET /drift/summary` until none of `workspace_ids` has `is_checking`.
#[utoipa::path(post, path = "/drift/scan", tag = "drift",
    responses((status = 202, body = RequestedScan, description = "The checks were requested.")))]
async fn start_fleet_drift_scan(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
) -> Result<(StatusCode, Json<RequestedScan>), Problem> {
    Ok((StatusCode::ACCEPTED, Json(service::request_scan(&deps, &ctx).await?)))
}

/// Get a workspace's latest drift report. Only its unmanaged additions have values.
#[utoipa::path(get, path = "/drift/{id}", tag = "drift", params(("id" = Uuid, Path, description = "Workspace ID.")),
    responses((status = 200, body = AssessedReport)))]
async fn get_drift_report(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
) -> Result<Json<AssessedReport>, Problem> {
    Ok(Json(assessments::report(&deps, &ctx, id).await?))
}

/// Check one workspace for drift. Its report is updated when the run ends.
#[utoipa::path(post, path = "/drift/{id}/scan", tag = "drift",
    params(("id" = Uuid, Path, description = "Workspace ID."), ("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = RunView, description = "The drift check is queued.")))]
async fn start_drift_scan(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    OnceByPath(once): OnceByPath,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, ()| {
        let run = service::check(tx, &deps, &ctx, id).await?;
        Ok(Created::later(format!("/api/v1/runs/{}", run.id), views::of(tx, run).await?))
    })
    .await
}
