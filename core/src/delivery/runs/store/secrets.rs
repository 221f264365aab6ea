//! SQL of the encrypted secret values that a workspace keeps for redaction, and of the unredacted artifacts of runs.

use std::time::Duration;

use uuid::Uuid;

use crate::formats::ids::WorkspaceId;
use crate::platform::db::{DbError, Param, Query};

/// How an attempt changes a workspace's values.
pub(crate) struct Received {
    /// The IDs of the new values.
    pub(crate) ids: Vec<Uuid>,
    /// The new values, in the same order.
    pub(crate) sealed: Vec<String>,
    /// The stored values that the attempt received again.
    pub(crate) known: Vec<Uuid>,
    /// The stored values that exceed the limits.
    pub(crate) dropped: Vec<Uuid>,
    pub(crate) is_apply: bool,
}

// Deployed values come first, so that the limits drop others.
const LIST: &str = "
    SELECT id, value_sealed FROM deployed_secrets WHERE workspace_id = $1 ORDER BY unseen_since DESC NULLS FIRST, id DESC";

/// The workspace's encrypted values with their IDs.
pub(crate) async fn list(query: &impl Query, workspace: WorkspaceId) -> Result<Vec<(Uuid, String)>, DbError> {
    Ok(query.query(LIST, &[&workspace]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const KEEP: &str = "
    WITH added AS (
        INSERT INTO deployed_secrets (id, workspace_id, value_sealed, unseen_since)
        SELECT id, $1, sealed, CASE WHEN NOT $5 THEN plumbline_now() END FROM unnest($2::uuid[], $3::text[]) AS new (id, sealed)
    ), renewed AS (
        UPDATE deployed_secrets SET unseen_since = CASE WHEN NOT $5 THEN plumbline_now() END
        WHERE id = ANY ($4) AND unseen_since IS NOT NULL
    )
    DELETE FROM deployed_secrets WHERE id = ANY ($6)";

pub(crate) async fn keep(
    query: &impl Query,
    workspace: WorkspaceId,
    received: &Received,
) -> Result<(), DbError> {
    let Received { ids, sealed, known, dropped, is_apply } = received;
    let params: [&dyn Param; 6] = [&workspace, ids, sealed, known, is_apply, dropped];
    query.execute(KEEP, &params).await.map(drop)
}

const MARK: &str = "
    UPDATE deployed_secrets SET unseen_since = CASE WHEN id <> ALL ($1) THEN plumbline_now() END
    WHERE id = ANY ($1) AND unseen_since IS NOT NULL OR id = ANY ($2) AND unseen_since IS NULL";

/// Records which values a state contains, and which it lacks.
pub(crate) async fn mark(query: &impl Query, present: &[Uuid], absent: &[Uuid]) -> Result<(), DbError> {
    query.execute(MARK, &[&present, &absent]).await.map(drop)
}

// The conditions on the key select the index `blobs_run_artifacts`. Plan files and working directories are deleted when
// their run ends. An errored state stays, because it may be the only record of what an apply created.
macro_rules! expired_copies {
    () => {
        " FROM blobs b
        WHERE b.key LIKE 'runs/%' AND b.key NOT LIKE 'runs/%/logs/%' AND split_part(b.key, '/', 5) = kinds.name
          AND b.created_at <= (SELECT plumbline_now()) - make_interval(secs => $1)
          AND (SELECT r.completed_at FROM artifacts a JOIN runs r ON r.id = a.run_id WHERE a.blob_id = b.id)
              <= (SELECT plumbline_now()) - make_interval(secs => $1) "
    };
}
const COPY_KINDS: &[&str] = &["plan_json", "outputs"];

const DELETE_COPIES: &str = concat!(
    "WITH due AS (SELECT id FROM unnest($2::text[]) kinds (name), LATERAL (SELECT b.id",
    expired_copies!(),
    "ORDER BY b.created_at LIMIT $3 FOR UPDATE OF b SKIP LOCKED) copies),
    artifact AS (DELETE FROM artifacts WHERE blob_id = ANY (ARRAY(SELECT id FROM due)))
    DELETE FROM blobs WHERE id = ANY (ARRAY(SELECT id FROM due))"
);

/// Deletes the unredacted artifacts of runs that ended at least `age` ago, up to `limit` of each kind.
pub(crate) async fn delete_copies(query: &impl Query, age: Duration, limit: i64) -> Result<u64, DbError> {
    query.execute(DELETE_COPIES, &[&age.as_secs_f64(), &COPY_KINDS, &limit]).await
}

const COUNT_COPIES: &str = concat!(
    "SELECT count(*), coalesce(sum(size_bytes), 0)::bigint FROM unnest($2::text[]) kinds (name),
    LATERAL (SELECT coalesce(b.stored_bytes, b.size_bytes) AS size_bytes",
    expired_copies!(),
    ") copies"
);

/// The number and total bytes of the unredacted artifacts of runs that ended at least `age` ago.
pub(crate) async fn count_copies(query: &impl Query, age: Duration) -> Result<(i64, i64), DbError> {
    let row = query.query_one(COUNT_COPIES, &[&age.as_secs_f64(), &COPY_KINDS]).await?;
    Ok((row.get(0), row.get(1)))
}

const EXPIRE: &str = "
    DELETE FROM deployed_secrets WHERE id = ANY (ARRAY(
        SELECT id FROM deployed_secrets WHERE unseen_since <= (SELECT plumbline_now()) - make_interval(secs => $1)
        ORDER BY unseen_since LIMIT $2 FOR UPDATE SKIP LOCKED))";

/// Deletes values that have not been deployed for `age`, and returns their number.
pub(crate) async fn expire(query: &impl Query, age: Duration, limit: i64) -> Result<u64, DbError> {
    query.execute(EXPIRE, &[&age.as_secs_f64(), &limit]).await
}
