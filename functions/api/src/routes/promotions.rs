//! Promotions.

use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::promotions::{self, NewPromotion, Promotion};
use plumbline_core::formats::ids::WorkspaceId;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::body::Path;
use crate::caller::Caller;
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> OpenApiRouter<Deps> {
    OpenApiRouter::new().routes(routes!(promote))
}

/// Plans in the next environment what was applied in this workspace. Its counterpart there is found, or made as a copy with a
/// state of its own; the new run waits for an approval.
#[utoipa::path(post, path = "/environments/{id}/promote", tag = "environments", request_body = NewPromotion,
    params(("id" = Uuid, Path),
        ("Idempotency-Key" = Option<String>, Header, description = "The same key gives the same run")),
    responses(
        (status = 201, body = Promotion, description = "The run was queued, or waits"),
        (status = 400, description = "The workspace's environment is none that is promoted"),
        (status = 409, description = "It is the last environment, nothing was applied, or several workspaces could be meant"),
    ))]
async fn promote(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    once: Once<NewPromotion>,
) -> Result<Response, Problem> {
    let response = once
        .answer(&deps, &ctx, async |tx, new| {
            let promotion = promotions::service::promote(tx, &deps, &ctx, id, new).await?;
            Ok(Created::at(format!("/api/v1/runs/{}", promotion.run_id), promotion))
        })
        .await?;
    deps.waker.wake(std::time::Duration::ZERO).await;
    Ok(response)
}
