//! Uploads as the configuration versions of the HCP Terraform API, which also specify what their runs are for.

use super::model::staging_key;
pub(crate) use super::store::find_current;
pub use super::store::purpose;
use super::store::{self, Queued};
use super::{SourceUpload, service};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::formats::ids::{BusinessUnitId, SourceUploadId, WorkspaceId};
use crate::formats::protocol::Presigned;
use crate::platform::access::Ctx;
use crate::platform::db::{DbError, Query};
use crate::platform::secrets::SealError;
use crate::platform::staging_tokens;

/// What the client uploads the code for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Purpose {
    /// Runs that this API creates from it are plan-only.
    pub is_speculative: bool,
    /// It is meant for a saved plan. Only reported back: no upload is the workspace's code before it is applied.
    pub is_provisional: bool,
    /// Its arrival starts a run, as the API key that created it.
    pub queues_run: bool,
}

/// [`service::create`] with a purpose.
#[plumbline_macros::boxed]
pub async fn create(
    deps: &Deps,
    ctx: &Ctx,
    workspace: WorkspaceId,
    purpose: Purpose,
) -> Result<(SourceUpload, Presigned), RunError> {
    let key = ctx.actor.api_key_id().filter(|_| purpose.queues_run);
    if purpose.queues_run && key.is_none() {
        let reason = "requires an API key; use one, or set it to false and create the run".into();
        return Err(RunError::Invalid { field: "auto-queue-runs".into(), reason });
    }
    let (upload, put) = service::create(deps, ctx, workspace).await?;
    store::set_purpose(&deps.db.conn().await?, upload.id, purpose, key).await?;
    Ok((upload, put))
}

/// The staging token that replaces the presigned URL of [`create`]. It does not authorize.
pub fn staging_token(deps: &Deps, id: SourceUploadId) -> Result<String, SealError> {
    staging_tokens::sign(&deps.keys, &staging_key(id), service::URL_AGE)
}

/// The workspace of an upload of the business unit.
pub async fn find_workspace(
    query: &impl Query,
    unit: BusinessUnitId,
    id: SourceUploadId,
) -> Result<Option<WorkspaceId>, DbError> {
    Ok(store::find(query, Some(unit), id).await?.map(|upload| upload.workspace_id))
}

/// `None` for any other staging object.
pub(crate) async fn find_queued(query: &impl Query, object: &str) -> Result<Option<Queued>, DbError> {
    let id =
        object.rsplit('/').next().and_then(|id| uuid::Uuid::try_parse(id).ok()).map(SourceUploadId::from);
    let Some(id) = id.filter(|id| staging_key(*id) == object) else { return Ok(None) };
    store::find_queued(query, id).await
}
