//! The lock of a workspace's state.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::state_backend::tfstates::LockView;
use plumbline_core::state_backend::tfstates::service::{self, StateActor};

use crate::body::Path;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![get_state_lock, force_unlock_state, accept_next_lineage]
}

/// Get a workspace's state lock. Shows the holder and how long the lock has been held.
#[utoipa::path(get, path = "/workspaces/{id}/state-lock", tag = "state", params(("id" = Uuid, Path)),
    responses((status = 200, body = LockView)))]
async fn get_state_lock(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
) -> Result<Json<LockView>, Problem> {
    Ok(Json(service::get_lock(&deps, &ctx, id).await?))
}

/// Force-unlock a workspace's state. Rejected while the lock holder's executor may still be running.
#[utoipa::path(delete, path = "/workspaces/{id}/state-lock", tag = "state", params(("id" = Uuid, Path)),
    responses((status = 204, description = "The state is unlocked."),
              (status = 409, body = Problem, description = "The lock holder may still be running.")))]
async fn force_unlock_state(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
) -> Result<StatusCode, Problem> {
    service::locks::force_unlock(&deps, &StateActor::Person(&ctx), id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Allow the next state write to change the lineage. Applies to one write only.
#[utoipa::path(post, path = "/workspaces/{id}/accept-next-lineage", tag = "state", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn accept_next_lineage(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
) -> Result<StatusCode, Problem> {
    service::quarantine::accept_next_lineage(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}
