//! Sign-in of CI systems, and the rules that say whose tokens are taken.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::TrustRuleId;
use plumbline_core::formats::notices::{Notice, as_texts};
use plumbline_core::identity::ci_logins::{self, CiKey, CiLogin, NewTrustRule, TrustRuleView};
use plumbline_core::platform::page::Page;
use plumbline_core::platform::teams::managers::{self, KeyRights};
use serde::Serialize;

use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::{Caller, Client};
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::notices::warned;
use crate::problem::Problem;

/// A trust rule, which lets CI jobs exchange an OIDC token for a short-lived API key.
#[derive(Serialize, utoipa::ToSchema)]
#[schema(as = TrustRuleView)]
struct ShownRule {
    /// The rule's other fields.
    #[serde(flatten)]
    record: TrustRuleView,
    /// Whether issued keys can manage the business unit's teams and grants.
    manages_access: bool,
    /// Whether issued keys can compare every section of a setup file.
    reads_setup: bool,
    /// Whether issued keys can list, export and verify the audit log, whatever their capability.
    reads_audit: bool,
    /// Risks of the rule.
    #[serde(serialize_with = "as_texts")]
    #[schema(value_type = Vec<String>)]
    warnings: Vec<Notice>,
}

impl ShownRule {
    fn new(record: TrustRuleView, KeyRights { manages_access, reads_setup, reads_audit }: KeyRights) -> Self {
        let warnings = Vec::from_iter(ci_logins::unreviewed_code_warning(&record, reads_audit));
        Self { record, manages_access, reads_setup, reads_audit, warnings }
    }
}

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
    (status = 200, body = Page<ShownRule>),
    (status = 400, description = "The request must select a single business unit."),
))]
async fn list_trust_rules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<ShownRule>>, Problem> {
    let page = ci_logins::service::list(&deps, &ctx, query.page(&deps)).await?;
    let ids = page.items.iter().map(|record| record.id.0).collect();
    let all = managers::rights_of_all(&deps.db.conn().await?, ids).await?;
    Ok(Json(page.map(|record| {
        let rights = all.get(&record.id.0).copied().unwrap_or_default();
        ShownRule::new(record, rights)
    })))
}

/// Create a CI trust rule. It defines which OIDC tokens are accepted and what access they grant.
#[utoipa::path(post, path = "/ci-trust-rules", tag = "ci-trust-rules", request_body = NewTrustRule,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = ShownRule),
        (status = 409, description = "The name is in use, or a request with the same key is in progress."),
    ))]
async fn create_trust_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewTrustRule>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, new| {
        let record = ci_logins::service::create(tx, &deps, &ctx, &new).await?;
        let rule = ShownRule::new(record, new.rights());
        let notices = rule.warnings.clone();
        Ok(Created::at(format!("/api/v1/ci-trust-rules/{}", rule.record.id), warned(rule, notices)))
    })
    .await
}

/// Get a CI trust rule.
#[utoipa::path(get, path = "/ci-trust-rules/{id}", tag = "ci-trust-rules", params(("id" = Uuid, Path)),
    responses((status = 200, body = ShownRule)))]
async fn get_trust_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<TrustRuleId>,
) -> Result<Json<ShownRule>, Problem> {
    let rights = managers::rights(&deps.db.conn().await?, id.0).await?;
    Ok(Json(ShownRule::new(ci_logins::service::get(&deps, &ctx, id).await?, rights)))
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
