//! Uploads as the configuration versions of the HCP Terraform API, which also specify what their runs are for.

use super::model::staging_key;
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
}

const SET_PURPOSE: &str = "UPDATE source_uploads SET is_speculative = $2, is_provisional = $3 WHERE id = $1";

/// [`service::create`] with a purpose.
#[plumbline_macros::boxed]
pub async fn create(
    deps: &Deps,
    ctx: &Ctx,
    workspace: WorkspaceId,
    purpose: Purpose,
) -> Result<(SourceUpload, Presigned), RunError> {
    let (upload, put) = service::create(deps, ctx, workspace).await?;
    let conn = deps.db.conn().await?;
    conn.execute(SET_PURPOSE, &[&upload.id, &purpose.is_speculative, &purpose.is_provisional]).await?;
    Ok((upload, put))
}

/// The staging token that replaces the presigned URL of [`create`]. Internal. It does not authorize.
#[doc(hidden)]
pub fn staging_token(deps: &Deps, id: SourceUploadId) -> Result<String, SealError> {
    staging_tokens::sign(&deps.keys, &staging_key(id), service::URL_AGE)
}

const PURPOSE: &str =
    "SELECT is_speculative, is_provisional FROM source_uploads WHERE id = $1 AND workspace_id = $2";

/// The default if the workspace has no such upload. It does not authorize.
pub async fn purpose(
    query: &impl Query,
    workspace: WorkspaceId,
    id: SourceUploadId,
) -> Result<Purpose, DbError> {
    let row = query.query_opt(PURPOSE, &[&id, &workspace]).await?;
    Ok(row.map(|row| Purpose { is_speculative: row.get(0), is_provisional: row.get(1) }).unwrap_or_default())
}

/// The workspace of an upload of the business unit.
pub async fn find_workspace(
    query: &impl Query,
    unit: BusinessUnitId,
    id: SourceUploadId,
) -> Result<Option<WorkspaceId>, DbError> {
    Ok(super::store::find(query, Some(unit), id).await?.map(|upload| upload.workspace_id))
}
