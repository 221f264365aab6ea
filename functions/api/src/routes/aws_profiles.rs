//! The further AWS accounts of a workspace.

use std::collections::BTreeMap;

use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::WorkspaceId;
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
    endpoints![update_aws_profiles]
}

/// Request to link AWS accounts to a workspace as named profiles.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct AwsProfilesChange {
    /// IDs of registered AWS accounts by profile name. `null` removes a profile. Omitted profiles are unchanged.
    aws_profiles: BTreeMap<String, Option<String>>,
}

/// Link AWS accounts to a workspace as named profiles, or remove profiles.
#[utoipa::path(put, path = "/workspaces/{id}/aws-profiles", tag = "workspaces",
    request_body = AwsProfilesChange, params(("id" = Uuid, Path)),
    responses(
        (status = 200, body = AssessedWorkspace),
        (status = 409, description = "A run is active."),
        (status = 422, description = "A profile name is invalid, or an account is not registered."),
    ))]
async fn update_aws_profiles(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(change): Body<AwsProfilesChange>,
) -> Result<Response, Problem> {
    set(
        &deps,
        &ctx,
        id,
        WorkspaceChange { aws_profiles: Some(change.aws_profiles), ..WorkspaceChange::default() },
    )
    .await
}
