//! A workspace's description, its verdict, and what it has deployed.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::service::verdicts::{self, WorkspaceVerdict};
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::orchestration::deployments::{self, WorkspaceDeployment};
use plumbline_core::orchestration::overviews::AssessedWorkspace;
use plumbline_core::targets::workspaces::WorkspaceChange;
use serde::Deserialize;

use super::workspaces::set;
use crate::body::{Body, Path};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![get_workspace_deployment, get_workspace_verdict, set_workspace_description]
}

/// Get what a workspace has deployed: the commit, monthly cost and Helm release of its last successful apply.
#[utoipa::path(get, path = "/workspaces/{id}/deployment", tag = "workspaces", params(("id" = Uuid, Path)),
    responses((status = 200, body = WorkspaceDeployment)))]
async fn get_workspace_deployment(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
) -> Result<Json<WorkspaceDeployment>, Problem> {
    Ok(Json(deployments::get(&deps, &ctx, id).await?))
}

/// Get whether a workspace's code matches its state. Uses the latest full plan of its branch, and starts no run.
#[utoipa::path(get, path = "/workspaces/{id}/verdict", tag = "workspaces", params(("id" = Uuid, Path)),
    responses((status = 200, body = WorkspaceVerdict)))]
async fn get_workspace_verdict(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
) -> Result<Json<WorkspaceVerdict>, Problem> {
    Ok(Json(verdicts::get(&deps, &ctx, id).await?))
}

/// Request to set a workspace's description.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct SetWorkspaceDescription {
    /// Plain text of at most 1,000 characters. Empty text removes the description.
    description: String,
}

/// Set a workspace's description.
#[utoipa::path(put, path = "/workspaces/{id}/description", tag = "workspaces",
    request_body = SetWorkspaceDescription, params(("id" = Uuid, Path)),
    responses((status = 200, body = AssessedWorkspace)))]
async fn set_workspace_description(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(request): Body<SetWorkspaceDescription>,
) -> Result<Response, Problem> {
    set(
        &deps,
        &ctx,
        id,
        WorkspaceChange { description: Some(request.description), ..WorkspaceChange::default() },
    )
    .await
}
