//! Gates: what they found in a run, and what of it does not count.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::gates::baselines::{self, BaselineEntry};
use plumbline_core::delivery::gates::waivers::{self, NewWaiver};
use plumbline_core::delivery::gates::{BaselineChange, GateReport, Waiver};
use plumbline_core::delivery::runs::baselines::BaselineRequest;
use plumbline_core::delivery::runs::{self, RunView};
use plumbline_core::formats::ids::{GateWaiverId, RunId, WorkspaceId};
use plumbline_core::platform::page::Page;

use super::runs::Items;
use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once, OnceByPath};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_run_findings,
        list_waivers,
        create_waiver,
        revoke_waiver,
        list_baseline,
        plan_baseline,
        accept_baseline,
        clear_baseline
    ]
}

/// The response of `GET /runs/{id}/findings`, with links to the code.
#[derive(serde::Serialize, utoipa::ToSchema)]
pub(crate) struct RunFindings {
    /// One report per evaluated gate.
    items: Vec<GateReport>,
    /// Web URLs on the Git host, by a finding's `place`. A file that is not part of the run's commit has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    file_urls: Option<BTreeMap<String, String>>,
    /// `true` if every blocking scan finding has been added to the workspace's baseline since the run; otherwise absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    is_scan_accepted: Option<bool>,
}

/// List a run's gate findings. Returns at most 2,000 findings per gate, highest severity first.
#[utoipa::path(get, path = "/runs/{id}/findings", tag = "gates", params(("id" = Uuid, Path)),
    responses((status = 200, body = Items<GateReport>, description = "One report per evaluated gate.")))]
async fn list_run_findings(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<RunFindings>, Problem> {
    let items = runs::gates::findings(&deps, &ctx, id).await?;
    let urls = runs::code::service::finding_urls(&deps, &ctx, id, &items).await?;
    let is_scan_accepted = runs::baselines::is_accepted(&deps, &ctx, id, &items).await?.then_some(true);
    Ok(Json(RunFindings { items, is_scan_accepted, file_urls: (!urls.is_empty()).then_some(urls) }))
}

/// List active gate waivers, newest first.
#[utoipa::path(get, path = "/gate-waivers", tag = "gates", params(PageQuery),
    responses((status = 200, body = Page<Waiver>)))]
async fn list_waivers(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<Waiver>>, Problem> {
    Ok(Json(waivers::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Create a gate waiver. It exempts scan or policy findings for a number of days, starting with the next plan.
#[utoipa::path(post, path = "/gate-waivers", tag = "gates", request_body = NewWaiver,
    params(("Idempotency-Key" = Option<String>, Header)), responses((status = 201, body = Waiver)))]
async fn create_waiver(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewWaiver>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, new| {
        let made = waivers::create(tx, &deps, &ctx, &new).await?;
        Ok(Created::at(format!("/api/v1/gate-waivers/{}", made.id), made))
    })
    .await
}

/// Revoke a gate waiver. Its findings count again, starting with the next plan.
#[utoipa::path(delete, path = "/gate-waivers/{id}", tag = "gates", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn revoke_waiver(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<GateWaiverId>,
) -> Result<StatusCode, Problem> {
    waivers::end(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List a workspace's accepted scan findings, newest first.
#[utoipa::path(get, path = "/workspaces/{id}/baseline", tag = "gates", params(("id" = Uuid, Path), PageQuery),
    responses((status = 200, body = Page<BaselineEntry>)))]
async fn list_baseline(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<BaselineEntry>>, Problem> {
    Ok(Json(baselines::list(&deps, &ctx, id, query.page(&deps)).await?))
}

/// Start a plan that collects the findings for a first baseline. Its scan only warns, unless the workspace has a baseline
/// or has been applied. The plan cannot be applied.
#[utoipa::path(post, path = "/workspaces/{id}/baseline/plan", tag = "gates",
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)), responses((status = 201, body = RunView)))]
async fn plan_baseline(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    OnceByPath(once): OnceByPath,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, ()| {
        let run = runs::baselines::plan(tx, &deps, &ctx, id).await?;
        Ok(Created::at(format!("/api/v1/runs/{}", run.id), runs::views::of(tx, run).await?))
    })
    .await
}

/// Add a run's blocking scan findings to a workspace's baseline. They stop blocking, starting with the next plan.
#[utoipa::path(post, path = "/workspaces/{id}/baseline", tag = "gates", params(("id" = Uuid, Path)),
    request_body = BaselineRequest, responses((status = 200, body = BaselineChange)))]
async fn accept_baseline(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(request): Body<BaselineRequest>,
) -> Result<Json<BaselineChange>, Problem> {
    Ok(Json(runs::baselines::accept(&deps, &ctx, id, &request).await?))
}

/// Clear a workspace's baseline. Its findings block again, starting with the next plan.
#[utoipa::path(delete, path = "/workspaces/{id}/baseline", tag = "gates", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn clear_baseline(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
) -> Result<StatusCode, Problem> {
    baselines::clear(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}
