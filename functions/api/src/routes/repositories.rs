//! Repositories, their webhook deliveries, and the Git settings of workspaces.

use axum::Json;
use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::repositories::automation::{
    ConnectedRepository, RepositoryChange, RepositoryView,
};
use plumbline_core::delivery::repositories::warnings::Written;
use plumbline_core::delivery::repositories::{
    self, ConnectRepository, Delivery, WorkspaceGit, WorkspaceGitChange,
};
use plumbline_core::delivery::runs::RunView;
use plumbline_core::formats::ids::{RepositoryId, RunId, WorkspaceId};
use plumbline_core::platform::page::{Page, PageRequest};
use serde::Deserialize;
use uuid::Uuid;

use super::workspaces::TaskAccepted;
use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::etag::{self, IfMatch};
use crate::idempotency::{Created, Once, OnceByPath};
use crate::notices::{Warned, warned};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_repositories,
        connect_repository,
        get_repository,
        update_repository,
        sync_repository,
        list_deliveries,
        get_workspace_git,
        update_workspace_git,
        release_run
    ]
}

/// List repositories, newest first. Includes those that workspaces use but that are not connected.
#[utoipa::path(get, path = "/repositories", tag = "repositories", params(PageQuery),
    responses((status = 200, body = Page<RepositoryView>)))]
async fn list_repositories(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<RepositoryView>>, Problem> {
    Ok(Json(repositories::service::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Connect a repository. Opts its workspaces in, and queues a task that registers the webhook and runs the first sync.
#[utoipa::path(post, path = "/repositories", tag = "repositories", request_body = ConnectRepository,
    params(("Idempotency-Key" = Option<String>, Header)), responses((status = 201, body = ConnectedRepository)))]
async fn connect_repository(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<ConnectRepository>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, request| {
        let connected = repositories::service::connect(tx, &deps, &ctx, &request).await?;
        let location = format!("/api/v1/repositories/{}", connected.repository.repository.id);
        let notices = connected.warnings.clone();
        Ok(Created::at(location, warned(connected, notices)))
    })
    .await
}

/// Get a repository. The `ETag` header contains its version.
#[utoipa::path(get, path = "/repositories/{id}", tag = "repositories", params(("id" = Uuid, Path)),
    responses((status = 200, body = RepositoryView)))]
async fn get_repository(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RepositoryId>,
) -> Result<Response, Problem> {
    respond(&repositories::service::get(&deps, &ctx, id).await?)
}

/// Update a repository. Omitted fields are unchanged.
#[utoipa::path(patch, path = "/repositories/{id}", tag = "repositories", request_body = RepositoryChange,
    params(("id" = Uuid, Path), ("If-Match" = String, Header)), responses((status = 200, body = RepositoryView)))]
async fn update_repository(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RepositoryId>,
    seen: IfMatch,
    Body(change): Body<RepositoryChange>,
) -> Result<Response, Problem> {
    let RepositoryChange { allow_forks, show_diffs, required_checks_only, .. } = change;
    let view = repositories::service::update(&deps, &ctx, id, seen.version, change).await?;
    let warnings = Written { allow_forks, show_diffs, required_checks_only }.warnings();
    etag::respond(&HeaderMap::new(), &warned(&view, warnings), Some(view.repository.version))
}

/// Sync a repository now. Reads its branches and pull requests, and starts runs for changed workspaces.
#[utoipa::path(post, path = "/repositories/{id}/sync", tag = "repositories",
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses((status = 202, body = TaskAccepted, description = "A task is queued. Its result has `runs_started` and `error`.")))]
async fn sync_repository(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RepositoryId>,
    OnceByPath(once): OnceByPath,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, ()| {
        Ok(TaskAccepted::later(repositories::service::request_sync(tx, &deps, &ctx, id).await?))
    })
    .await
}

/// Filters for webhook deliveries.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListDeliveries {
    /// Filter by repository ID.
    repository_id: Option<Uuid>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// List the webhook deliveries of the last 30 days, newest first. Each explains why it did or did not start a run.
#[utoipa::path(get, path = "/deliveries", tag = "repositories", params(ListDeliveries),
    responses((status = 200, body = Page<Delivery>)))]
async fn list_deliveries(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListDeliveries>,
) -> Result<Json<Page<Delivery>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    let repository = query.repository_id.map(RepositoryId);
    Ok(Json(repositories::service::list_deliveries(&deps, &ctx, repository, page).await?))
}

/// Get the Git settings of a workspace.
#[utoipa::path(get, path = "/workspaces/{id}/git", tag = "repositories", params(("id" = Uuid, Path)),
    responses((status = 200, body = WorkspaceGit)))]
async fn get_workspace_git(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
) -> Result<Json<WorkspaceGit>, Problem> {
    Ok(Json(repositories::settings::get(&deps, &ctx, id).await?))
}

/// Update the Git settings of a workspace. Omitted fields are unchanged. Operators can change only `webhook_enabled`.
#[utoipa::path(patch, path = "/workspaces/{id}/git", tag = "repositories", request_body = WorkspaceGitChange,
    params(("id" = Uuid, Path)), responses((status = 200, body = WorkspaceGit)))]
async fn update_workspace_git(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(change): Body<WorkspaceGitChange>,
) -> Result<Json<Warned<WorkspaceGit>>, Problem> {
    let (settings, notices) = repositories::settings::update(&deps, &ctx, id, change).await?;
    Ok(Json(warned(settings, notices)))
}

/// Release a run that is waiting for an upstream workspace. It starts although that workspace has not applied its change.
#[utoipa::path(post, path = "/runs/{id}/release", tag = "runs", params(("id" = Uuid, Path)), responses(
    (status = 200, body = RunView, description = "The updated run."),
    (status = 422, description = "The run is not waiting for an upstream workspace."),
))]
async fn release_run(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<RunView>, Problem> {
    super::runs::view(&deps, repositories::dependencies::release(&deps, &ctx, id).await?).await
}

// `If-None-Match` is ignored, because a sync changes `synced_at` and `last_error` without a new version.
fn respond(view: &RepositoryView) -> Result<Response, Problem> {
    etag::respond(&HeaderMap::new(), view, Some(view.repository.version))
}
