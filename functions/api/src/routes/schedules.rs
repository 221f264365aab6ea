//! Schedules: runs that begin by themselves.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::schedules::model::{NewSchedule, Schedule, ScheduleChange};
use plumbline_core::delivery::schedules::warnings::Written;
use plumbline_core::delivery::schedules::{ScheduleError, service};
use plumbline_core::formats::ids::{ScheduleId, WorkspaceId};
use plumbline_core::platform::grants::Operation;
use plumbline_core::platform::page::Page;

use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::etag::{self, IfMatch};
use crate::idempotency::{Created, Once};
use crate::notices::{Warned, warned};
use crate::problem::{Problem, naming_rights};

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_schedules,
        get_schedule,
        update_schedule,
        delete_schedule,
        list_workspace_schedules,
        create_schedule
    ]
}

/// List the schedules of all workspaces, newest first.
#[utoipa::path(get, path = "/schedules", tag = "schedules", params(PageQuery),
    responses((status = 200, body = Page<Schedule>)))]
async fn list_schedules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<Schedule>>, Problem> {
    Ok(Json(service::list(&deps, &ctx, None, query.page(&deps)).await?))
}

/// List a workspace's schedules, newest first.
#[utoipa::path(get, path = "/workspaces/{id}/schedules", tag = "schedules",
    params(("id" = Uuid, Path), PageQuery), responses((status = 200, body = Page<Schedule>)))]
async fn list_workspace_schedules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<Schedule>>, Problem> {
    Ok(Json(service::list(&deps, &ctx, Some(id), query.page(&deps)).await?))
}

/// Create a schedule. Requires permission to start the same run manually.
#[utoipa::path(post, path = "/workspaces/{id}/schedules", tag = "schedules", request_body = NewSchedule,
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = Schedule),
        (status = 409, description = "The name is in use, or the workspace has too many schedules."),
    ))]
async fn create_schedule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    once: Once<NewSchedule>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, new| {
        let made = service::create(tx, &deps, &ctx, id, &new).await.map_err(naming_apply)?;
        Ok(Created::at(format!("/api/v1/schedules/{}", made.id), with_warning(made)))
    })
    .await
}

/// Get a schedule. Includes its next three run times and its last result. The `ETag` header contains its version.
#[utoipa::path(get, path = "/schedules/{id}", tag = "schedules", params(("id" = Uuid, Path)),
    responses((status = 200, body = Schedule)))]
async fn get_schedule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ScheduleId>,
) -> Result<Response, Problem> {
    answer(&service::get(&deps, &ctx, id).await?)
}

/// Update a schedule. Omitted fields are unchanged. Set `enabled` to pause or resume it.
#[utoipa::path(patch, path = "/schedules/{id}", tag = "schedules", request_body = ScheduleChange,
    params(("id" = Uuid, Path), ("If-Match" = String, Header)), responses((status = 200, body = Schedule)))]
async fn update_schedule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ScheduleId>,
    seen: IfMatch,
    Body(change): Body<ScheduleChange>,
) -> Result<Response, Problem> {
    let updated = service::update(&deps, &ctx, id, seen.version, change).await.map_err(naming_apply)?;
    let version = updated.version;
    etag::respond(&HeaderMap::new(), &with_warning(updated), Some(version))
}

/// Delete a schedule. Runs that it started continue, but an apply that it approved does not begin.
#[utoipa::path(delete, path = "/schedules/{id}", tag = "schedules", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn delete_schedule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ScheduleId>,
) -> Result<StatusCode, Problem> {
    service::delete(&deps, &ctx, id).await.map_err(naming_apply)?;
    Ok(StatusCode::NO_CONTENT)
}

/// The guard has required `plan`, so a refusal here concerns an apply or destroy schedule.
fn naming_apply(error: ScheduleError) -> Problem {
    naming_rights(error, &[Operation::Apply])
}

/// Never 304: its times go on while its version stays.
fn with_warning(schedule: Schedule) -> Warned<Schedule> {
    let Schedule { command, auto_approve, enabled, .. } = schedule;
    warned(schedule, Written { command, auto_approve: Some(auto_approve), enabled: Some(enabled) }.warning())
}

fn answer(schedule: &Schedule) -> Result<Response, Problem> {
    etag::respond(&HeaderMap::new(), schedule, Some(schedule.version))
}
