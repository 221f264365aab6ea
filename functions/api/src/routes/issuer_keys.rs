//! Our own issuer: what everybody may read of it, its keys, and another one that signs.

use axum::extract::State;
use axum::http::{HeaderMap, HeaderValue, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use axum::{Json, Router};
use plumbline_core::Deps;
use plumbline_core::platform::page::Page;
use plumbline_core::targets::issuer_keys::service::{self, JWKS_PATH};
use plumbline_core::targets::issuer_keys::{IssuerKeyView, RotateIssuerKey, RotatedIssuerKey};
use serde::Serialize;

use crate::body::{PageQuery, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::etag;
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// Copies may be this old. The next key is published much longer before it signs.
const CACHED: &str = "public, max-age=300";
/// Nobody shall remember that there was no key yet.
const NOT_CACHED: &str = "no-cache";

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_issuer_keys, rotate_issuer_key]
}

/// The documents of the issuer, at the root of our address: open to everybody, and no part of the API.
pub(crate) fn documents() -> Router<Deps> {
    Router::new().route("/.well-known/openid-configuration", get(discovery)).route(JWKS_PATH, get(jwks))
}

async fn discovery(State(deps): State<Deps>, headers: HeaderMap) -> Result<Response, Problem> {
    document(&headers, &service::discovery(&deps)?, CACHED)
}

async fn jwks(State(deps): State<Deps>, headers: HeaderMap) -> Result<Response, Problem> {
    let keys = service::jwks(&deps).await?;
    document(&headers, &keys, if keys.keys.is_empty() { NOT_CACHED } else { CACHED })
}

fn document(headers: &HeaderMap, body: &impl Serialize, cached: &'static str) -> Result<Response, Problem> {
    let response = etag::respond(headers, body, None)?;
    Ok(([(header::CACHE_CONTROL, HeaderValue::from_static(cached))], response).into_response())
}

/// List the OIDC issuer's signing keys, newest first. Private keys are never returned. Superadmins only.
#[utoipa::path(get, path = "/auth/issuer-keys", tag = "admin", params(PageQuery),
    responses((status = 200, body = Page<IssuerKeyView>)))]
async fn list_issuer_keys(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<IssuerKeyView>>, Problem> {
    Ok(Json(service::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Rotate the OIDC issuer's signing key. The previous key stays published until its tokens expire, unless it is
/// reported as leaked. Superadmins only.
#[utoipa::path(post, path = "/auth/issuer-keys", tag = "admin", request_body = RotateIssuerKey,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = RotatedIssuerKey, description = "The next key is now the signing key."),
        (status = 409, description = "The next key does not exist yet or has not been published long enough."),
    ))]
async fn rotate_issuer_key(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<RotateIssuerKey>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, request| {
        let rotated = service::rotate(&deps, tx, &ctx, &request).await?;
        Ok(Created::at("/api/v1/auth/issuer-keys".to_owned(), rotated))
    })
    .await
}
