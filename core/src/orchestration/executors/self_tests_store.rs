//! SQL of the executors that run a self-test.

use uuid::Uuid;

use super::ExecutorCaller;
use crate::formats::ids::{BlobId, BusinessUnitId, RunId};
use crate::formats::protocol::RunPhase;
use crate::orchestration::self_tests::{MARKER, TIME_LIMIT};
use crate::platform::db::{DbError, Query, from_row};
use crate::platform::ports::UploadTerms;
use crate::platform::tasks::Lease;

const BY_TOKEN: &str = "
    SELECT e.id, e.business_unit_id, e.task_id, e.lease_token, e.subject_id, t.id IS NOT NULL AS held
    FROM executors e
    JOIN workspaces w ON w.id = e.subject_id AND w.instance_id = $2
    LEFT JOIN tasks t ON t.id = e.task_id AND t.lease_token = e.lease_token AND t.status = 'running'
    WHERE e.token_hash = $1";

pub(super) async fn find_caller(
    query: &impl Query,
    token_hash: &[u8],
) -> Result<Option<ExecutorCaller>, DbError> {
    let Some(row) = query.query_opt(BY_TOKEN, &[&token_hash, &MARKER]).await? else { return Ok(None) };
    Ok(Some(from_row!(ExecutorCaller {
        executor_id: row.get("id"),
        business_unit_id,
        lease: Lease { task_id: row.get("task_id"), token: row.get("lease_token") },
        run_id: RunId(Uuid::nil()),
        workspace_id: row.get("subject_id"),
        phase: RunPhase::Apply,
        lease_held: row.get("held"),
        ..row
    })))
}

const IS_OPEN: &str =
    "SELECT 1 FROM workspaces WHERE id = $1 AND created_at > plumbline_now() - make_interval(secs => $2)";

/// Whether the self-test exists and is within its time limit.
pub(super) async fn is_open(query: &impl Query, id: Uuid) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_OPEN, &[&id, &TIME_LIMIT.as_secs_f64()]).await?.is_some())
}

// Never committed, so the retention sweep of runs deletes the object after a day.
const INSERT_BLOB: &str = "
    INSERT INTO blobs (id, business_unit_id, key, size_bytes, sha256, content_type)
    VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT (key) DO NOTHING";

pub(super) async fn insert_blob(
    query: &impl Query,
    id: BlobId,
    unit: BusinessUnitId,
    key: &str,
    terms: &UploadTerms,
) -> Result<(), DbError> {
    let (size, sha256) = (terms.size_bytes.cast_signed(), &terms.sha256.0[..]);
    query.execute(INSERT_BLOB, &[&id, &unit, &key, &size, &sha256, &terms.content_type]).await.map(drop)
}
