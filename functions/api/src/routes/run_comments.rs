//! What people say about a run.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::comments::{self, RunComment};
use plumbline_core::formats::ids::{RunCommentId, RunId};
use plumbline_core::platform::page::Page;
use serde::Deserialize;

use crate::body::{PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_run_comments, create_run_comment, delete_run_comment]
}

/// List a run's comments, newest first. Includes approval and rejection comments.
#[utoipa::path(get, path = "/runs/{id}/comments", tag = "runs", params(("id" = Uuid, Path), PageQuery),
    responses((status = 200, body = Page<RunComment>)))]
async fn list_run_comments(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<RunComment>>, Problem> {
    Ok(Json(comments::list(&deps, &ctx, id, query.page(&deps)).await?))
}

/// Request to comment on a run.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct CreateRunComment {
    /// Plain text, at most 5,000 characters.
    text: String,
}

/// Add a comment to a run in any status.
#[utoipa::path(post, path = "/runs/{id}/comments", tag = "runs", request_body = CreateRunComment,
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses((status = 201, body = RunComment)))]
async fn create_run_comment(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<RunId>,
    once: Once<CreateRunComment>,
) -> Result<Response, Problem> {
    once.answer(&deps, &ctx, async |tx, new| {
        let made = comments::create(tx, &deps, &ctx, id, &new.text).await?;
        Ok(Created::at(format!("/api/v1/runs/{id}/comments/{}", made.id), made))
    })
    .await
}

/// Delete a run comment. Allowed for its author and admins.
#[utoipa::path(delete, path = "/runs/{id}/comments/{comment_id}", tag = "runs",
    params(("id" = Uuid, Path), ("comment_id" = Uuid, Path)),
    responses(
        (status = 204),
        (status = 409, description = "Approval and rejection comments cannot be deleted.")))]
async fn delete_run_comment(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, comment_id)): Path<(RunId, RunCommentId)>,
) -> Result<StatusCode, Problem> {
    comments::delete(&deps, &ctx, id, comment_id).await?;
    Ok(StatusCode::NO_CONTENT)
}
