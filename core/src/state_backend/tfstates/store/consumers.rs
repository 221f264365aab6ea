//! SQL of `state_consumers`, and of the shared versions that an attempt reads.

use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, ExecutorId, RunId, StateVersionId, UserId, WorkspaceId};
use crate::platform::db::{DbError, Query, Tx};
use crate::state_backend::tfstates::StateConsumer;

const LIST: &str = "
    SELECT c.consumer_id, w.name FROM state_consumers c JOIN workspaces w ON w.id = c.consumer_id
    WHERE c.workspace_id = $1 ORDER BY w.name, w.id";

pub(in crate::state_backend::tfstates) async fn list_consumers(
    query: &impl Query,
    workspace: WorkspaceId,
) -> Result<Vec<StateConsumer>, DbError> {
    let rows = query.query(LIST, &[&workspace]).await?;
    Ok(rows.iter().map(|row| StateConsumer { workspace_id: row.get(0), name: row.get(1) }).collect())
}

const REPLACE: &str = "
    WITH gone AS (
        DELETE FROM state_consumers WHERE workspace_id = $2 AND consumer_id <> ALL ($3)
    ), known AS (
        SELECT id FROM workspaces WHERE business_unit_id = $1 AND id = ANY ($3)
    ), added AS (
        INSERT INTO state_consumers (business_unit_id, workspace_id, consumer_id, created_by)
        SELECT $1, $2, id, $4 FROM known ON CONFLICT DO NOTHING
    )
    SELECT count(*) FROM known";

/// Makes the list what it shall be. Returns how many of the workspaces the unit has. The caller holds the row of the
/// workspace whose list it is.
pub(in crate::state_backend::tfstates) async fn replace_consumers(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    workspace: WorkspaceId,
    consumers: &[WorkspaceId],
    by: Option<UserId>,
) -> Result<i64, DbError> {
    let consumers: Vec<uuid::Uuid> = consumers.iter().map(|id| id.0).collect();
    Ok(tx.query_one(REPLACE, &[&unit, &workspace, &consumers, &by]).await?.get(0))
}

const SHARES_WITH_UNIT: &str = "SELECT 1 FROM workspaces WHERE id = $1 AND shares_outputs_with_unit";

pub(in crate::state_backend::tfstates) async fn shares_with_unit(
    query: &impl Query,
    workspace: WorkspaceId,
) -> Result<bool, DbError> {
    Ok(query.query_opt(SHARES_WITH_UNIT, &[&workspace]).await?.is_some())
}

const SHARE_WITH_UNIT: &str =
    "UPDATE workspaces SET shares_outputs_with_unit = $2 WHERE id = $1 AND shares_outputs_with_unit <> $2";

/// Returns whether the setting changed.
pub(in crate::state_backend::tfstates) async fn share_with_unit(
    tx: &Tx<'_>,
    workspace: WorkspaceId,
    is_shared: bool,
) -> Result<bool, DbError> {
    Ok(tx.execute(SHARE_WITH_UNIT, &[&workspace, &is_shared]).await? == 1)
}

// The workspaces of unit $1 that share their outputs with $2. A workspace from a pull request counts as part of the unit
// once an admin has confirmed it, or a rule's workspace has been accepted.
macro_rules! producers {
    () => {
        "(SELECT workspace_id FROM state_consumers WHERE business_unit_id = $1 AND consumer_id = $2
          UNION SELECT w.id FROM workspaces w JOIN workspaces reader USING (business_unit_id)
          WHERE business_unit_id = $1 AND w.shares_outputs_with_unit AND w.id <> $2
            AND reader.id = $2 AND reader.proposed_with IS NULL AND NOT reader.is_unconfirmed) p"
    };
}

const SHARED_HEADS: &str = concat!(
    "SELECT t.head_version_id FROM ",
    producers!(),
    " JOIN tfstates t USING (workspace_id) WHERE t.head_version_id IS NOT NULL ORDER BY workspace_id"
);

/// The latest versions of the workspaces that share their outputs with a consumer.
pub(in crate::state_backend::tfstates) async fn list_shared_heads(
    query: &impl Query,
    unit: BusinessUnitId,
    consumer: WorkspaceId,
) -> Result<Vec<StateVersionId>, DbError> {
    Ok(query.query(SHARED_HEADS, &[&unit, &consumer]).await?.iter().map(|row| row.get(0)).collect())
}

const SET_PINNED: &str = "UPDATE executors SET shared_version_ids = $2 WHERE id = $1";

