//! API keys. Signed-in admins only: no key makes or ends keys.

use axum::Json;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use plumbline_core::Deps;
use plumbline_core::formats::ids::ApiKeyId;
use plumbline_core::identity::api_keys::{self, ApiKeyView, MintedKey, NewApiKey, Rotation};
use plumbline_core::platform::page::Page;

use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_api_keys, create_api_key, get_api_key, revoke_api_key, regenerate_api_key, rotate_api_key]
}

/// List API keys. Returns the business unit's keys, newest first, including revoked and expired keys.
#[utoipa::path(get, path = "/api-keys", tag = "api-keys", params(PageQuery), responses(
    (status = 200, body = Page<ApiKeyView>),
    (status = 400, description = "The request must select a single business unit."),
))]
async fn list_api_keys(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<ApiKeyView>>, Problem> {
    Ok(Json(api_keys::service::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Create an API key that acts as the caller. The token is returned only once; a retry creates another key.
#[utoipa::path(post, path = "/api-keys", tag = "api-keys", request_body = NewApiKey,
    responses((status = 201, body = MintedKey)))]
async fn create_api_key(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(new): Body<NewApiKey>,
) -> Result<Response, Problem> {
    Ok(created(api_keys::service::create(&deps, &ctx, &new).await?))
}

/// Get an API key.
#[utoipa::path(get, path = "/api-keys/{id}", tag = "api-keys", params(("id" = Uuid, Path)),
    responses((status = 200, body = ApiKeyView)))]
async fn get_api_key(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ApiKeyId>,
) -> Result<Json<ApiKeyView>, Problem> {
    Ok(Json(api_keys::service::get(&deps, &ctx, id).await?))
}

/// Revoke an API key. Revoking a key that is already revoked succeeds.
#[utoipa::path(delete, path = "/api-keys/{id}", tag = "api-keys", params(("id" = Uuid, Path)),
    responses((status = 200, body = ApiKeyView)))]
async fn revoke_api_key(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ApiKeyId>,
) -> Result<Json<ApiKeyView>, Problem> {
    Ok(Json(api_keys::service::revoke(&deps, &ctx, id).await?))
}

/// Regenerate an API key's token. The new token is returned only once; the old token stops working immediately.
#[utoipa::path(post, path = "/api-keys/{id}/regenerate", tag = "api-keys", params(("id" = Uuid, Path)), responses(
    (status = 200, body = MintedKey),
    (status = 409, description = "The key is revoked or expired."),
))]
async fn regenerate_api_key(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ApiKeyId>,
) -> Result<Json<MintedKey>, Problem> {
    Ok(Json(api_keys::service::regenerate(&deps, &ctx, id).await?))
}

/// Rotate an API key. The new key's token is returned only once; the old key expires after an overlap period.
#[utoipa::path(post, path = "/api-keys/{id}/rotate", tag = "api-keys", params(("id" = Uuid, Path)),
    request_body = Rotation, responses(
        (status = 201, body = MintedKey),
        (status = 409, description = "The key is revoked, expired or already rotated."),
    ))]
async fn rotate_api_key(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ApiKeyId>,
    Body(rotation): Body<Rotation>,
) -> Result<Response, Problem> {
    Ok(created(api_keys::service::rotate(&deps, &ctx, id, &rotation).await?))
}

fn created(minted: MintedKey) -> Response {
    let location = format!("/api/v1/api-keys/{}", minted.key.id);
    (StatusCode::CREATED, [(header::LOCATION, location)], Json(minted)).into_response()
}
