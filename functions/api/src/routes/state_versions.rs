//! Versions of a workspace's state, and what waits in quarantine.

use axum::Json;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use plumbline_core::Deps;
use plumbline_core::formats::ids::{QuarantinedStateId, StateVersionId, WorkspaceId};
use plumbline_core::orchestration::failovers;
use plumbline_core::platform::page::Page;
use plumbline_core::state_backend::tfstates::exports::CurrentState;
use plumbline_core::state_backend::tfstates::service::{self, StateBody};
use plumbline_core::state_backend::tfstates::{QuarantinedStateView, StateDiff, StateVersionView};
use serde::{Deserialize, Serialize};

use super::downloads::{DownloadLink, DownloadQuery};
use crate::body::{PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_current_states,
        list_state_versions,
        get_state_version,
        download_state_version,
        diff_state_versions,
        roll_back_state,
        download_deleted_state,
        list_quarantined_states,
        download_quarantined_state,
        promote_quarantined_state,
        discard_quarantined_state
    ]
}

/// List the current state of every Terraform workspace in a business unit, as `plumb state export` needs it.
#[utoipa::path(get, path = "/current-states", tag = "state", params(PageQuery), responses(
    (status = 200, body = Page<CurrentState>),
    (status = 400, description = "The request must select a single business unit."),
))]
async fn list_current_states(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<CurrentState>>, Problem> {
    let list = || service::list_current(&deps, &ctx, query.page(&deps));
    let page = list().await?;
    let ids = Vec::from_iter(page.items.iter().map(|state| state.workspace_id));
    Ok(Json(if failovers::compare_now(&deps, &ids).await? { list().await? } else { page }))
}

/// List a workspace's state versions, newest first. Quarantined states are not included.
#[utoipa::path(get, path = "/workspaces/{id}/state-versions", tag = "state", params(("id" = Uuid, Path), PageQuery),
    responses((status = 200, body = Page<StateVersionView>)))]
async fn list_state_versions(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<StateVersionView>>, Problem> {
    Ok(Json(service::list_versions(&deps, &ctx, id, query.page(&deps)).await?))
}

/// Get a state version's metadata.
#[utoipa::path(get, path = "/state-versions/{id}", tag = "state", params(("id" = Uuid, Path)),
    responses((status = 200, body = StateVersionView)))]
async fn get_state_version(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<StateVersionId>,
) -> Result<Json<StateVersionView>, Problem> {
    Ok(Json(service::get_version(&deps, &ctx, id).await?))
}

/// Download a state version. Large states redirect to a presigned URL. Every download is audited.
#[utoipa::path(get, path = "/state-versions/{id}/download", tag = "state", params(("id" = Uuid, Path), DownloadQuery),
    responses(
        (status = 200, body = DownloadLink, description = "The state file. The body is a download link only with `redirect=false`."),
        (status = 307, description = "Redirect to a presigned download URL.")))]
async fn download_state_version(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<StateVersionId>,
    Query(query): Query<DownloadQuery>,
) -> Result<Response, Problem> {
    if query.wants_link() {
        return Ok(query.respond(service::download_link(&deps, &ctx, id).await?));
    }
    Ok(match service::download(&deps, &ctx, id).await? {
        StateBody::Empty => StatusCode::NO_CONTENT.into_response(),
        StateBody::Inline { bytes, .. } => {
            ([(header::CONTENT_TYPE, "application/json")], bytes).into_response()
        }
        StateBody::Elsewhere(there) => query.respond(there),
    })
}

/// Which version to compare with.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct Against {
    /// The state version to compare with. Defaults to the previous version.
    against: Option<StateVersionId>,
}

/// The differences between two state versions.
#[derive(Debug, Serialize, utoipa::ToSchema)]
struct DiffView {
    /// The older version, unless `to` is the first version.
    from: Option<StateVersionId>,
    /// The newer version.
    to: StateVersionId,
    /// The differences.
    #[serde(flatten)]
    diff: StateDiff,
}

/// Compare two state versions. Lists the resources and outputs that differ, by address.
#[utoipa::path(get, path = "/state-versions/{id}/diff", tag = "state", params(("id" = Uuid, Path), Against),
    responses((status = 200, body = DiffView)))]
