//! Where a workspace's state is stored, and the backend that its runs must find.

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::service::external::{self, BackendAcceptance};
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::orchestration::overviews::AssessedWorkspace;
use plumbline_core::targets::workspaces::backends::BackendChange;

use super::workspaces::{answer, set};
use crate::body::{Body, Path};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![change_workspace_backend, accept_workspace_backend]
}

/// Change where a workspace's state is stored, and what prepares its directory. Admins only.
#[utoipa::path(put, path = "/workspaces/{id}/backend", tag = "workspaces",
    request_body = BackendChange, params(("id" = Uuid, Path)),
    responses(
        (status = 200, body = AssessedWorkspace),
        (status = 409, description = "A run is in progress."),
        (status = 422, description = "A value is invalid or may be a secret, or the state would be left behind."),
    ))]
async fn change_workspace_backend(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(change): Body<BackendChange>,
) -> Result<Response, Problem> {
    set(&deps, &ctx, id, change.into()).await
}

/// Accept a new, moved or replaced state in a workspace's own backend. If it is empty, the next apply creates every
/// resource. Admins only.
#[utoipa::path(post, path = "/workspaces/{id}/backend/accept", tag = "workspaces",
    request_body = BackendAcceptance, params(("id" = Uuid, Path)),
    responses(
        (status = 200, body = AssessedWorkspace),
        (status = 422, description = "Plumbline stores the state, or the run has no current report of a backend."),
    ))]
async fn accept_workspace_backend(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(acceptance): Body<BackendAcceptance>,
) -> Result<Response, Problem> {
    let workspace = external::accept(&deps, &ctx, id, &acceptance).await?;
    answer(&deps, &ctx, &HeaderMap::new(), workspace).await
}
