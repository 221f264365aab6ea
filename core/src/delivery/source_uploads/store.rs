//! SQL of uploads.

use std::time::Duration;

use super::configuration_versions::Purpose;
use super::{SourceUpload, UploadStatus};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{ApiKeyId, BusinessUnitId, RunId, SourceUploadId, UserId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, from_row, word};
use crate::targets::workspaces::Workspace;

/// The time from an upload's creation to its first review, and between reviews. The URL must expire well before.
const REVIEW_PERIOD: Duration = Duration::from_secs(60 * 60);

macro_rules! columns {
    () => {
        "id, workspace_id, status, error, sha256, size_bytes, uploaded_by, created_at"
    };
}

fn upload(row: &Row) -> Result<SourceUpload, DbError> {
    Ok(from_row!(SourceUpload {
        id,
        workspace_id,
        status: word(row, "status", UploadStatus::parse)?,
        error,
        sha256: row.get::<_, Option<&[u8]>>("sha256").and_then(Sha256Digest::from_slice),
        size_bytes,
        uploaded_by,
        created_at,
        ..row
    }))
}

const INSERT: &str = concat!(
    "INSERT INTO source_uploads (id, business_unit_id, workspace_id, uploaded_by, check_at)
     VALUES ($1, $2, $3, $4, plumbline_now() + make_interval(secs => $5)) RETURNING ",
    columns!()
);

pub(super) async fn insert(
    query: &impl Query,
    id: SourceUploadId,
    workspace: &Workspace,
    by: Option<UserId>,
) -> Result<SourceUpload, DbError> {
    let period = REVIEW_PERIOD.as_secs_f64();
    upload(&query.query_one(INSERT, &[&id, &workspace.business_unit_id, &workspace.id, &by, &period]).await?)
}

const FIND: &str = concat!(
    "SELECT ",
    columns!(),
    " FROM source_uploads WHERE id = $2 AND ($1::uuid IS NULL OR business_unit_id = $1)"
);

pub(super) async fn find(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: SourceUploadId,
) -> Result<Option<SourceUpload>, DbError> {
    query.query_opt(FIND, &[&unit, &id]).await?.as_ref().map(upload).transpose()
}

const OF_RUN: &str = concat!(
    "SELECT ",
    columns!(),
    " FROM source_uploads WHERE id = (SELECT upload_id FROM runs WHERE id = $1)"
);

/// The upload that a run uses. It does not authorize.
pub async fn find_of_run(query: &impl Query, run: RunId) -> Result<Option<SourceUpload>, DbError> {
    query.query_opt(OF_RUN, &[&run]).await?.as_ref().map(upload).transpose()
}

const ACCEPT: &str = "
    UPDATE source_uploads SET status = 'uploaded', sha256 = $2, size_bytes = $3 WHERE id = $1 AND status = 'pending'";

/// Returns `false` if the upload is no longer pending.
pub(super) async fn accept(
    query: &impl Query,
    id: SourceUploadId,
    sha256: Sha256Digest,
    size_bytes: u64,
) -> Result<bool, DbError> {
    let (sha256, size_bytes) = (sha256.0.to_vec(), i64::try_from(size_bytes).unwrap_or(i64::MAX));
    Ok(query.execute(ACCEPT, &[&id, &sha256, &size_bytes]).await? == 1)
}

const REFUSE: &str =
    "UPDATE source_uploads SET status = 'refused', error = $2 WHERE id = $1 AND status = 'pending'";

pub(super) async fn refuse(query: &impl Query, id: SourceUploadId, reason: &str) -> Result<(), DbError> {
    query.execute(REFUSE, &[&id, &reason]).await.map(drop)
}

const DUE: &str = "
    SELECT id, workspace_id FROM source_uploads
    WHERE check_at <= (SELECT plumbline_now()) ORDER BY check_at LIMIT $1";

/// The uploads to review, each with its workspace.
pub(super) async fn due(
    query: &impl Query,
    limit: i64,
) -> Result<Vec<(SourceUploadId, WorkspaceId)>, DbError> {
    Ok(query.query(DUE, &[&limit]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const REVIEW: &str = include_str!("sql/review.sql");

/// Returns whether the archive is kept. The caller has locked the workspace, as does whoever starts a run.
pub(super) async fn review(query: &impl Query, id: SourceUploadId, age: Duration) -> Result<bool, DbError> {
    let (age, period) = (age.as_secs_f64(), REVIEW_PERIOD.as_secs_f64());
    Ok(query.query_opt(REVIEW, &[&id, &age, &period]).await?.is_some_and(|row| row.get(0)))
}

const DELETE_UNUSED: &str =
    "DELETE FROM source_uploads WHERE id = $1 AND NOT EXISTS (SELECT 1 FROM runs WHERE upload_id = $1)";
const STOP_REVIEWS: &str = "UPDATE source_uploads SET check_at = NULL WHERE id = $1";

/// Records the archive for removal. The row stays if a run refers to it.
pub(super) async fn retire(query: &impl Query, id: SourceUploadId) -> Result<(), DbError> {
    if query.execute(DELETE_UNUSED, &[&id]).await? == 0 {
        query.execute(STOP_REVIEWS, &[&id]).await?;
    }
    Ok(())
}

// A regenerated key keeps its ID. The prefix identifies the token that created the upload.
const SET_PURPOSE: &str = "
    UPDATE source_uploads
    SET is_speculative = $2, is_provisional = $3, queue_key_id = $4,
        queue_token_prefix = (SELECT k.token_prefix FROM api_keys k WHERE k.id = $4)
    WHERE id = $1";

pub(super) async fn set_purpose(
    query: &impl Query,
    id: SourceUploadId,
    purpose: Purpose,
    key: Option<ApiKeyId>,
) -> Result<(), DbError> {
    query.execute(SET_PURPOSE, &[&id, &purpose.is_speculative, &purpose.is_provisional, &key]).await.map(drop)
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

pub(super) async fn find_queued(query: &impl Query, id: SourceUploadId) -> Result<Option<Queued>, DbError> {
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
