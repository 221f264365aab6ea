//! Uploads as the configuration versions of the HCP Terraform API, which also specify what their runs are for.

use super::model::staging_key;
use super::{SourceUpload, service};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::formats::ids::{ApiKeyId, BusinessUnitId, SourceUploadId, WorkspaceId};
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

// A regenerated key keeps its ID. The prefix identifies the token that created the upload.
const SET_PURPOSE: &str = "
    UPDATE source_uploads
    SET is_speculative = $2, is_provisional = $3, queue_key_id = $4,
        queue_token_prefix = (SELECT k.token_prefix FROM api_keys k WHERE k.id = $4)
    WHERE id = $1";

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
    let conn = deps.db.conn().await?;
    conn.execute(SET_PURPOSE, &[&upload.id, &purpose.is_speculative, &purpose.is_provisional, &key]).await?;
    Ok((upload, put))
}

/// The staging token that replaces the presigned URL of [`create`]. Internal. It does not authorize.
#[doc(hidden)]
pub fn staging_token(deps: &Deps, id: SourceUploadId) -> Result<String, SealError> {
    staging_tokens::sign(&deps.keys, &staging_key(id), service::URL_AGE)
}

const PURPOSE: &str = "SELECT is_speculative, is_provisional, queue_key_id IS NOT NULL FROM source_uploads
     WHERE id = $1 AND workspace_id = $2";

/// The default if the workspace has no such upload. It does not authorize.
pub async fn purpose(
    query: &impl Query,
    workspace: WorkspaceId,
    id: SourceUploadId,
) -> Result<Purpose, DbError> {
    let row = query.query_opt(PURPOSE, &[&id, &workspace]).await?;
    Ok(row
        .map(|row| Purpose { is_speculative: row.get(0), is_provisional: row.get(1), queues_run: row.get(2) })
        .unwrap_or_default())
}

/// The workspace of an upload of the business unit.
pub async fn find_workspace(
    query: &impl Query,
    unit: BusinessUnitId,
    id: SourceUploadId,
) -> Result<Option<WorkspaceId>, DbError> {
    Ok(super::store::find(query, Some(unit), id).await?.map(|upload| upload.workspace_id))
}

/// An upload whose arrival starts a run.
pub(crate) struct Queued {
    pub(crate) id: SourceUploadId,
    pub(crate) workspace_id: WorkspaceId,
    pub(crate) key_id: ApiKeyId,
    pub(crate) token_prefix: String,
}

const QUEUED: &str = "
    SELECT workspace_id, queue_key_id, queue_token_prefix FROM source_uploads
    WHERE id = $1 AND queue_token_prefix IS NOT NULL";

/// `None` for any other staging object.
pub(crate) async fn find_queued(query: &impl Query, object: &str) -> Result<Option<Queued>, DbError> {
    let id =
        object.rsplit('/').next().and_then(|id| uuid::Uuid::try_parse(id).ok()).map(SourceUploadId::from);
    let Some(id) = id.filter(|id| staging_key(*id) == object) else { return Ok(None) };
    let row = query.query_opt(QUEUED, &[&id]).await?;
    Ok(row.map(|row| Queued { id, workspace_id: row.get(0), key_id: row.get(1), token_prefix: row.get(2) }))
}

// An unfinished or refused upload counts, so that its run fails instead of using older code. The upload of `plumb run plan
// --local-dir` is not marked as speculative.
const CURRENT: &str = "
    SELECT u.id FROM source_uploads u
    CROSS JOIN LATERAL (
        SELECT bool_or(has_applied(r)) AS is_applied, bool_and(r.command = 'plan' AND r.remote IS NULL) AS is_only_planned
        FROM runs r WHERE r.workspace_id = $1 AND r.upload_id = u.id) used
    WHERE u.workspace_id = $1 AND (u.status <> 'expired' OR u.sha256 IS NOT NULL)
      AND (used.is_applied OR NOT (u.is_speculative OR u.is_provisional OR used.is_only_planned IS TRUE))
    ORDER BY u.created_at DESC, u.id DESC LIMIT 1";

/// The newest upload that was applied or is meant to be.
pub(crate) async fn find_current(
    query: &impl Query,
    workspace: WorkspaceId,
) -> Result<Option<SourceUploadId>, DbError> {
    Ok(query.query_opt(CURRENT, &[&workspace]).await?.map(|row| row.get(0)))
}
