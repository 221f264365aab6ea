//! Grants, selector previews, and explanations of a user's access.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use plumbline_core::Deps;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::platform::grants::explanations::{self, AccessExplanation};
use plumbline_core::platform::grants::{GrantChange, GrantView, NewGrant, administration};
use plumbline_core::platform::page::{Page, PageRequest};
use plumbline_core::platform::selectors::{self, Coverage, Selector};
use serde::Deserialize;
use uuid::Uuid;

use crate::body::{Body, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::etag::{self, IfMatch};
use crate::idempotency::{Created, Once};
use crate::notices::warned;
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_grants,
        create_grant,
        get_grant,
        update_grant,
        delete_grant,
        preview_selector,
        explain_access
    ]
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListGrants {
    /// Only the grants that match this workspace.
    workspace_id: Option<Uuid>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// List grants, newest first.
#[utoipa::path(get, path = "/grants", tag = "grants", params(ListGrants),
    responses((status = 200, body = Page<GrantView>),
        (status = 400, description = "The request must select a single business unit.")))]
async fn list_grants(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListGrants>,
) -> Result<Json<Page<GrantView>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    Ok(Json(administration::list(&deps, &ctx, query.workspace_id.map(WorkspaceId), page).await?))
}

/// Create a grant. It gives a team or a user rights beyond their role on the workspaces that the selector matches.
#[utoipa::path(post, path = "/grants", tag = "grants", request_body = NewGrant,
    params(("Idempotency-Key" = Option<String>, Header)), responses((status = 201, body = GrantView)))]
async fn create_grant(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewGrant>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, new| {
        let created = administration::create(tx, &deps, &ctx, new).await?;
        let notices = created.coverage.warnings.clone();
        Ok(Created::at(format!("/api/v1/grants/{}", created.grant.id), warned(created, notices)))
    })
    .await
}

/// Get a grant. The `ETag` header contains its version.
#[utoipa::path(get, path = "/grants/{id}", tag = "grants",
    params(("id" = Uuid, Path), ("If-None-Match" = Option<String>, Header)),
    responses((status = 200, body = GrantView)))]
async fn get_grant(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    answer(&headers, &administration::get(&deps, &ctx, id).await?)
}

/// Update a grant. Omitted fields are unchanged.
#[utoipa::path(put, path = "/grants/{id}", tag = "grants", request_body = GrantChange,
    params(("id" = Uuid, Path), ("If-Match" = String, Header)), responses((status = 200, body = GrantView)))]
async fn update_grant(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
    seen: IfMatch,
    Body(change): Body<GrantChange>,
) -> Result<Response, Problem> {
    answer(&HeaderMap::new(), &administration::update(&deps, &ctx, id, seen.version, change).await?)
}

/// Delete a grant. Its rights end with the next request.
#[utoipa::path(delete, path = "/grants/{id}", tag = "grants", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn delete_grant(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
) -> Result<StatusCode, Problem> {
    administration::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Request to preview a selector.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct SelectorPreview {
    /// Match as an approval rule does, which also covers guessed environments and unconfirmed names. Default: false.
    #[serde(default)]
    restricts: bool,
    /// The selector of a grant or an automation rule.
    selector: Selector,
}

/// Preview a selector. Counts the workspaces that it matches now, and changes nothing.
#[utoipa::path(post, path = "/selectors/preview", tag = "workspaces", request_body = SelectorPreview,
    responses((status = 200, body = Coverage)))]
async fn preview_selector(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(request): Body<SelectorPreview>,
) -> Result<Json<Coverage>, Problem> {
    selectors::service::preview(&deps, &ctx, request.selector, request.restricts).await.map(Json)
}

/// Whose access to explain.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ExplainAccess {
    /// Email address or ID of a member. Default: the caller, or the API key's owner. Only admins can name another user.
    user: Option<String>,
}

/// Explain a user's access to a workspace. Lists each permission with its sources, or the grants that almost give it.
#[utoipa::path(get, path = "/workspaces/{id}/access", tag = "workspaces", params(("id" = Uuid, Path), ExplainAccess),
    responses((status = 200, body = AccessExplanation)))]
async fn explain_access(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Query(query): Query<ExplainAccess>,
) -> Result<Json<AccessExplanation>, Problem> {
    Ok(Json(explanations::explain(&deps, &ctx, id, query.user).await?))
}

fn answer(headers: &HeaderMap, view: &GrantView) -> Result<Response, Problem> {
    let response =
        etag::respond(headers, &warned(view, view.coverage.warnings.clone()), Some(view.grant.version))?;
    // The version does not cover the matching workspaces, so a browser must not revalidate with it.
    Ok(([(header::CACHE_CONTROL, "no-store")], response).into_response())
}
