//! Configuration versions, which are source uploads.

use axum::extract::State;
use axum::http::HeaderMap;
use plumbline_core::Deps;
use plumbline_core::delivery::source_uploads::configuration_versions::{self, Purpose};
use plumbline_core::delivery::source_uploads::{self, SourceUpload, UploadStatus};
use plumbline_core::formats::ids::{BusinessUnitId, SourceUploadId, WorkspaceId};
use plumbline_core::platform::access::{Ctx, Permission};
use plumbline_core::platform::grants::{self, Operation};
use serde::Deserialize;
use serde_json::json;

use super::documents::{Document, Resource};
use super::requests::Input;
use super::{Access, Located, Route, Subject, handler, ids, not_supported, relays};
use crate::body::{Path, invalid_field};
use crate::caller::Caller;
use crate::problem::Problem;

pub(super) const KIND: &str = "configuration-versions";

#[rustfmt::skip]
pub(super) fn routes() -> Vec<Route> {
    let version = Subject::Other(|deps, unit, id| Box::pin(locate(deps, unit, id)));
    vec![
        Route::new("POST", "/workspaces/{id}/configuration-versions", Access::Granted(Operation::Apply), Subject::Workspace, handler!(create)),
        Route::new("GET", "/configuration-versions/{id}", Access::May(Permission::Read), version, handler!(get)),
    ]
}

/// The resource of an upload as it is stored.
pub(super) async fn included(deps: &Deps, ctx: &Ctx, id: SourceUploadId) -> Result<Resource, Problem> {
    let upload = source_uploads::service::get(deps, ctx, id).await?;
    let purpose = configuration_versions::purpose(&deps.db.conn().await?, upload.workspace_id, id).await?;
    Ok(resource(&upload, purpose, None))
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
struct Attributes {
    auto_queue_runs: Option<bool>,
    speculative: Option<bool>,
    provisional: Option<bool>,
}

async fn create(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(workspace): Located,
    headers: HeaderMap,
    input: Input<Attributes>,
) -> Result<Document, Problem> {
    let Attributes { auto_queue_runs, speculative, provisional } = input.attributes;
    let purpose = Purpose {
        is_speculative: speculative == Some(true),
        is_provisional: provisional == Some(true),
        queues_run: auto_queue_runs != Some(false),
    };
    let (upload, put) = configuration_versions::create(&deps, &ctx, workspace, purpose).await?;
    if !put.headers.is_empty() {
        return Err(not_supported(
            "This installation's object store requires headers that Terraform does not send. Use plumb run plan --local-dir.",
        ));
    }
    let url = if purpose.queues_run || relays::sends_token_with_code(&headers) {
        relays::upload_url(&deps, configuration_versions::staging_token(&deps, upload.id))?
    } else {
        put.url
    };
    Ok(Document::one(resource(&upload, purpose, Some(&url))).created())
}

/// The uploader polls this after its PUT, which is when the archive is checked.
async fn get(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Located(workspace): Located,
    Path(id): Path<String>,
) -> Result<Document, Problem> {
    let id: SourceUploadId = ids::parse(ids::CONFIGURATION_VERSION, &id)?;
    let upload = source_uploads::service::get(&deps, &ctx, id).await?;
    let may_upload =
        grants::service::allows(&deps.db.conn().await?, &ctx, workspace, Operation::Apply).await?;
    if may_upload && upload.status == UploadStatus::Pending {
        let finished = source_uploads::service::finish(&deps, &ctx, id, None).await?;
        // Terraform ignores the status `errored` and its message: it would poll for 30 seconds and report a timeout.
        if finished.status == UploadStatus::Refused {
            return Err(invalid_field("upload", finished.error.as_deref().unwrap_or("was refused")));
        }
    }
    Ok(Document::one(included(&deps, &ctx, id).await?))
}

async fn locate(deps: Deps, unit: BusinessUnitId, id: String) -> Result<Option<WorkspaceId>, Problem> {
    let id = ids::parse(ids::CONFIGURATION_VERSION, &id)?;
    let conn = deps.db.conn().await?;
    Ok(configuration_versions::find_workspace(&conn, unit, id).await?)
}

fn resource(upload: &SourceUpload, purpose: Purpose, upload_url: Option<&str>) -> Resource {
    let status = match upload.status {
        UploadStatus::Pending => "pending",
        UploadStatus::Uploaded => "uploaded",
        UploadStatus::Refused => "errored",
        UploadStatus::Expired => "archived",
    };
    let attributes = json!({
        "status": status,
        "error-message": upload.error,
        "source": "tfe-api",
        "auto-queue-runs": purpose.queues_run,
        "speculative": purpose.is_speculative,
        "provisional": purpose.is_provisional,
        "upload-url": upload_url,
    });
    Resource::new(KIND, ids::format(ids::CONFIGURATION_VERSION, upload.id), attributes)
}
