//! SQL of the encrypted secret values that a workspace keeps for redaction.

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

const EXPIRE: &str = "
    DELETE FROM deployed_secrets WHERE id = ANY (ARRAY(
        SELECT id FROM deployed_secrets WHERE unseen_since <= (SELECT plumbline_now()) - make_interval(secs => $1)
        ORDER BY unseen_since LIMIT $2 FOR UPDATE SKIP LOCKED))";

/// Deletes values that have not been deployed for `age`, and returns their number.
pub(crate) async fn expire(query: &impl Query, age: Duration, limit: i64) -> Result<u64, DbError> {
    query.execute(EXPIRE, &[&age.as_secs_f64(), &limit]).await
}
