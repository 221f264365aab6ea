//! `terraform login`: the consent, the OAuth token endpoint, and the caller's keys.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::post;
use axum::{Json, Router};
use plumbline_core::Deps;
use plumbline_core::formats::ids::ApiKeyId;
use plumbline_core::identity::terraform_logins::{
    TOKEN_PATH, TerraformConsent, TerraformLogin, TerraformLoginError, TerraformRedirect, TokenRequest,
    service,
};
use plumbline_core::platform::page::Page;
use serde_json::{Value, json};

use crate::body::{Body, PageQuery, Path, Query, Raw};
use crate::caller::{Caller, Client, Own};
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_terraform_logins, approve_terraform_login, revoke_terraform_login]
}

/// The token endpoint is not in the OpenAPI document: it takes a form and reports errors as RFC 6749 requires.
pub(crate) fn token_route() -> Router<Deps> {
    Router::new().route(TOKEN_PATH, post(exchange_code))
}

/// List the caller's Terraform logins. Returns their active API keys in all business units, newest first.
#[utoipa::path(get, path = "/terraform-logins", tag = "auth", params(PageQuery),
    responses((status = 200, body = Page<TerraformLogin>)))]
async fn list_terraform_logins(
    State(deps): State<Deps>,
    Own(bearer): Own,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<TerraformLogin>>, Problem> {
    Ok(Json(service::list(&deps, &bearer, query.page(&deps)).await?))
}

/// Approve a Terraform login. Terraform exchanges the returned code for a 30-day API key of the caller.
#[utoipa::path(post, path = "/terraform-logins", tag = "auth", request_body = TerraformConsent, responses(
    (status = 200, body = TerraformRedirect),
    (status = 409, description = "The caller has too many active Terraform logins in the business unit."),
))]
async fn approve_terraform_login(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(consent): Body<TerraformConsent>,
) -> Result<Json<TerraformRedirect>, Problem> {
    Ok(Json(service::consent(&deps, &ctx, &consent).await?))
}

/// Revoke one of the caller's Terraform logins.
#[utoipa::path(delete, path = "/terraform-logins/{id}", tag = "auth", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn revoke_terraform_login(
    State(deps): State<Deps>,
    Own(bearer): Own,
    Path(id): Path<ApiKeyId>,
) -> Result<StatusCode, Problem> {
    service::revoke(&deps, &bearer, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn exchange_code(
    State(deps): State<Deps>,
    Client(origin): Client,
    Raw(body): Raw,
) -> Result<Response, Problem> {
    let form: BTreeMap<String, String> = url::form_urlencoded::parse(&body).into_owned().collect();
    let names = ["grant_type", "client_id", "code", "code_verifier", "redirect_uri"];
    let [Some(grant_type), Some(client_id), Some(code), Some(code_verifier), Some(redirect_uri)] =
        names.map(|name| form.get(name).map(String::as_str))
    else {
        return Ok(refusal("invalid_request", &format!("the form must contain {}", names.join(", "))));
    };
    if grant_type != "authorization_code" {
        return Ok(refusal("unsupported_grant_type", "grant_type must be authorization_code"));
    }
    let request = TokenRequest { client_id, code, code_verifier, redirect_uri };
    match service::exchange(&deps, &request, &origin).await {
        Ok(token) => Ok(uncached(StatusCode::OK, json!({ "access_token": token, "token_type": "bearer" }))),
        Err(error @ TerraformLoginError::InvalidGrant) => Ok(refusal("invalid_grant", &error.to_string())),
        Err(error) => Err(error.into()),
    }
}

fn refusal(error: &str, description: &str) -> Response {
    uncached(StatusCode::BAD_REQUEST, json!({ "error": error, "error_description": description }))
}

fn uncached(status: StatusCode, body: Value) -> Response {
    (status, [(header::CACHE_CONTROL, "no-store")], Json(body)).into_response()
}
