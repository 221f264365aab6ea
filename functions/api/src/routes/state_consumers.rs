//! Whose runs may read the outputs of a workspace's state.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::formats::notices::{Notice, as_texts};
use plumbline_core::state_backend::tfstates::{StateConsumer, service};
use serde::{Deserialize, Serialize};

use crate::body::{Body, Path};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::notices::{Warned, warned};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_state_consumers, set_state_consumers]
}

/// The workspaces that can read this workspace's outputs. At most 200; not paginated.
#[derive(Debug, Serialize, utoipa::ToSchema)]
struct StateConsumers {
    /// Sorted by name.
    items: Vec<StateConsumer>,
    /// Whether every other workspace of the business unit can read them too.
    all_workspaces: bool,
    /// Risks of the new list, such as sensitive outputs. Only in the response to a change.
    #[serde(serialize_with = "as_texts", skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<String>)]
    warnings: Vec<Notice>,
}

/// The new list of state consumers.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct ShareState {
    /// Workspaces in the same business unit. Without `all_workspaces`, an empty list disables sharing.
    #[schema(value_type = Vec<Uuid>)]
    workspace_ids: Vec<WorkspaceId>,
    /// Also share with every present and future workspace of the business unit. Default: false.
    #[serde(default)]
    all_workspaces: bool,
    /// Add `workspace_ids` to the current list instead of replacing it. Default: false.
    #[serde(default)]
    add: bool,
}

/// List the workspaces that can read this workspace's outputs.
#[utoipa::path(get, path = "/workspaces/{id}/state-consumers", tag = "state", params(("id" = Uuid, Path)),
    responses((status = 200, body = StateConsumers)))]
async fn list_state_consumers(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
) -> Result<Json<StateConsumers>, Problem> {
    let items = service::list_consumers(&deps, &ctx, id).await?;
    let all_workspaces = service::shares_with_unit(&deps, id).await?;
    Ok(Json(StateConsumers { items, all_workspaces, warnings: Vec::new() }))
}

/// Set the workspaces that can read this workspace's outputs. Replaces the current list. Their runs can read the
/// outputs with `terraform_remote_state`, but not the resources.
#[utoipa::path(put, path = "/workspaces/{id}/state-consumers", tag = "state", request_body = ShareState,
    params(("id" = Uuid, Path)),
    responses(
        (status = 200, body = StateConsumers),
        (status = 422, description = "A listed workspace is outside the business unit or is this workspace."),
    ))]
async fn set_state_consumers(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(ShareState { workspace_ids, all_workspaces, add }): Body<ShareState>,
) -> Result<Json<Warned<StateConsumers>>, Problem> {
    let shared = deps.db.transaction(async |tx| {
        if add {
            return service::add_consumers(tx, &ctx, id, &workspace_ids, all_workspaces).await;
        }
        Ok((service::set_sharing(tx, &ctx, id, &workspace_ids, all_workspaces).await?, all_workspaces))
    });
    let ((items, all_workspaces), mut warnings) = (shared.await?, Vec::new());
    if all_workspaces || !items.is_empty() {
        warnings.extend(service::sharing_warning(&deps, &ctx, id).await);
    }
    Ok(Json(warned(StateConsumers { items, all_workspaces, warnings: warnings.clone() }, warnings)))
}
