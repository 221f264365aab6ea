//! SQL of deletions.

use super::ForceMode;
use crate::formats::ids::InstanceId;
use crate::platform::db::{DbError, Query as _, Tx};

const RESTART: &str = "UPDATE instances SET failed_removals = 0, error = NULL, removal_mode = coalesce($2, removal_mode) WHERE id = $1";

pub(super) async fn restart(tx: &Tx<'_>, id: InstanceId, mode: Option<ForceMode>) -> Result<(), DbError> {
    tx.execute(RESTART, &[&id, &mode.map(ForceMode::as_str)]).await.map(drop)
}

const HAS_TASK: &str =
    "SELECT EXISTS (SELECT 1 FROM tasks WHERE subject_id = $1 AND kind = 'instance_deprovision')";

pub(super) async fn has_task(tx: &Tx<'_>, id: InstanceId) -> Result<bool, DbError> {
    Ok(tx.query_one(HAS_TASK, &[&id]).await?.get(0))
}

const SET_BEGUN: &str = "UPDATE instances SET removal_begun = $2 WHERE id = $1";

/// Whether an uninstall may have removed something.
pub(super) async fn set_begun(tx: &Tx<'_>, id: InstanceId, is_begun: bool) -> Result<(), DbError> {
    tx.execute(SET_BEGUN, &[&id, &is_begun]).await.map(drop)
}

const FAILED: &str = "
    UPDATE instances SET failed_removals = failed_removals + 1, status_changed_at = plumbline_now(), error = $2
    WHERE id = $1 AND status = 'deleting' RETURNING failed_removals = 1";

/// A deletion task has failed permanently, and the next one starts later. Returns whether it was the first.
pub(super) async fn failed(tx: &Tx<'_>, id: InstanceId, error: &str) -> Result<bool, DbError> {
    Ok(tx.query_opt(FAILED, &[&id, &error]).await?.is_some_and(|row| row.get(0)))
}

// Not in the lifecycle graph, which would let any report move a deleting instance back.
const CANCEL: &str = "
    UPDATE instances SET status = CASE WHEN was_ready THEN 'ready' ELSE 'failed' END, status_changed_at = plumbline_now(),
        error = CASE WHEN NOT was_ready THEN 'it was not ready when its deletion was requested' END,
        failed_removals = 0, removal_mode = NULL, installed_digest = CASE WHEN NOT $2 THEN installed_digest END
    WHERE id = $1 AND status = 'deleting' RETURNING was_ready AND installed_digest IS NULL";

/// Returns whether the instance must be installed again.
pub(super) async fn cancel(tx: &Tx<'_>, id: InstanceId, may_lack_resources: bool) -> Result<bool, DbError> {
    Ok(tx.query_one(CANCEL, &[&id, &may_lack_resources]).await?.get(0))
}

const ERASE: &str = "UPDATE instances SET endpoint = NULL, outputs_sealed = NULL, secrets_sealed = NULL, error = NULL WHERE id = $1";

/// Erases the endpoint, outputs and generated secrets of a deleted instance.
pub(super) async fn erase_credentials(tx: &Tx<'_>, id: InstanceId) -> Result<(), DbError> {
    tx.execute(ERASE, &[&id]).await.map(drop)
}
