//! Replaces outdated evidence.

use super::store;
use crate::Deps;
use crate::platform::db::DbError;

const WORKSPACES_PER_SWEEP_MAX: u16 = 2_000;

/// Stores the evidence of the workspaces that are new or have changed. Returns how many.
#[plumbline_macros::boxed]
pub async fn refresh(deps: &Deps) -> Result<usize, DbError> {
    let mut conn = deps.db.conn().await?;
    if !store::is_due(&conn).await? {
        return Ok(0);
    }
    let tx = conn.begin().await?;
    // Without the lock, another refresh could delete a change that outdates a row which this one has not committed yet.
    if !store::try_lock(&tx).await? {
        return Ok(0);
    }
    store::discard(&tx).await?;
    let filled = store::fill(&tx, WORKSPACES_PER_SWEEP_MAX).await?;
    if filled == usize::from(WORKSPACES_PER_SWEEP_MAX) {
        store::keep_due(&tx).await?;
    }
    tx.commit().await?;
    Ok(filled)
}
