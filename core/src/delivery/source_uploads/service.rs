//! Use cases of uploads: create, finish and download one, and check that a run may use it.

use std::time::Duration;

use serde_json::json;

use super::model::{key, staging_key};
use super::staging::{self, Staged};
pub use super::store::find_of_run;
use super::{SourceUpload, UploadStatus, store};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{RunId, SourceUploadId, WorkspaceId};
use crate::formats::protocol::Presigned;
use crate::formats::protocol::run_settings::UploadedSource;
use crate::formats::uploads::UploadMode;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::Query;
use crate::platform::grants::{self, Operation};
use crate::targets::pools::admission::{self, Untrusted};
use crate::targets::workspaces::{self, Workspace};

/// The field of the [`RunError::Invalid`] that says the workspace's setting does not allow an upload.
pub const MODE_FIELD: &str = "uploads";
const NOT_FOUND: RunError = RunError::NotFound("upload");
/// Terraform packs its directory after it has received the URL, and an executor prepares its sandbox first.
pub(super) const URL_AGE: Duration = Duration::from_secs(15 * 60);

/// Creates a pending upload. Returns it with the request that sends its archive.
#[plumbline_macros::boxed]
pub async fn create(
    deps: &Deps,
    ctx: &Ctx,
    workspace: WorkspaceId,
) -> Result<(SourceUpload, Presigned), RunError> {
    let conn = deps.db.conn().await?;
    let workspace = authorize(&conn, ctx, workspace).await?;
    require_accepted(&conn, &workspace, UploadMode::Plan).await?;
    let upload = store::insert(&conn, deps.ids.mint(), &workspace, ctx.actor.user_id()).await?;
    drop(conn);
    let put = deps.blobs.presign_staging_put(&staging_key(upload.id), URL_AGE).await?;
    Ok((upload, put))
}

/// Accepts or refuses the archive that was sent. The upload stays pending if there is none, and one that is no longer
/// pending is returned as it is.
#[plumbline_macros::boxed]
pub async fn finish(
    deps: &Deps,
    ctx: &Ctx,
    id: SourceUploadId,
    expected: Option<Sha256Digest>,
) -> Result<SourceUpload, RunError> {
    let conn = deps.db.conn().await?;
    let upload = load(&conn, ctx, id).await?;
    let workspace = authorize(&conn, ctx, upload.workspace_id).await?;
    drop(conn);
    if upload.status != UploadStatus::Pending {
        return Ok(upload);
    }
    let staged = staging::accept(&*deps.blobs, id, expected).await?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    match &staged {
        Staged::Missing => {}
        Staged::Refused(reason) => store::refuse(&tx, id, reason).await?,
        Staged::Accepted { sha256, size_bytes } => {
            if store::accept(&tx, id, *sha256, *size_bytes).await? {
                let details = json!({ "upload_id": id, "sha256": sha256, "size_bytes": size_bytes });
                let unit = Some(workspace.business_unit_id);
                let entry = Entry::new(
                    unit,
                    ctx.actor.clone(),
                    Action::WorkspaceUpload,
                    "workspace",
                    workspace.id,
                    details,
                );
                audit::service::record(&tx, &entry.in_workspace(workspace.id)).await?;
            }
        }
    }
    let upload = store::find(&tx, ctx.scope.unit(), id).await?;
    tx.commit().await?;
    drop(conn);
    // The sweep expired the upload during the copy, and will not return to it.
    if upload.as_ref().is_none_or(|upload| upload.status == UploadStatus::Expired) {
        deps.blobs.delete(&key(id)).await?;
    }
    if !matches!(staged, Staged::Missing)
        && let Err(error) = deps.blobs.delete(&staging_key(id)).await
    {
        tracing::warn!(upload.id = %id, %error, "failed to delete a staged upload; the sweep will retry");
    }
    upload.ok_or(NOT_FOUND)
}

/// One upload.
pub async fn get(deps: &Deps, ctx: &Ctx, id: SourceUploadId) -> Result<SourceUpload, RunError> {
    load(&deps.db.conn().await?, ctx, id).await
}

