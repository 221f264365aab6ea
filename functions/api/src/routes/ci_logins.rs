//! Sign-in of CI systems, and the rules that say whose tokens are taken.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::TrustRuleId;
use plumbline_core::identity::ci_logins::{self, CiKey, CiLogin, NewTrustRule, TrustRuleView};
use plumbline_core::platform::page::Page;

use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::{Caller, Client};
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![exchange_ci_token, list_trust_rules, create_trust_rule, get_trust_rule, delete_trust_rule]
}

/// Exchange a CI job's OIDC token for a short-lived API key.
#[utoipa::path(post, path = "/auth/ci-token", tag = "auth", security(()), request_body = CiLogin, responses(
    (status = 200, body = CiKey),
    (status = 401, description = "The token is invalid or matches no trust rule."),
    (status = 409, description = "The token matches several trust rules; specify one."),
    (status = 422, description = "The request specifies neither a business unit nor a trust rule."),
    (status = 429, description = "Too many attempts; see Retry-After."),
    (status = 503, description = "The issuer's signing keys are being fetched; see Retry-After."),
))]
async fn exchange_ci_token(
    State(deps): State<Deps>,
    Client(origin): Client,
    Body(wish): Body<CiLogin>,
) -> Result<Json<CiKey>, Problem> {
    Ok(Json(ci_logins::service::login(&deps, &wish, &origin).await?))
}

/// List the business unit's CI trust rules, newest first.
#[utoipa::path(get, path = "/ci-trust-rules", tag = "ci-trust-rules", params(PageQuery), responses(
    (status = 200, body = Page<TrustRuleView>),
    (status = 400, description = "The request must select a single business unit."),
))]
async fn list_trust_rules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<TrustRuleView>>, Problem> {
    Ok(Json(ci_logins::service::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Create a CI trust rule. It defines which OIDC tokens are accepted and what access they grant.
#[utoipa::path(post, path = "/ci-trust-rules", tag = "ci-trust-rules", request_body = NewTrustRule,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = TrustRuleView),
        (status = 409, description = "The name is in use, or a request with the same key is in progress."),
    ))]
async fn create_trust_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewTrustRule>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, new| {
        let made = ci_logins::service::create(tx, &deps, &ctx, &new).await?;
        Ok(Created::at(format!("/api/v1/ci-trust-rules/{}", made.id), made))
    })
    .await
}

/// Get a CI trust rule.
#[utoipa::path(get, path = "/ci-trust-rules/{id}", tag = "ci-trust-rules", params(("id" = Uuid, Path)),
    responses((status = 200, body = TrustRuleView)))]
async fn get_trust_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<TrustRuleId>,
) -> Result<Json<TrustRuleView>, Problem> {
    Ok(Json(ci_logins::service::get(&deps, &ctx, id).await?))
}

/// Delete a CI trust rule and revoke the API keys issued through it.
#[utoipa::path(delete, path = "/ci-trust-rules/{id}", tag = "ci-trust-rules", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn delete_trust_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<TrustRuleId>,
) -> Result<StatusCode, Problem> {
    ci_logins::service::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}