pub(in crate::state_backend::tfstates) async fn set_pinned(
    query: &impl Query,
    executor: ExecutorId,
    versions: &[uuid::Uuid],
) -> Result<(), DbError> {
    query.execute(SET_PINNED, &[&executor, &versions]).await.map(drop)
}

/// Which version of a workspace an attempt has the sensitive outputs of.
#[derive(Clone, Copy)]
pub(in crate::state_backend::tfstates) enum Pinned {
    /// Its executor has not requested them, so it cannot redact them.
    NotAsked,
    Nothing,
    Version(StateVersionId),
}

const FIND_PINNED: &str = "
    SELECT e.shared_version_ids IS NOT NULL,
           (SELECT v.id FROM state_versions v WHERE v.id = ANY (e.shared_version_ids) AND v.workspace_id = $2)
    FROM executors e WHERE e.id = $1";

pub(in crate::state_backend::tfstates) async fn find_pinned(
    query: &impl Query,
    executor: ExecutorId,
    workspace: WorkspaceId,
) -> Result<Pinned, DbError> {
    let row = query.query_opt(FIND_PINNED, &[&executor, &workspace]).await?;
    Ok(match row.map(|row| (row.get::<_, bool>(0), row.get::<_, Option<StateVersionId>>(1))) {
        Some((true, Some(version))) => Pinned::Version(version),
        Some((true, None)) => Pinned::Nothing,
        Some((false, _)) | None => Pinned::NotAsked,
    })
}

const IS_SHARED: &str = concat!("SELECT 1 FROM ", producers!(), " WHERE workspace_id = $3");

pub(in crate::state_backend::tfstates) async fn is_shared(
    query: &impl Query,
    unit: BusinessUnitId,
    workspace: WorkspaceId,
    consumer: WorkspaceId,
) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_SHARED, &[&unit, &consumer, &workspace]).await?.is_some())
}

const ADD_READ: &str = "
    INSERT INTO shared_reads (run_id, workspace_id, version_id, outputs_sha256) VALUES ($1, $2, $3, $4)
    ON CONFLICT (run_id, workspace_id) DO UPDATE SET is_from_backend = false";

/// Keeps the first read, because a later one during the apply does not renew the plan.
pub(in crate::state_backend::tfstates) async fn add_shared_read(
    query: &impl Query,
    run: RunId,
    (workspace, version): (WorkspaceId, StateVersionId),
    outputs: Sha256Digest,
) -> Result<(), DbError> {
    query.execute(ADD_READ, &[&run, &workspace, &version, &outputs.0.as_slice()]).await.map(drop)
}

const ADD_BACKEND_READ: &str = "
    INSERT INTO shared_reads (run_id, workspace_id, version_id, outputs_sha256, is_from_backend)
    VALUES ($1, $2, $3, $4, true) ON CONFLICT DO NOTHING";

/// Records a read that Plumbline did not serve. `version` is the workspace's current one.
pub(in crate::state_backend::tfstates) async fn add_backend_read(
    query: &impl Query,
    run: RunId,
    (workspace, version): (WorkspaceId, Option<StateVersionId>),
    outputs: Sha256Digest,
) -> Result<(), DbError> {
    let version = version.unwrap_or(StateVersionId(uuid::Uuid::nil()));
    query.execute(ADD_BACKEND_READ, &[&run, &workspace, &version, &outputs.0.as_slice()]).await.map(drop)
}

const MAY_HAVE_READERS: &str = "
    SELECT 1 FROM workspaces w JOIN tfstates t ON t.workspace_id = w.id
    WHERE w.id = $1 AND (w.state_mode = 'external' OR t.adopted_from IS NOT NULL OR w.shares_outputs_with_unit
                         OR EXISTS (SELECT 1 FROM state_consumers c WHERE c.workspace_id = w.id))";

/// Whether the workspace shares its outputs, or has or had a backend in which other runs can read them.
pub(in crate::state_backend::tfstates) async fn may_have_readers(
    query: &impl Query,
    workspace: WorkspaceId,
) -> Result<bool, DbError> {
    Ok(query.query_opt(MAY_HAVE_READERS, &[&workspace]).await?.is_some())
}

const SET_DIGEST: &str = "UPDATE state_versions SET outputs_sha256 = $2 WHERE id = $1";

pub(in crate::state_backend::tfstates) async fn set_outputs_digest(
    query: &impl Query,
    version: StateVersionId,
    outputs: Sha256Digest,
) -> Result<(), DbError> {
    query.execute(SET_DIGEST, &[&version, &outputs.0.as_slice()]).await.map(drop)
}
