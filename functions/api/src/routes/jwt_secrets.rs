//! The secrets that access tokens are signed with: which there are, and a new one.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::identity::sessions::jwt_secrets::{self, JwtSecretView, RotateJwtSecret};
use plumbline_core::platform::page::Page;

use crate::body::{PageQuery, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_jwt_secrets, rotate_jwt_secret]
}

/// List access token signing secrets, newest first. Secret values are never returned. Superadmins only.
#[utoipa::path(get, path = "/auth/jwt-secrets", tag = "admin", params(PageQuery),
    responses((status = 200, body = Page<JwtSecretView>)))]
async fn list_jwt_secrets(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<JwtSecretView>>, Problem> {
    Ok(Json(jwt_secrets::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Rotate the access token signing secret. Tokens signed with the previous secret are accepted for an overlap period,
/// so users stay signed in. Superadmins only.
#[utoipa::path(post, path = "/auth/jwt-secrets", tag = "admin", request_body = RotateJwtSecret,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses((status = 201, body = JwtSecretView, description = "The new signing secret, without its value.")))]
async fn rotate_jwt_secret(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<RotateJwtSecret>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, request| {
        let made = jwt_secrets::rotate(&deps, tx, &ctx, &request).await?;
        Ok(Created::at("/api/v1/auth/jwt-secrets".to_owned(), made))
    })
    .await
}
