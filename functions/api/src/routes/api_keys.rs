//! API keys. Signed-in admins only: no key makes or ends keys.

use axum::Json;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use plumbline_core::Deps;
use plumbline_core::formats::ids::ApiKeyId;
use plumbline_core::identity::api_keys::{self, ApiKeyView, MintedKey, NewApiKey, Rotation};
use plumbline_core::identity::users::sign_ons;
use plumbline_core::platform::page::Page;
use plumbline_core::platform::teams::managers::{self, KeyRights};
use serde::Serialize;

use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// An API key, without its token.
#[derive(Serialize, utoipa::ToSchema)]
#[schema(as = ApiKeyView)]
struct ShownKey {
    /// The key's other fields.
    #[serde(flatten)]
    record: ApiKeyView,
    /// Whether the key can manage the business unit's teams and grants.
    manages_access: bool,
    /// Whether the key can compare every section of a setup file.
    reads_setup: bool,
    /// Whether the key can list, export and verify the audit log, whatever its capability.
    reads_audit: bool,
    /// Set in lists if the key does not work, because its owner is disabled or suspended.
    #[serde(skip_serializing_if = "Option::is_none")]
    is_owner_disabled: Option<bool>,
}

impl ShownKey {
    fn new(record: ApiKeyView, KeyRights { manages_access, reads_setup, reads_audit }: KeyRights) -> Self {
        Self { record, manages_access, reads_setup, reads_audit, is_owner_disabled: None }
    }
}

/// An API key with its newly issued token.
#[derive(Serialize, utoipa::ToSchema)]
#[schema(as = MintedKey)]
struct IssuedKey {
    /// The API key.
    #[serde(flatten)]
    key: ShownKey,
    /// The key's token. It is returned only once.
    token: String,
}

impl IssuedKey {
    fn new(MintedKey { key, token }: MintedKey, rights: KeyRights) -> Self {
        Self { key: ShownKey::new(key, rights), token }
    }
}

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_api_keys,
        create_api_key,
        get_current_api_key,
        get_api_key,
        revoke_api_key,
        regenerate_api_key,
        rotate_api_key
    ]
}

/// Get the API key of the request. Any key can read itself.
#[utoipa::path(get, path = "/api-keys/current", tag = "api-keys", responses(
    (status = 200, body = api_keys::CurrentApiKey),
    (status = 404, description = "The request uses a session, which `GET /me` describes."),
))]
async fn get_current_api_key(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
) -> Result<Json<api_keys::CurrentApiKey>, Problem> {
    Ok(Json(api_keys::service::current(&deps, &ctx).await?))
}

/// List API keys. Returns the business unit's keys, newest first, including revoked and expired keys.
#[utoipa::path(get, path = "/api-keys", tag = "api-keys", params(PageQuery), responses(
    (status = 200, body = Page<ShownKey>),
    (status = 400, description = "The request must select a single business unit."),
))]
async fn list_api_keys(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<ShownKey>>, Problem> {
    let page = api_keys::service::list(&deps, &ctx, query.page(&deps)).await?;
    let ids = page.items.iter().map(|record| record.id.0).collect();
    let all = managers::rights_of_all(&deps.db.conn().await?, ids).await?;
    let disabled =
        sign_ons::list_disabled(&deps, page.items.iter().filter_map(|key| key.user_id).collect()).await?;
    Ok(Json(page.map(|record| {
        let rights = all.get(&record.id.0).copied().unwrap_or_default();
        let is_owner_disabled = record.user_id.is_some_and(|owner| disabled.contains(&owner)).then_some(true);
        ShownKey { is_owner_disabled, ..ShownKey::new(record, rights) }
    })))
}

/// Create an API key that acts as the caller. The token is returned only once; a retry creates another key.
#[utoipa::path(post, path = "/api-keys", tag = "api-keys", request_body = NewApiKey,
    responses((status = 201, body = IssuedKey)))]
async fn create_api_key(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(new): Body<NewApiKey>,
) -> Result<Response, Problem> {
    let minted = api_keys::service::create(&deps, &ctx, &new).await?;
    Ok(created(IssuedKey::new(minted, new.rights())))
}

/// Get an API key.
#[utoipa::path(get, path = "/api-keys/{id}", tag = "api-keys", params(("id" = Uuid, Path)),
    responses((status = 200, body = ShownKey)))]
async fn get_api_key(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ApiKeyId>,
) -> Result<Json<ShownKey>, Problem> {
    let rights = managers::rights(&deps.db.conn().await?, id.0).await?;
    Ok(Json(ShownKey::new(api_keys::service::get(&deps, &ctx, id).await?, rights)))
}

/// Revoke an API key. Revoking a key that is already revoked succeeds.
#[utoipa::path(delete, path = "/api-keys/{id}", tag = "api-keys", params(("id" = Uuid, Path)),
    responses((status = 200, body = ShownKey)))]
async fn revoke_api_key(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ApiKeyId>,
) -> Result<Json<ShownKey>, Problem> {
    let rights = managers::rights(&deps.db.conn().await?, id.0).await?;
    Ok(Json(ShownKey::new(api_keys::service::revoke(&deps, &ctx, id).await?, rights)))
}

/// Regenerate an API key's token. The new token is returned only once; the old token stops working immediately.
#[utoipa::path(post, path = "/api-keys/{id}/regenerate", tag = "api-keys", params(("id" = Uuid, Path)), responses(
    (status = 200, body = IssuedKey),
    (status = 409, description = "The key is revoked or expired."),
))]
async fn regenerate_api_key(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ApiKeyId>,
) -> Result<Json<IssuedKey>, Problem> {
    let rights = managers::rights(&deps.db.conn().await?, id.0).await?;
    Ok(Json(IssuedKey::new(api_keys::service::regenerate(&deps, &ctx, id).await?, rights)))
}

/// Rotate an API key. The new key's token is returned only once; the old key expires after an overlap period.
#[utoipa::path(post, path = "/api-keys/{id}/rotate", tag = "api-keys", params(("id" = Uuid, Path)),
    request_body = Rotation, responses(
        (status = 201, body = IssuedKey),
        (status = 409, description = "The key is revoked, expired or already rotated."),
    ))]
async fn rotate_api_key(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ApiKeyId>,
    Body(rotation): Body<Rotation>,
) -> Result<Response, Problem> {
    let rights = managers::rights(&deps.db.conn().await?, id.0).await?;
    Ok(created(IssuedKey::new(api_keys::service::rotate(&deps, &ctx, id, &rotation).await?, rights)))
}

fn created(minted: IssuedKey) -> Response {
    let location = format!("/api/v1/api-keys/{}", minted.key.record.id);
    (StatusCode::CREATED, [(header::LOCATION, location)], Json(minted)).into_response()
}
