//! Approval rules, and how a run stands with them.

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::approval_rules::{self, ApprovalRuleChange, ApprovalRuleView, NewApprovalRule};
use plumbline_core::delivery::runs::views::{self, ApprovalStatus};
use plumbline_core::formats::ids::{ApprovalRuleId, RunId, UserId};
use plumbline_core::formats::text::similar_name;
use plumbline_core::platform::page::Page;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use serde_json::{Map, Value, json};

use crate::body::{Body, PageQuery, Path, Query, decode, invalid_field};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::etag::{self, IfMatch};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_approval_rules,
        create_approval_rule,
        get_approval_rule,
        update_approval_rule,
        delete_approval_rule,
        get_run_approvals
    ]
}

/// Settings of an approval rule.
#[derive(Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = NewApprovalRule)]
struct NewRule {
    #[serde(flatten)]
    rule: NewApprovalRule,
    /// Save the rule even if its window never overlaps with that of another rule on some workspace.
    #[serde(default)]
    confirm_windows: bool,
    /// Names of teams whose members can approve, in addition to the listed users.
    #[serde(default)]
    teams: Vec<String>,
    /// IDs of the users whom the rule names directly. If present, `approvers` is ignored, so a listed rule can be sent
    /// back as a copy.
    #[serde(default)]
    users: Option<Vec<UserId>>,
}

/// List approval rules, newest first. If there are none, one approval from an authorized user is enough.
#[utoipa::path(get, path = "/approval-rules", tag = "approvals", params(PageQuery),
    responses((status = 200, body = Page<ApprovalRuleView>)))]
async fn list_approval_rules(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<ApprovalRuleView>>, Problem> {
    Ok(Json(approval_rules::service::list(&deps, &ctx, query.page(&deps)).await?))
}

/// Create an approval rule. It takes effect immediately, including for plans already awaiting approval.
#[utoipa::path(post, path = "/approval-rules", tag = "approvals", request_body = NewRule,
    params(("Idempotency-Key" = Option<String>, Header)), responses((status = 201, body = ApprovalRuleView)))]
async fn create_approval_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<Box<RawValue>>,
) -> Result<Response, Problem> {
    let NewRule { rule, confirm_windows, teams, .. } = decode_rule(once.body().get().as_bytes())?;
    once.answer(&deps, &ctx, async |tx, _| {
        let made = approval_rules::service::create(tx, &deps, &ctx, &rule, &teams, confirm_windows).await?;
        Ok(Created::at(format!("/api/v1/approval-rules/{}", made.rule.id), made))
    })
    .await
}

/// The schema allows unknown fields, so they are ignored. A misspelled setting is rejected, because its default
/// would silently weaken the rule.
fn decode_rule(body: &[u8]) -> Result<NewRule, Problem> {
    // An error in a flattened field would not name the field.
    decode::<NewApprovalRule>(body)?;
    let mut new: NewRule = decode(body)?;
    let sent: Map<String, Value> = decode(body)?;
    let settings: Map<String, Value> =
        serde_json::from_value(json!(new)).map_err(|error| Problem::internal(&error))?;
    for field in sent.keys() {
        let meant = similar_name(field, settings.keys().map(String::as_str));
        if let Some(setting) = meant.filter(|setting| !sent.contains_key(*setting)) {
            return Err(invalid_field(
                field,
                &format!("unknown field; the nearest known field is `{setting}`"),
            ));
        }
    }
    if let Some(users) = new.users.take() {
        new.rule.approvers = users;
    }
    Ok(new)
}

/// Get an approval rule. The `ETag` header contains its version.
#[utoipa::path(get, path = "/approval-rules/{id}", tag = "approvals", params(("id" = Uuid, Path)),
    responses((status = 200, body = ApprovalRuleView)))]
async fn get_approval_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ApprovalRuleId>,
) -> Result<Response, Problem> {
    answer(&approval_rules::service::get(&deps, &ctx, id).await?)
}

/// Update an approval rule. Omitted fields are unchanged. The edit applies to plans that await approval, but starts no
/// apply: a plan that now meets its rules needs another approval, which an earlier approver can give.
#[utoipa::path(patch, path = "/approval-rules/{id}", tag = "approvals", request_body = ApprovalRuleChange,
    params(("id" = Uuid, Path), ("If-Match" = String, Header)), responses((status = 200, body = ApprovalRuleView)))]
async fn update_approval_rule(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ApprovalRuleId>,
    seen: IfMatch,
    Body(change): Body<ApprovalRuleChange>,
) -> Result<Response, Problem> {
    let updated = approval_rules::service::update(&deps, &ctx, id, seen.version, &change).await?;
    answer(&updated.map_err(|mismatch| etag::changed_to(mismatch.actual))?)
}

/// Never 304: the members of its teams change while its version stays.
fn answer(rule: &ApprovalRuleView) -> Result<Response, Problem> {
    etag::respond(&HeaderMap::new(), rule, Some(rule.version))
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
    responses((status = 200, body = ApprovalStatus)))]
async fn get_run_approvals(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<ApprovalStatus>, Problem> {
    Ok(Json(views::approval_status(&deps, &ctx, id).await?))
}
