//! Schedules: runs that begin by themselves.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::schedules::{NewSchedule, Schedule, ScheduleChange, service};
use plumbline_core::formats::ids::{ScheduleId, WorkspaceId};
use plumbline_core::platform::access::Ctx;
use plumbline_core::platform::page::{Page, PageRequest};
use serde::Deserialize;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;
use uuid::Uuid;

use crate::body::{Body, Path, Query};
use crate::caller::Caller;
use crate::etag::{self, IfMatch};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> OpenApiRouter<Deps> {
    OpenApiRouter::new()
        .routes(routes!(list))
        .routes(routes!(get, update, delete))
        .routes(routes!(list_of_workspace, create))
}

/// Which page.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListSchedules {
    /// Rows per page.
    limit: Option<i64>,
    /// `next_cursor` of the page before.
    cursor: Option<Uuid>,
}

impl ListSchedules {
    async fn answer(
        &self,
        deps: &Deps,
        ctx: &Ctx,
        workspace: Option<WorkspaceId>,
    ) -> Result<Json<Page<Schedule>>, Problem> {
        let page = PageRequest::new(self.limit, self.cursor, &deps.limits);
        Ok(Json(service::list(deps, ctx, workspace, page).await?))
    }
}

/// The schedules of all workspaces, newest first.
#[utoipa::path(get, path = "/schedules", tag = "schedules", params(ListSchedules),
    responses((status = 200, body = Page<Schedule>, description = "One page")))]
async fn list(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListSchedules>,
) -> Result<Json<Page<Schedule>>, Problem> {
    query.answer(&deps, &ctx, None).await
}

/// The schedules of a workspace, newest first.
#[utoipa::path(get, path = "/workspaces/{id}/schedules", tag = "schedules",
    params(("id" = Uuid, Path), ListSchedules),
    responses((status = 200, body = Page<Schedule>, description = "One page")))]
async fn list_of_workspace(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Query(query): Query<ListSchedules>,
) -> Result<Json<Page<Schedule>>, Problem> {
    query.answer(&deps, &ctx, Some(id)).await
}

/// Makes a schedule. For whoever may start such a run by hand.
#[utoipa::path(post, path = "/workspaces/{id}/schedules", tag = "schedules", request_body = NewSchedule,
    params(("id" = Uuid, Path),
        ("Idempotency-Key" = Option<String>, Header, description = "Makes a repetition answer what the first did.")),
    responses(
        (status = 201, body = Schedule, description = "It was made"),
        (status = 409, description = "The workspace has one with this name, or too many"),
    ))]
async fn create(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    once: Once<NewSchedule>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, new| {
        let made = service::create(tx, &deps, &ctx, id, &new).await?;
        Ok(Created::at(format!("/api/v1/schedules/{}", made.id), made))
    })
    .await
}

/// One schedule, with its next three times and what became of the last one.
#[utoipa::path(get, path = "/schedules/{id}", tag = "schedules", params(("id" = Uuid, Path)),
    responses((status = 200, body = Schedule, description = "The schedule, with its version as ETag")))]
async fn get(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ScheduleId>,
) -> Result<Response, Problem> {
    answer(&service::get(&deps, &ctx, id).await?)
}

/// Edits a schedule; what is absent stays. `enabled` pauses it and lets it go on.
#[utoipa::path(patch, path = "/schedules/{id}", tag = "schedules", request_body = ScheduleChange,
    params(("id" = Uuid, Path), ("If-Match" = String, Header, description = "The ETag that was edited, or *")),
    responses(
        (status = 200, body = Schedule, description = "As it is now"),
        (status = 412, description = "It was edited meanwhile"),
        (status = 428, description = "If-Match is missing"),
    ))]
async fn update(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ScheduleId>,
    seen: IfMatch,
    Body(change): Body<ScheduleChange>,
) -> Result<Response, Problem> {
    answer(&service::update(&deps, &ctx, id, seen.version, change).await?)
}

/// Removes a schedule. A run that it has started goes on.
#[utoipa::path(delete, path = "/schedules/{id}", tag = "schedules", params(("id" = Uuid, Path)),
    responses((status = 204, description = "It is gone")))]
async fn delete(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ScheduleId>,
) -> Result<StatusCode, Problem> {
    service::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Never 304: its times go on while its version stays.
fn answer(schedule: &Schedule) -> Result<Response, Problem> {
    etag::respond(&HeaderMap::new(), schedule, Some(schedule.version))
}
