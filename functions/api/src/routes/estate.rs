//! The estate at a glance.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::orchestration::estate::{EstateGraph, EstateTrends, GraphFilter, service};
use plumbline_core::orchestration::overviews::{HealthStatus, WorkspaceStatusCode};
use serde::Deserialize;
use uuid::Uuid;

use crate::body::Query;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

const DAYS_DEFAULT: i32 = 30;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![get_estate_graph, get_estate_trends]
}

/// Which workspaces the graph shows.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct EstateGraphQuery {
    /// Show this workspace, and only those that are upstream or downstream of it.
    workspace_id: Option<Uuid>,
    /// Show only workspaces in this environment.
    environment: Option<String>,
    /// Show only workspaces with this health status.
    #[param(inline)]
    health: Option<HealthStatus>,
    /// Show only workspaces with this status.
    #[param(inline)]
    status: Option<WorkspaceStatusCode>,
}

/// Get the workspace dependency graph. Returns workspaces with their health, linked by `depends_on` and shared outputs.
#[utoipa::path(get, path = "/estate/graph", tag = "workspaces", params(EstateGraphQuery),
    responses((status = 200, body = EstateGraph)))]
async fn get_estate_graph(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<EstateGraphQuery>,
) -> Result<Json<EstateGraph>, Problem> {
    let EstateGraphQuery { workspace_id, environment, health, status } = query;
    let filter = GraphFilter { focus: workspace_id.map(Into::into), environment, health, status };
    Ok(Json(service::graph(&deps, &ctx, &filter).await?))
}

/// The period of the trends.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct EstateTrendsQuery {
    /// Number of days, including today: 1 to 90. Defaults to 30.
    days: Option<i32>,
}

/// Get daily figures of the business unit. Covers failed runs, time to approval, drift and inventory coverage.
#[utoipa::path(get, path = "/estate/trends", tag = "workspaces", params(EstateTrendsQuery),
    responses((status = 200, body = EstateTrends)))]
async fn get_estate_trends(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<EstateTrendsQuery>,
) -> Result<Json<EstateTrends>, Problem> {
    Ok(Json(service::trends(&deps, &ctx, query.days.unwrap_or(DAYS_DEFAULT)).await?))
}
