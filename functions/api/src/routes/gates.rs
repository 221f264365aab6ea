//! Gates: what they found in a run, and what of it does not count.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::gates::waivers::{self, NewWaiver};
use plumbline_core::delivery::gates::{GateReport, Waiver};
use plumbline_core::delivery::runs;
use plumbline_core::formats::ids::{GateWaiverId, RunId};
use plumbline_core::platform::page::{Page, PageRequest};
use serde::Deserialize;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;
use uuid::Uuid;

use super::runs::Items;
use crate::body::{Path, Query};
use crate::caller::Caller;
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> OpenApiRouter<Deps> {
    OpenApiRouter::new().routes(routes!(findings)).routes(routes!(list, create)).routes(routes!(end))
}

/// What the gates found in a run's plan: at most 2,000 findings of each, the heaviest first.
#[utoipa::path(get, path = "/runs/{id}/findings", tag = "gates", params(("id" = Uuid, Path)),
    responses((status = 200, body = Items<GateReport>, description = "One report for each gate; empty if none was asked")))]
async fn findings(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<Items<GateReport>>, Problem> {
    Ok(Json(Items { items: runs::gates::findings(&deps, &ctx, id).await? }))
}

/// Which page.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListWaivers {
    /// Rows per page.
    limit: Option<i64>,
    /// `next_cursor` of the page before.
    cursor: Option<Uuid>,
}

/// Waivers in force, newest first.
#[utoipa::path(get, path = "/gate-waivers", tag = "gates", params(ListWaivers),
    responses((status = 200, body = Page<Waiver>, description = "One page")))]
async fn list(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListWaivers>,
) -> Result<Json<Page<Waiver>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    Ok(Json(waivers::list(&deps, &ctx, page).await?))
}

/// Lets findings of a scan or a policy not count for some days, with a reason. It holds from the next plan on.
#[utoipa::path(post, path = "/gate-waivers", tag = "gates", request_body = NewWaiver,
    params(("Idempotency-Key" = Option<String>, Header, description = "Makes a repetition answer what the first did.")),
    responses((status = 201, body = Waiver, description = "It is in force")))]
async fn create(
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

/// Ends a waiver: from the next plan on its findings count again.
#[utoipa::path(delete, path = "/gate-waivers/{id}", tag = "gates", params(("id" = Uuid, Path)),
    responses((status = 204, description = "It has ended")))]
async fn end(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<GateWaiverId>,
) -> Result<StatusCode, Problem> {
    waivers::end(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}
