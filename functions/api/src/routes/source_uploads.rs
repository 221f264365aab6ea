//! Uploads of uncommitted code, and the workspace setting that allows them.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use plumbline_core::Deps;
use plumbline_core::delivery::runs::RunError;
use plumbline_core::delivery::source_uploads::{SourceUpload, UploadStatus, service};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::ids::{SourceUploadId, WorkspaceId};
use plumbline_core::formats::notices::{Notice, as_texts};
use plumbline_core::formats::protocol::Presigned;
use plumbline_core::formats::uploads::UploadMode;
use plumbline_core::orchestration::workspace_edits;
use plumbline_core::platform::access::Ctx;
use plumbline_core::platform::grants::Operation;
use plumbline_core::targets::workspaces::WorkspaceChange;
use serde::{Deserialize, Serialize};

use super::downloads::{DownloadLink, DownloadQuery};
use crate::body::{Body, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::notices::{Warned, warned};
use crate::problem::{Problem, naming_rights};

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![set_workspace_upload_mode, create_source_upload, finish_source_upload, download_source_upload]
}

/// Request to change what a workspace does with uploaded code.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct SetUploadMode {
    /// The new setting.
    uploads: UploadMode,
}

/// What a workspace does with uploaded code.
#[derive(Debug, Serialize, utoipa::ToSchema)]
struct UploadModeResult {
    /// The setting.
    uploads: UploadMode,
    /// Risks of the setting in this workspace, as text.
    #[serde(serialize_with = "as_texts")]
    #[schema(value_type = Vec<String>)]
    warnings: Vec<Notice>,
}

/// Allow or disallow uploaded code in a workspace. It can read the workspace's secrets, state and plan credentials.
#[utoipa::path(put, path = "/workspaces/{id}/upload-mode", tag = "workspaces", request_body = SetUploadMode,
    params(("id" = Uuid, Path)), responses((status = 200, body = UploadModeResult)))]
async fn set_workspace_upload_mode(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(request): Body<SetUploadMode>,
) -> Result<Json<Warned<UploadModeResult>>, Problem> {
    let uploads = request.uploads;
    let options = WorkspaceChange { uploads: Some(uploads), ..WorkspaceChange::default() };
    let warnings = workspace_edits::set(&deps, &ctx, id, options).await?.warnings;
    Ok(Json(warned(UploadModeResult { uploads, warnings: warnings.clone() }, warnings)))
}

/// An empty object.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct CreateSourceUpload {}

/// A pending upload, and how to send its archive.
#[derive(Serialize, utoipa::ToSchema)]
struct NewSourceUpload {
    /// The upload.
    #[serde(flatten)]
    upload: SourceUpload,
    /// The request that sends the archive.
    put: UploadRequest,
}

/// A presigned request. It needs no authentication and expires after 15 minutes.
#[derive(Serialize, utoipa::ToSchema)]
struct UploadRequest {
    /// HTTP method.
    method: String,
    /// Presigned URL.
    url: String,
    /// Headers to send, in addition to `Content-Length`.
    headers: BTreeMap<String, String>,
}

/// Start an upload of uncommitted code: a gzipped tar file of at most 100 MiB whose root is the repository root. An unused
/// upload has no effect and expires, so this request is safe to retry.
#[utoipa::path(post, path = "/workspaces/{id}/uploads", tag = "runs", request_body = CreateSourceUpload,
    params(("id" = Uuid, Path)),
    responses(
        (status = 201, body = NewSourceUpload, description = "Send the archive, then finish the upload."),
        (status = 422, description = "The workspace does not accept uploaded code."),
    ))]
async fn create_source_upload(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    Body(_request): Body<CreateSourceUpload>,
) -> Result<Response, Problem> {
    let (upload, Presigned { method, url, headers }) = service::create(&deps, &ctx, id).await?;
    let body = NewSourceUpload { upload, put: UploadRequest { method, url, headers } };
    Ok((StatusCode::CREATED, [(header::CACHE_CONTROL, "no-store")], Json(body)).into_response())
}

/// Request to finish an upload.
#[derive(Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct FinishSourceUpload {
    /// If specified, an archive with another checksum is refused.
    #[serde(default)]
    sha256: Option<Sha256Digest>,
}

/// Check and store the archive of an upload, so that runs can use it. Safe to retry.
#[utoipa::path(post, path = "/workspaces/{id}/uploads/{upload_id}/finish", tag = "runs",
    request_body = FinishSourceUpload, params(("id" = Uuid, Path), ("upload_id" = Uuid, Path)),
    responses(
        (status = 200, body = SourceUpload),
        (status = 422, description = "The archive is missing, too large or damaged, or has a path outside its root."),
    ))]
async fn finish_source_upload(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((workspace, id)): Path<(WorkspaceId, SourceUploadId)>,
    Body(request): Body<FinishSourceUpload>,
) -> Result<Json<SourceUpload>, Problem> {
    let sha256 = request.sha256;
    require_in(&deps, &ctx, workspace, id).await?;
    let upload = service::finish(&deps, &ctx, id, sha256).await?;
    let reason = match upload.status {
        UploadStatus::Uploaded if sha256.is_none() || sha256 == upload.sha256 => return Ok(Json(upload)),
        UploadStatus::Uploaded => "the upload was already finished with another checksum".to_owned(),
        UploadStatus::Pending => {
            "no archive has been received; send it to the presigned URL first".to_owned()
        }
        UploadStatus::Refused => upload.error.unwrap_or_default(),
        UploadStatus::Expired => "the upload has expired; create another".to_owned(),
    };
    Err(RunError::Invalid { field: "archive".into(), reason }.into())
}

/// Download uploaded code. Requires permission to approve or to apply. Redirects to a presigned URL.
#[utoipa::path(get, path = "/workspaces/{id}/uploads/{upload_id}/download", tag = "runs",
    params(("id" = Uuid, Path), ("upload_id" = Uuid, Path), DownloadQuery),
    responses(
        (status = 200, body = DownloadLink, description = "With `redirect=false`, the download URL."),
        (status = 307, description = "Redirect to a presigned download URL."),
    ))]
async fn download_source_upload(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path((workspace, id)): Path<(WorkspaceId, SourceUploadId)>,
    Query(query): Query<DownloadQuery>,
) -> Result<Response, Problem> {
    require_in(&deps, &ctx, workspace, id).await?;
    let presigned = service::download(&deps, &ctx, id).await;
    Ok(query.respond(presigned.map_err(|error| naming_rights(error, &[Operation::Approve]))?))
}

async fn require_in(
    deps: &Deps,
    ctx: &Ctx,
    workspace: WorkspaceId,
    id: SourceUploadId,
) -> Result<(), Problem> {
    let upload = service::get(deps, ctx, id).await?;
    if upload.workspace_id == workspace { Ok(()) } else { Err(RunError::NotFound("upload").into()) }
}