async fn diff_state_versions(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<StateVersionId>,
    Query(query): Query<Against>,
) -> Result<Json<DiffView>, Problem> {
    let (from, diff) = service::diff_versions(&deps, &ctx, id, query.against).await?;
    Ok(Json(DiffView { from, to: id, diff }))
}

/// Roll back to a state version. Stores its content as the latest version, with a new serial.
#[utoipa::path(post, path = "/state-versions/{id}/rollback", tag = "state", params(("id" = Uuid, Path)),
    responses((status = 201, body = StateVersionView, description = "The new version."),
              (status = 409, body = Problem, description = "The version is already current, another workspace has this state, or the state changed concurrently."),
              (status = 423, body = Problem, description = "The state is locked.")))]
async fn roll_back_state(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<StateVersionId>,
) -> Result<Response, Problem> {
    let version = service::versions::rollback(&deps, &ctx, id).await?;
    let location = format!("/api/v1/state-versions/{}", version.id);
    Ok((StatusCode::CREATED, [(header::LOCATION, location)], Json(version)).into_response())
}

/// Download the last state of a deleted workspace, until retention removes it. Every download is audited.
#[utoipa::path(get, path = "/deleted-workspaces/{id}/state", tag = "state", params(("id" = Uuid, Path), DownloadQuery),
    responses(
        (status = 200, body = DownloadLink, description = "With `redirect=false`, the download URL."),
        (status = 307, description = "Redirect to a presigned download URL.")))]
async fn download_deleted_state(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Query(query): Query<DownloadQuery>,
) -> Result<Response, Problem> {
    Ok(query.respond(service::download_deleted(&deps, &ctx, id).await?))
}

/// List quarantined states, newest first. They were written without the lock, or could not be saved.
#[utoipa::path(get, path = "/workspaces/{id}/quarantined-states", tag = "state",
    params(("id" = Uuid, Path), PageQuery), responses((status = 200, body = Page<QuarantinedStateView>)))]
async fn list_quarantined_states(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<QuarantinedStateView>>, Problem> {
    failovers::compare_now(&deps, &[id]).await?;
    Ok(Json(service::list_quarantined(&deps, &ctx, id, query.page(&deps)).await?))
}

/// Download a quarantined state. Every download is audited.
#[utoipa::path(get, path = "/quarantined-states/{id}/download", tag = "state", params(("id" = Uuid, Path), DownloadQuery),
    responses(
        (status = 200, body = DownloadLink, description = "With `redirect=false`, the download URL."),
        (status = 307, description = "Redirect to a presigned download URL.")))]
async fn download_quarantined_state(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<QuarantinedStateId>,
    Query(query): Query<DownloadQuery>,
) -> Result<Response, Problem> {
    Ok(query.respond(service::download_quarantined(&deps, &ctx, id).await?))
}

/// Promote a quarantined state to the latest version.
#[utoipa::path(post, path = "/quarantined-states/{id}/promote", tag = "state", params(("id" = Uuid, Path)),
    responses((status = 200, body = StateVersionView, description = "The new version."),
              (status = 409, body = Problem, description = "Already promoted or discarded, another workspace has this state, the current state has gained resources, or it changed concurrently."),
              (status = 423, body = Problem, description = "The state is locked.")))]
async fn promote_quarantined_state(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<QuarantinedStateId>,
) -> Result<Json<StateVersionView>, Problem> {
    Ok(Json(service::quarantine::promote(&deps, &ctx, id).await?))
}

/// Discard a quarantined state. Its content is kept in the object store.
#[utoipa::path(post, path = "/quarantined-states/{id}/discard", tag = "state", params(("id" = Uuid, Path)),
    responses((status = 200, body = QuarantinedStateView),
              (status = 409, body = Problem, description = "Already promoted or discarded.")))]
async fn discard_quarantined_state(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<QuarantinedStateId>,
) -> Result<Json<QuarantinedStateView>, Problem> {
    Ok(Json(service::discard(&deps, &ctx, id).await?))
}
