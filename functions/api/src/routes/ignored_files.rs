//! The files of a workspace that are not in Git.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::formats::ids::{VariableId, WorkspaceId};
use plumbline_core::targets::variables::ignored_files::{
    self, NewWorkspaceFile, WorkspaceFile, WorkspaceFiles,
};

use crate::body::{Body, Path};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_workspace_files, put_workspace_file, delete_workspace_file]
}

/// List the ignored files that a workspace's runs get. Their content is never returned.
#[utoipa::path(get, path = "/workspaces/{id}/files", tag = "variables", params(("id" = Uuid, Path)),
    responses((status = 200, body = WorkspaceFiles)))]
async fn list_workspace_files(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
) -> Result<Json<WorkspaceFiles>, Problem> {
    Ok(Json(ignored_files::list(&deps, &ctx, id).await?))
}

/// Store or replace an ignored file. Only an admin can store a file other than a var file.
#[utoipa::path(put, path = "/workspaces/{id}/files", tag = "variables", request_body = NewWorkspaceFile,
    params(("id" = Uuid, Path)), responses((status = 200, body = WorkspaceFile)))]
async fn put_workspace_file(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(new): Body<NewWorkspaceFile>,
) -> Result<Json<WorkspaceFile>, Problem> {
    Ok(Json(ignored_files::put(&deps, &ctx, id, &new).await?))
}

/// Remove an ignored file. Only an admin can remove a file other than a var file.
#[utoipa::path(delete, path = "/workspaces/{id}/files/{file_id}", tag = "variables",
    params(("id" = Uuid, Path), ("file_id" = Uuid, Path)), responses((status = 204)))]
async fn delete_workspace_file(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((id, file)): Path<(WorkspaceId, VariableId)>,
) -> Result<StatusCode, Problem> {
    ignored_files::delete(&deps, &ctx, id, file).await?;
    Ok(StatusCode::NO_CONTENT)
}
