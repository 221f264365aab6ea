//! Rehearses an upgrade across workspaces.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::rehearsals::{
    NewRehearsal, Rehearsal, RehearsalPreview, RehearsalResult, RehearsedWorkspace, service,
};
use plumbline_core::formats::protocol::rehearsals::RehearsalKind;
use plumbline_core::platform::page::{Page, PageRequest};
use serde::Deserialize;
use uuid::Uuid;

use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_rehearsals,
        start_rehearsal,
        preview_rehearsal,
        get_rehearsal,
        list_rehearsal_workspaces,
        cancel_rehearsal
    ]
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct WorkspaceQuery {
    /// Only workspaces with a finding of this kind.
    kind: Option<RehearsalKind>,
    /// Only workspaces with a finding that has this summary.
    summary: Option<String>,
    /// Maximum number of items.
    limit: Option<i64>,
    /// `next_cursor` of the previous page.
    cursor: Option<Uuid>,
}

/// List rehearsals, newest first.
#[utoipa::path(get, path = "/rehearsals", tag = "modules", params(PageQuery),
    responses((status = 200, body = Page<Rehearsal>)))]
async fn list_rehearsals(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<Rehearsal>>, Problem> {
    Ok(Json(service::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Plan each affected workspace as it is and upgraded. The new version runs with the workspace's plan credentials.
#[utoipa::path(post, path = "/rehearsals", tag = "modules", request_body = NewRehearsal,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = RehearsalResult, description = "The rehearsal is queued.")))]
async fn start_rehearsal(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewRehearsal>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, new| {
        let started = service::start(tx, &deps, &ctx, new).await?;
        Ok(Created::later(format!("/api/v1/rehearsals/{}", started.rehearsal.id), started))
    })
    .await
}

/// Count the workspaces that a rehearsal would plan. Changes nothing.
#[utoipa::path(post, path = "/rehearsals/preview", tag = "modules", request_body = NewRehearsal,
    responses((status = 200, body = RehearsalPreview)))]
async fn preview_rehearsal(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(new): Body<NewRehearsal>,
) -> Result<Json<RehearsalPreview>, Problem> {
    Ok(Json(service::preview(&deps, &ctx, new).await?))
}

/// Get a rehearsal's progress and report.
#[utoipa::path(get, path = "/rehearsals/{id}", tag = "modules", params(("id" = Uuid, Path)),
    responses((status = 200, body = RehearsalResult)))]
async fn get_rehearsal(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
) -> Result<Json<RehearsalResult>, Problem> {
    Ok(Json(service::get(&deps, &ctx, id).await?))
}

/// List a rehearsal's workspaces with their findings, newest first.
#[utoipa::path(get, path = "/rehearsals/{id}/workspaces", tag = "modules", params(("id" = Uuid, Path), WorkspaceQuery),
    responses((status = 200, body = Page<RehearsedWorkspace>)))]
async fn list_rehearsal_workspaces(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
    Query(query): Query<WorkspaceQuery>,
) -> Result<Json<Page<RehearsedWorkspace>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    Ok(Json(service::list_workspaces(&deps, &ctx, id, query.kind, query.summary, page).await?))
}

/// Cancel a rehearsal and its runs. The results so far stay.
#[utoipa::path(post, path = "/rehearsals/{id}/cancel", tag = "modules", params(("id" = Uuid, Path)),
    responses((status = 200, body = RehearsalResult)))]
async fn cancel_rehearsal(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
) -> Result<Json<RehearsalResult>, Problem> {
    Ok(Json(service::cancel(&deps, &ctx, id).await?))
}
