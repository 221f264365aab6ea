//! Approval rules, and how a run stands with them.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::approval_rules::{self, ApprovalRule, NewApprovalRule};
use plumbline_core::delivery::runs::views::{self, ApprovalsView};
use plumbline_core::formats::ids::{ApprovalRuleId, RunId};
use plumbline_core::formats::text::similar_name;
use plumbline_core::platform::page::Page;
use serde_json::value::RawValue;
use serde_json::{Map, Value, json};

use crate::body::{PageQuery, Path, Query, decode, invalid_field};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_approval_rules, create_approval_rule, delete_approval_rule, get_run_approvals]
}

/// List approval rules, newest first. If there are none, one approval from an authorized user is enough.
#[utoipa::path(get, path = "/approval-rules", tag = "approvals", params(PageQuery),
    responses((status = 200, body = Page<ApprovalRule>)))]
async fn list_approval_rules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<ApprovalRule>>, Problem> {
    Ok(Json(approval_rules::service::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Create an approval rule. It takes effect immediately, including for plans already awaiting approval.
#[utoipa::path(post, path = "/approval-rules", tag = "approvals", request_body = NewApprovalRule,
    params(("Idempotency-Key" = Option<String>, Header)), responses((status = 201, body = ApprovalRule)))]
async fn create_approval_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<Box<RawValue>>,
) -> Result<Response, Problem> {
    let new = decode_rule(once.body().get().as_bytes())?;
    once.answer(&deps, &ctx, async |tx, _| {
        let made = approval_rules::service::create(tx, &deps, &ctx, &new).await?;
        Ok(Created::at(format!("/api/v1/approval-rules/{}", made.id), made))
    })
    .await
}

/// The released schema allows unknown fields, so they are ignored. A misspelled setting is rejected, because its default
/// would silently weaken the rule.
fn decode_rule(body: &[u8]) -> Result<NewApprovalRule, Problem> {
    let rule: NewApprovalRule = decode(body)?;
    let sent: Map<String, Value> = decode(body)?;
    let settings: Map<String, Value> =
        serde_json::from_value(json!(rule)).map_err(|error| Problem::internal(&error))?;
    for field in sent.keys() {
        let meant = similar_name(field, settings.keys().map(String::as_str));
        if let Some(setting) = meant.filter(|setting| !sent.contains_key(*setting)) {
            return Err(invalid_field(
                field,
                &format!("unknown field; the nearest known field is `{setting}`"),
            ));
        }
    }
    Ok(rule)
}

/// Delete an approval rule.
#[utoipa::path(delete, path = "/approval-rules/{id}", tag = "approvals", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn delete_approval_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ApprovalRuleId>,
) -> Result<StatusCode, Problem> {
    approval_rules::service::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Get a run's approvals. Shows who approved the plan and which approval rules are not yet satisfied.
#[utoipa::path(get, path = "/runs/{id}/approvals", tag = "approvals", params(("id" = Uuid, Path)),
    responses((status = 200, body = ApprovalsView)))]
async fn get_run_approvals(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<ApprovalsView>, Problem> {
    Ok(Json(views::standing(&deps, &ctx, id).await?))
}
