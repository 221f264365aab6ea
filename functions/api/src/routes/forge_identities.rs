//! Links between users and forge accounts. API keys cannot call these routes.

use axum::Json;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use plumbline_core::Deps;
use plumbline_core::delivery::pull_requests::{ForgeIdentity, ForgeLinkCode, NewForgeIdentity, identities};
use plumbline_core::formats::ids::ForgeIdentityId;
use plumbline_core::platform::page::Page;

use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_forge_identities, create_forge_identity, delete_forge_identity]
}

/// List linked forge accounts, newest first. Admins see those of all users; other users see their own.
#[utoipa::path(get, path = "/forge-identities", tag = "pull-requests", params(PageQuery),
    responses((status = 200, body = Page<ForgeIdentity>)))]
async fn list_forge_identities(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<ForgeIdentity>>, Problem> {
    Ok(Json(identities::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Start linking the caller to a forge account. Replaces the caller's link on that host. The code is returned only once; a
/// retry creates another code.
#[utoipa::path(post, path = "/forge-identities", tag = "pull-requests", request_body = NewForgeIdentity,
    responses((status = 201, body = ForgeLinkCode)))]
async fn create_forge_identity(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(new): Body<NewForgeIdentity>,
) -> Result<Response, Problem> {
    // No idempotency key: the stored response would contain the code.
    let link = identities::request(&deps, &ctx, &new).await?;
    Ok((StatusCode::CREATED, [(header::CACHE_CONTROL, "no-store")], Json(link)).into_response())
}

/// Unlink a forge account. Admins can remove the link of any user.
#[utoipa::path(delete, path = "/forge-identities/{id}", tag = "pull-requests", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn delete_forge_identity(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ForgeIdentityId>,
) -> Result<StatusCode, Problem> {
    identities::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}
