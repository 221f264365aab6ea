//! Deletes staged objects, and archives that no run needs any more.
//!
//! An upload is expired before its archive is deleted, and retired afterwards, so an interrupted sweep leaves no object behind.

use super::model::{key, staging_key};
use super::store;
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::platform::access::Scope;
use crate::platform::config;
use crate::targets::workspaces;

/// Uploads that one sweep reviews.
const BATCH: i64 = 300;

/// Returns how many uploads were retired.
pub(crate) async fn expire(deps: &Deps) -> Result<usize, RunError> {
    let conn = deps.db.conn().await?;
    let age = config::service::run_secret_age(&conn, &deps.limits).await?;
    let due = store::due(&conn, BATCH).await?;
    drop(conn);
    let mut retired = 0;
    for (id, workspace, is_staged) in due {
        if is_staged {
            deps.blobs.delete(&staging_key(id)).await?;
        }
        let mut conn = deps.db.conn().await?;
        let tx = conn.begin().await?;
        workspaces::service::lock(&tx, Scope::All, workspace).await?;
        let is_kept = store::review(&tx, id, age).await?;
        tx.commit().await?;
        drop(conn);
        if !is_kept {
            deps.blobs.delete(&key(id)).await?;
            store::retire(&deps.db.conn().await?, id).await?;
            retired += 1;
        }
    }
    Ok(retired)
}
