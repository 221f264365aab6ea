//! Executor profiles, and the one that a workspace uses.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::orchestration::overviews::AssessedWorkspace;
use plumbline_core::orchestration::workspace_edits;
use plumbline_core::targets::workspaces::profiles::{self, ExecutorProfile};
use plumbline_core::targets::workspaces::{WorkspaceChange, WorkspaceError};
use serde::{Deserialize, Serialize};

use super::workspaces::answer_write;
use crate::body::{Body, Path, invalid_field};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_executor_profiles, select_executor_profile]
}

/// The executor profiles of a business unit. Not paginated.
#[derive(Debug, Serialize, utoipa::ToSchema)]
struct ExecutorProfiles {
    /// Sorted by name. The profile `default` is always available, and is not listed.
    items: Vec<ExecutorProfile>,
}

/// Request to select a workspace's executor profile.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct SelectExecutorProfile {
    /// Name of the profile, or `default`.
    profile: String,
}

/// List the executor profiles that the business unit may use.
#[utoipa::path(get, path = "/executor-profiles", tag = "workspaces",
    responses((status = 200, body = ExecutorProfiles)))]
async fn list_executor_profiles(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
) -> Result<Json<ExecutorProfiles>, Problem> {
    Ok(Json(ExecutorProfiles { items: profiles::list(&deps, &ctx).await? }))
}

/// Select a workspace's executor profile. Existing runs keep the profile that they were created with.
#[utoipa::path(put, path = "/workspaces/{id}/executor-profile", tag = "workspaces",
    request_body = SelectExecutorProfile, params(("id" = Uuid, Path)),
    responses(
        (status = 200, body = AssessedWorkspace),
        (status = 422, description = "The business unit has no such profile."),
    ))]
async fn select_executor_profile(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(request): Body<SelectExecutorProfile>,
) -> Result<Response, Problem> {
    let options = WorkspaceChange { executor_profile: Some(request.profile), ..WorkspaceChange::default() };
    match workspace_edits::set(&deps, &ctx, id, options).await {
        Ok(written) => answer_write(&deps, &ctx, written).await,
        // This route has another name for the field.
        Err(WorkspaceError::Invalid(wrong)) => Err(invalid_field("profile", &wrong.reason)),
        Err(error) => Err(error.into()),
    }
}
