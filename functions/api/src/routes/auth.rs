//! Sign-in, who one is, and the end of it.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use plumbline_core::Deps;
use plumbline_core::identity::oidc_logins;
use plumbline_core::identity::oidc_logins::settings::Mode;
use plumbline_core::identity::oidc_logins::trade::CodeTrade;
use plumbline_core::identity::sessions::{self, TokenPair};
use plumbline_core::identity::users::{self, Me, Password};
use serde::{Deserialize, Serialize};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::body::Body;
use crate::caller::{Caller, Client, Own, bearer};
use crate::problem::Problem;

pub(super) fn routes() -> OpenApiRouter<Deps> {
    OpenApiRouter::new()
        .routes(routes!(sign_in))
        .routes(routes!(refresh_tokens))
        .routes(routes!(sign_out))
        .routes(routes!(sign_out_everywhere))
        .routes(routes!(accept_invite))
        .routes(routes!(exchange_oidc_code))
        .routes(routes!(get_auth_config))
        .routes(routes!(get_current_user))
        .routes(routes!(change_password))
}

/// Sign-in credentials.
#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct Credentials {
    /// Email address (case-insensitive).
    email: String,
    /// The password.
    #[schema(format = Password)]
    password: String,
}

/// A refresh token.
#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct RefreshRequest {
    /// The most recent refresh token. It can be used only once.
    refresh_token: String,
}

/// Request to accept an invitation and set a password.
#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct Acceptance {
    /// The invitation token.
    token: String,
    /// At least 12 characters.
    #[schema(format = Password)]
    password: Password,
}

/// Request to change the caller's password.
#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct PasswordChange {
    /// The current password.
    #[schema(format = Password)]
    current_password: Password,
    /// At least 12 characters. Must differ from the current password.
    #[schema(format = Password)]
    new_password: Password,
}

/// The sign-in methods that this installation supports.
#[derive(Serialize, utoipa::ToSchema)]
struct AuthConfig {
    /// `local` (email and password), `oidc` (identity provider) or `both`.
    mode: &'static str,
    /// Whether users can sign in through an identity provider.
    oidc_enabled: bool,
    /// The identity provider's issuer URL, if OIDC sign-in is enabled.
    oidc_issuer: Option<String>,
    /// Whether the CLI can sign in through a browser.
    cli_loopback: bool,
}

/// Sign in with an email address and password.
#[utoipa::path(post, path = "/auth/token", tag = "auth", security(()), request_body = Credentials, responses(
    (status = 200, body = TokenPair),
    (status = 401, description = "The email address or password is incorrect."),
    (status = 429, description = "Too many attempts; see Retry-After."),
))]
async fn sign_in(
    State(deps): State<Deps>,
    Client(origin): Client,
    Body(given): Body<Credentials>,
) -> Result<Json<TokenPair>, Problem> {
    Ok(Json(sessions::service::login(&deps, &given.email, &given.password, &origin).await?))
}

/// Exchange a refresh token for a new token pair. Each refresh token can be used only once.
#[utoipa::path(post, path = "/auth/refresh", tag = "auth", security(()), request_body = RefreshRequest, responses(
    (status = 200, body = TokenPair),
    (status = 401, description = "The token is invalid or already used, or its session has ended."),
))]
async fn refresh_tokens(
    State(deps): State<Deps>,
    Body(given): Body<RefreshRequest>,
) -> Result<Json<TokenPair>, Problem> {
    Ok(Json(sessions::service::refresh(&deps, &given.refresh_token).await?))
}

/// Sign out. Ends the current session and revokes its tokens.
#[utoipa::path(post, path = "/auth/logout", tag = "auth", responses((status = 204)))]
async fn sign_out(State(deps): State<Deps>, headers: HeaderMap) -> Result<StatusCode, Problem> {
    sessions::service::logout(&deps, bearer(&headers)?).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// End all of the caller's sessions and revoke their tokens. Allowed while a password change is required.
#[utoipa::path(post, path = "/auth/logout-all", tag = "auth", responses((status = 204)))]
async fn sign_out_everywhere(State(deps): State<Deps>, Own(bearer): Own) -> Result<StatusCode, Problem> {
    sessions::own::end_everywhere(&deps, &bearer).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Accept an invitation and set a password. The invitation token can be used only once; sign in afterwards.
#[utoipa::path(post, path = "/auth/accept-invite", tag = "auth", security(()), request_body = Acceptance, responses(
    (status = 204, description = "The password is set."),
    (status = 401, description = "The invitation was used, replaced or revoked, or has expired."),
    (status = 429, description = "Too many attempts; see Retry-After."),
))]
async fn accept_invite(
    State(deps): State<Deps>,
    Client(origin): Client,
    Body(given): Body<Acceptance>,
) -> Result<StatusCode, Problem> {
    users::credentials::accept_invite(&deps, &given.token, &given.password, &origin).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Get the supported sign-in methods.
#[utoipa::path(get, path = "/auth/config", tag = "auth", security(()), responses((status = 200, body = AuthConfig)))]
async fn get_auth_config(State(deps): State<Deps>) -> Result<Json<AuthConfig>, Problem> {
    let (mode, issuer) = oidc_logins::settings::advertised(&deps.db.conn().await?, &deps).await?;
    let enabled = mode != Mode::Local && issuer.is_some();
    Ok(Json(AuthConfig {
        mode: mode.as_str(),
        oidc_enabled: enabled,
        oidc_issuer: issuer.filter(|_| enabled),
        cli_loopback: enabled,
    }))
}

/// Exchange an OIDC sign-in code for tokens. A code is valid for one minute and can be used only once; reusing it ends
/// the session that it created.
#[utoipa::path(post, path = "/auth/oidc/token", tag = "auth", security(()), request_body = CodeTrade, responses(
    (status = 200, body = TokenPair),
    (status = 401, description = "The code is already used, has expired, or was issued to another client."),
    (status = 429, description = "Too many attempts; see Retry-After."),
))]
async fn exchange_oidc_code(
    State(deps): State<Deps>,
    Client(origin): Client,
    Body(given): Body<CodeTrade>,
) -> Result<Json<TokenPair>, Problem> {
    Ok(Json(oidc_logins::trade::trade(&deps, &given, &origin).await?))
}

/// Get the current user. Allowed while a password change is required.
#[utoipa::path(get, path = "/me", tag = "auth", responses((status = 200, body = Me)))]
async fn get_current_user(State(deps): State<Deps>, Caller(ctx): Caller) -> Result<Json<Me>, Problem> {
    Ok(Json(users::service::me(&deps, &ctx).await?))
}

/// Change the caller's password. Ends all of the caller's other sessions.
#[utoipa::path(put, path = "/me/password", tag = "auth", request_body = PasswordChange, responses(
    (status = 204),
    (status = 429, description = "Too many attempts; see Retry-After."),
))]
async fn change_password(
    State(deps): State<Deps>,
    Own(bearer): Own,
    Body(given): Body<PasswordChange>,
) -> Result<StatusCode, Problem> {
    let PasswordChange { current_password, new_password } = given;
    users::credentials::change_own_password(&deps, &bearer, &current_password, &new_password).await?;
    Ok(StatusCode::NO_CONTENT)
}
