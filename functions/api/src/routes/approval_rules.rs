//! Approval rules, and how a run stands with them.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::approval_rules::{self, ApprovalRule, NewApprovalRule};
use plumbline_core::delivery::runs::approvals::{self, Approvals};
use plumbline_core::formats::ids::{ApprovalRuleId, RunId};
use plumbline_core::platform::page::{Page, PageRequest};
use serde::Deserialize;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;
use uuid::Uuid;

use crate::body::{Path, Query};
use crate::caller::Caller;
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> OpenApiRouter<Deps> {
    OpenApiRouter::new().routes(routes!(list, create)).routes(routes!(delete)).routes(routes!(standing))
}

/// Which page.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListApprovalRules {
    /// Rows per page.
    limit: Option<i64>,
    /// `next_cursor` of the page before.
    cursor: Option<Uuid>,
}

/// Approval rules, newest first. Without any, one person who may approve is enough.
#[utoipa::path(get, path = "/approval-rules", tag = "approvals", params(ListApprovalRules),
    responses((status = 200, body = Page<ApprovalRule>, description = "One page")))]
async fn list(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListApprovalRules>,
) -> Result<Json<Page<ApprovalRule>>, Problem> {
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    Ok(Json(approval_rules::service::list(&deps, &ctx, page).await?))
}

/// Makes an approval rule. It holds at once, also for plans that wait for approval.
#[utoipa::path(post, path = "/approval-rules", tag = "approvals", request_body = NewApprovalRule,
    params(("Idempotency-Key" = Option<String>, Header, description = "Makes a repetition answer what the first did.")),
    responses((status = 201, body = ApprovalRule, description = "It holds")))]
async fn create(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewApprovalRule>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, new| {
        let made = approval_rules::service::create(tx, &deps, &ctx, &new).await?;
        Ok(Created::at(format!("/api/v1/approval-rules/{}", made.id), made))
    })
    .await
}

/// Takes an approval rule away.
#[utoipa::path(delete, path = "/approval-rules/{id}", tag = "approvals", params(("id" = Uuid, Path)),
    responses((status = 204, description = "It is gone")))]
async fn delete(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<ApprovalRuleId>,
) -> Result<StatusCode, Problem> {
    approval_rules::service::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Who has approved the plan of a run, and what its rules still want.
#[utoipa::path(get, path = "/runs/{id}/approvals", tag = "approvals", params(("id" = Uuid, Path)),
    responses((status = 200, body = Approvals, description = "Approvals and rules")))]
async fn standing(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
) -> Result<Json<Approvals>, Problem> {
    Ok(Json(approvals::standing(&deps, &ctx, id).await?))
}
