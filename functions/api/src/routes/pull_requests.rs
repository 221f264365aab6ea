//! Pull requests, as last read from their forge.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::delivery::pull_requests::{self, PullRequestView};
use plumbline_core::formats::forges::PullRequestStatus;
use plumbline_core::formats::ids::{PullRequestId, RepositoryId};
use plumbline_core::platform::page::{Page, PageRequest};
use serde::Deserialize;
use uuid::Uuid;

use crate::body::{Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_pull_requests, get_pull_request]
}

/// Filters for pull requests.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListPullRequests {
    /// Filter by repository ID.
    repository_id: Option<Uuid>,
    /// Filter by status.
    status: Option<PullRequestStatus>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// List pull requests, newest first.
#[utoipa::path(get, path = "/pull-requests", tag = "pull-requests", params(ListPullRequests),
    responses((status = 200, body = Page<PullRequestView>)))]
async fn list_pull_requests(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListPullRequests>,
) -> Result<Json<Page<PullRequestView>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    let repository = query.repository_id.map(RepositoryId);
    let Page { items, next_cursor } =
        pull_requests::service::list(&deps, &ctx, repository, query.status, page).await?;
    Ok(Json(Page { items: pull_requests::service::views(&deps, items).await?, next_cursor }))
}

/// Get a pull request. Includes the workspaces that it affects and their runs.
#[utoipa::path(get, path = "/pull-requests/{id}", tag = "pull-requests", params(("id" = Uuid, Path)),
    responses((status = 200, body = PullRequestView)))]
async fn get_pull_request(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<PullRequestId>,
) -> Result<Json<PullRequestView>, Problem> {
    let pull = pull_requests::service::get(&deps, &ctx, id).await?;
    Ok(Json(pull_requests::service::views(&deps, vec![pull]).await?.remove(0)))
}
