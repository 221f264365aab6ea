//! SQL of a workspace's drift status.

use chrono::{DateTime, Utc};

use super::DriftStatus;
use crate::formats::ids::WorkspaceId;
use crate::platform::db::{DbError, Query as _, Tx};

const RECORD: &str = "
    UPDATE workspaces SET drift_status = $2, drift_checked_at = coalesce($3, plumbline_now()), is_drift_stale = false
    WHERE id = $1";

/// Keeps what a good look has found. The caller holds the workspace's lock.
pub async fn record(tx: &Tx<'_>, id: WorkspaceId, found: DriftStatus) -> Result<(), DbError> {
    record_at(tx, id, found, None).await
}

/// [`record`] for a status that was determined at an earlier time; `None` is now.
pub(crate) async fn record_at(
    tx: &Tx<'_>,
    id: WorkspaceId,
    found: DriftStatus,
    at: Option<DateTime<Utc>>,
) -> Result<(), DbError> {
    tx.execute(RECORD, &[&id, &found.as_str(), &at]).await?;
    Ok(())
}

const SET_STATUS: &str = "UPDATE workspaces SET drift_status = $2 WHERE id = $1 AND drift_status <> $2";

/// Changes the status without a new check. The caller holds the workspace's lock.
pub(crate) async fn set_status(tx: &Tx<'_>, id: WorkspaceId, status: DriftStatus) -> Result<(), DbError> {
    tx.execute(SET_STATUS, &[&id, &status.as_str()]).await.map(drop)
}

// Where nobody has looked, there is nothing to doubt.
const DOUBT: &str = "
    UPDATE workspaces SET is_drift_stale = true WHERE id = $1 AND drift_checked_at IS NOT NULL AND NOT is_drift_stale";

/// What the last good look has found stays, but may not hold any more.
pub async fn doubt(tx: &Tx<'_>, id: WorkspaceId) -> Result<(), DbError> {
    tx.execute(DOUBT, &[&id]).await?;
    Ok(())
}
