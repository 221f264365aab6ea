//! What is known of a workspace's drift: what the last good look has found, and whether that is in doubt.

use super::DriftStatus;
use crate::formats::ids::WorkspaceId;
use crate::platform::db::{DbError, Query as _, Tx};

const RECORD: &str = "
    UPDATE workspaces SET drift_status = $2, drift_checked_at = plumbline_now(), is_drift_stale = false WHERE id = $1";

/// Keeps what a good look has found. The caller holds the workspace's lock.
pub async fn record(tx: &Tx<'_>, id: WorkspaceId, found: DriftStatus) -> Result<(), DbError> {
    tx.execute(RECORD, &[&id, &found.as_str()]).await?;
    Ok(())
}

// Where nobody has looked, there is nothing to doubt.
const DOUBT: &str = "
    UPDATE workspaces SET is_drift_stale = true WHERE id = $1 AND drift_checked_at IS NOT NULL AND NOT is_drift_stale";

/// What the last good look has found stays, but may not hold any more.
pub async fn doubt(tx: &Tx<'_>, id: WorkspaceId) -> Result<(), DbError> {
    tx.execute(DOUBT, &[&id]).await?;
    Ok(())
}
