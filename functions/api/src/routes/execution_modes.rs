//! Where Terraform runs for a configuration with a `cloud` block.

use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::orchestration::overviews::AssessedWorkspace;
use plumbline_core::targets::workspaces::WorkspaceChange;
use plumbline_core::targets::workspaces::execution_modes::ExecutionMode;
use serde::Deserialize;

use super::workspaces::set;
use crate::body::{Body, Path};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![set_workspace_execution_mode]
}

/// Request to set a workspace's execution mode.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct SetExecutionMode {
    /// The new mode.
    execution_mode: ExecutionMode,
}

/// Set where `terraform plan` and `terraform apply` run for a configuration with a `cloud` block.
#[utoipa::path(put, path = "/workspaces/{id}/execution-mode", tag = "workspaces",
    request_body = SetExecutionMode, params(("id" = Uuid, Path)),
    responses(
        (status = 200, body = AssessedWorkspace),
        (status = 422, description = "`local` requires a Terraform workspace whose `state_writes` is `runs_and_people`."),
    ))]
async fn set_workspace_execution_mode(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(request): Body<SetExecutionMode>,
) -> Result<Response, Problem> {
    set(
        &deps,
        &ctx,
        id,
        WorkspaceChange { execution_mode: Some(request.execution_mode), ..WorkspaceChange::default() },
    )
    .await
}
