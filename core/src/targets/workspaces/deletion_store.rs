//! SQL of deleting a workspace.

use crate::formats::ids::{RunId, StateStoreId, StateVersionId, WorkspaceId};
use crate::platform::db::{DbError, Query, Tx, from_row};

const LOCK_STATE: &str = "SELECT 1 FROM tfstates WHERE workspace_id = $1 FOR UPDATE";

/// Keeps writes and locks of the state away until the transaction ends.
pub(super) async fn lock_state(tx: &Tx<'_>, id: WorkspaceId) -> Result<(), DbError> {
    tx.query_opt(LOCK_STATE, &[&id]).await?;
    Ok(())
}

/// What stands against deleting a workspace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct DeletionFacts {
    pub state_locked: bool,
    /// Whether an instance that somebody still wants lives in it.
    pub is_of_instance: bool,
    pub running: Option<RunId>,
    pub head: Option<StateObject>,
}

/// The newest state, as an object in the store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct StateObject {
    pub version_id: StateVersionId,
    pub key: String,
    /// `None`: in the platform's own store.
    pub store_id: Option<StateStoreId>,
    pub opaque: bool,
}

/// `None` if the workspace is gone. `ended` are the words of the statuses in which nothing runs any more.
pub(super) async fn deletion_facts(
    query: &impl Query,
    id: WorkspaceId,
    ended: &[&str],
) -> Result<Option<DeletionFacts>, DbError> {
    let row = query.query_opt(include_str!("sql/deletion_facts.sql"), &[&id, &ended]).await?;
    Ok(row.map(|row| {
        from_row!(DeletionFacts {
            state_locked: row.get("locked"),
            is_of_instance,
            running,
            head: row.get::<_, Option<StateVersionId>>("head_id").map(|version_id| StateObject {
                version_id,
                key: row.get("head_key"),
                store_id: row.get("head_store_id"),
                opaque: row.get("head_opaque"),
            }),
            ..row
        })
    }))
}

const LAST_STATE: &str = "
    SELECT key, store_id FROM (
        SELECT v.key, v.store_id, v.serial, true AS is_current
        FROM tfstates t JOIN state_versions v ON v.id = t.head_version_id WHERE t.workspace_id = $1
        UNION ALL
        SELECT key, store_id, serial, false FROM quarantined_states WHERE workspace_id = $1 AND resolved_at IS NULL) AS states
    ORDER BY serial DESC NULLS LAST, is_current DESC, key DESC LIMIT 1";

/// The key and store of the current state, or of an unresolved quarantined one with a higher serial.
pub(super) async fn last_state(
    query: &impl Query,
    id: WorkspaceId,
) -> Result<Option<(String, Option<StateStoreId>)>, DbError> {
    Ok(query.query_opt(LAST_STATE, &[&id]).await?.map(|row| (row.get(0), row.get(1))))
}

const APPROVAL_RULES: &str = "SELECT name FROM approval_rules WHERE workspace_id = $1 ORDER BY name";

/// Names of the approval rules that are deleted with the workspace.
pub(super) async fn approval_rules(query: &impl Query, id: WorkspaceId) -> Result<Vec<String>, DbError> {
    Ok(query.query(APPROVAL_RULES, &[&id]).await?.iter().map(|row| row.get(0)).collect())
}

// A long history of runs takes more than the role's 10 seconds. On AWS, a request ends after 30.
const TIMEOUT_SECONDS: u64 = 25;
const DELETE: &str = "DELETE FROM workspaces WHERE id = $1";

pub(super) async fn delete(tx: &Tx<'_>, id: WorkspaceId) -> Result<(), DbError> {
    tx.set_timeout(TIMEOUT_SECONDS).await?;
    tx.execute(DELETE, &[&id]).await?;
    Ok(())
}