/// The archive, for a caller who can approve or upload code. It can contain files that Git ignores.
#[plumbline_macros::boxed]
pub async fn download(deps: &Deps, ctx: &Ctx, id: SourceUploadId) -> Result<Presigned, RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let upload = load(&tx, ctx, id).await?;
    if !grants::service::allows(&tx, ctx, upload.workspace_id, Operation::Approve).await? {
        grants::service::require::<RunError>(&tx, ctx, upload.workspace_id, Operation::Apply).await?;
    }
    let workspace = workspaces::service::find(&tx, ctx.scope, upload.workspace_id).await?.ok_or(NOT_FOUND)?;
    if upload.status != UploadStatus::Uploaded {
        return Err(RunError::NotFound("archive of this upload"));
    }
    let (unit, details) = (Some(workspace.business_unit_id), json!({ "upload_sha256": upload.sha256 }));
    let entry = Entry::new(unit, ctx.actor.clone(), Action::RunRead, "upload", id, details);
    audit::service::record(&tx, &entry.in_workspace(workspace.id)).await?;
    tx.commit().await?;
    drop(conn);
    Ok(deps.blobs.presign_get(&key(id), deps.limits.download_url_age).await?)
}

/// Refuses an upload that a new run of the workspace cannot use. The workspace's lock keeps it from expiring.
pub(crate) async fn get_usable(
    query: &impl Query,
    workspace: &Workspace,
    id: SourceUploadId,
) -> Result<SourceUpload, RunError> {
    let upload = store::find(query, Some(workspace.business_unit_id), id).await?;
    let upload = upload.filter(|upload| upload.workspace_id == workspace.id).ok_or(NOT_FOUND)?;
    let reason = match upload.status {
        UploadStatus::Uploaded => return Ok(upload),
        UploadStatus::Pending => "the upload is not finished".to_owned(),
        UploadStatus::Refused => upload.error.unwrap_or_default(),
        UploadStatus::Expired => "the uploaded code has expired; upload it again".to_owned(),
    };
    Err(RunError::Invalid { field: "upload_id".into(), reason })
}

/// Refuses new uploaded code unless both the workspace and its agent pool accept it.
pub(crate) async fn require_accepted(
    query: &impl Query,
    workspace: &Workspace,
    needed: UploadMode,
) -> Result<(), RunError> {
    require_mode(query, workspace, needed).await?;
    match admission::of_workspace(query, workspace.id).await?.and_then(|pool| pool.refusal(Untrusted::Upload))
    {
        Some(reason) => Err(RunError::Invalid { field: MODE_FIELD.into(), reason }),
        None => Ok(()),
    }
}

/// Refuses unless the workspace's setting is at least `needed`.
pub(crate) async fn require_mode(
    query: &impl Query,
    workspace: &Workspace,
    needed: UploadMode,
) -> Result<(), RunError> {
    let mode = workspace.options.uploads;
    if mode >= needed {
        return Ok(());
    }
    let what =
        if mode == UploadMode::Off { "does not accept uploaded code" } else { "only plans uploaded code" };
    let name = workspaces::lookups::argument(query, workspace.id).await?;
    let reason = format!(
        "workspace {name} {what}; commit the code, or ask an admin to run `plumb workspace update {name} --uploads {needed}`"
    );
    Err(RunError::Invalid { field: MODE_FIELD.into(), reason })
}

/// What the executor of a run of uploaded code unpacks.
pub(crate) async fn for_executor(deps: &Deps, run: RunId) -> Result<UploadedSource, RunError> {
    let upload = find_of_run(&deps.db.conn().await?, run).await?.ok_or(NOT_FOUND)?;
    Ok(UploadedSource {
        sha256: upload.sha256.ok_or(NOT_FOUND)?,
        size_bytes: upload.size_bytes.ok_or(NOT_FOUND)?.unsigned_abs(),
        download: deps.blobs.presign_get(&key(upload.id), URL_AGE).await?,
    })
}

async fn load(query: &impl Query, ctx: &Ctx, id: SourceUploadId) -> Result<SourceUpload, RunError> {
    ctx.require(Permission::Read)?;
    let upload = store::find(query, ctx.scope.unit(), id).await?;
    upload.filter(|upload| ctx.reaches(upload.workspace_id)).ok_or(NOT_FOUND)
}

async fn authorize(query: &impl Query, ctx: &Ctx, id: WorkspaceId) -> Result<Workspace, RunError> {
    grants::service::require::<RunError>(query, ctx, id, Operation::Apply).await?;
    let workspace = workspaces::service::find(query, ctx.scope, id).await?.filter(|_| ctx.reaches(id));
    let workspace = workspace.ok_or(RunError::NotFound("workspace"))?;
    business_units::service::require_in_use::<RunError>(query, ctx, workspace.business_unit_id).await?;
    Ok(workspace)
}
