//! Promotions.

use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::promotions::NewPromotion;
use plumbline_core::delivery::promotions::service::{self, Promoted};
use plumbline_core::formats::ids::WorkspaceId;

use crate::body::Path;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![promote_workspace]
}

/// Promote a workspace's applied change to the next environment. If the target workspace does not exist, it is created
/// as a copy with its own state. The new run requires approval.
#[utoipa::path(post, path = "/environments/{id}/promote", tag = "workspaces", request_body = NewPromotion,
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = Promoted, description = "The run is queued or waiting."),
        (status = 400, description = "The workspace's environment is not in the promotion chain."),
        (status = 409, description = "This is the last environment, nothing has been applied, several target workspaces match, or the copy needs `confirm_access`."),
    ))]
async fn promote_workspace(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    once: Once<NewPromotion>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, body| {
        let promoted = service::create(tx, &deps, &ctx, id, &body).await?;
        Ok(Created::at(format!("/api/v1/runs/{}", promoted.promotion.run_id), promoted))
    })
    .await
}
