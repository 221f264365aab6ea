//! Auto-apply rules.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::auto_apply::{
    AutoApplyDryRun, AutoApplyRule, AutoApplyRuleChange, NewAutoApplyRule, service,
};
use plumbline_core::platform::page::Page;
use uuid::Uuid;

use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::etag::{self, IfMatch};
use crate::idempotency::{Created, Once};
use crate::notices::warned;
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_auto_apply_rules,
        create_auto_apply_rule,
        dry_run_auto_apply_rule,
        get_auto_apply_rule,
        update_auto_apply_rule,
        delete_auto_apply_rule
    ]
}

/// List auto-apply rules, newest first.
#[utoipa::path(get, path = "/auto-apply-rules", tag = "approvals", params(PageQuery),
    responses((status = 200, body = Page<AutoApplyRule>)))]
async fn list_auto_apply_rules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<AutoApplyRule>>, Problem> {
    Ok(Json(service::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Create an auto-apply rule. It applies to plans that finish from now on, not to runs that already await approval.
#[utoipa::path(post, path = "/auto-apply-rules", tag = "approvals", request_body = NewAutoApplyRule,
    params(("Idempotency-Key" = Option<String>, Header)), responses((status = 201, body = AutoApplyRule)))]
async fn create_auto_apply_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewAutoApplyRule>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, new| {
        let rule = service::create(tx, &deps, &ctx, &new).await?;
        let notices = rule.warnings.clone();
        Ok(Created::at(format!("/api/v1/auto-apply-rules/{}", rule.id), warned(rule, notices)))
    })
    .await
}

/// Preview an auto-apply rule. Shows which of the last 100 runs it would have applied, and saves nothing.
#[utoipa::path(post, path = "/auto-apply-rules/dry-run", tag = "approvals", request_body = NewAutoApplyRule,
    responses((status = 200, body = AutoApplyDryRun)))]
async fn dry_run_auto_apply_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(rule): Body<NewAutoApplyRule>,
) -> Result<Json<AutoApplyDryRun>, Problem> {
    Ok(Json(service::dry_run(&deps, &ctx, &rule).await?))
}

/// Get an auto-apply rule. The `ETag` header contains its version.
#[utoipa::path(get, path = "/auto-apply-rules/{id}", tag = "approvals", params(("id" = Uuid, Path)),
    responses((status = 200, body = AutoApplyRule)))]
async fn get_auto_apply_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
) -> Result<Response, Problem> {
    let rule = service::get(&deps, &ctx, id).await?;
    etag::respond(&HeaderMap::new(), &rule, Some(rule.version))
}

/// Update an auto-apply rule. Omitted fields are unchanged. The update also applies to runs that are still planning.
#[utoipa::path(patch, path = "/auto-apply-rules/{id}", tag = "approvals", request_body = AutoApplyRuleChange,
    params(("id" = Uuid, Path), ("If-Match" = String, Header)), responses((status = 200, body = AutoApplyRule)))]
async fn update_auto_apply_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
    seen: IfMatch,
    Body(change): Body<AutoApplyRuleChange>,
) -> Result<Response, Problem> {
    let rule = service::update(&deps, &ctx, id, seen.version, change).await?;
    etag::respond(&HeaderMap::new(), &warned(&rule, rule.warnings.clone()), Some(rule.version))
}

/// Delete an auto-apply rule. Runs that it has approved end, unless their apply has begun.
#[utoipa::path(delete, path = "/auto-apply-rules/{id}", tag = "approvals", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn delete_auto_apply_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<Uuid>,
) -> Result<StatusCode, Problem> {
    service::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}
