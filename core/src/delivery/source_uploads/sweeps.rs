//! Expires uploads that no run needs any more. A trigger records their staged objects and archives for removal.

use std::time::Duration;

use super::store;
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::formats::ids::{SourceUploadId, WorkspaceId};
use crate::platform::access::Scope;
use crate::platform::{config, sweep_failures};
use crate::targets::workspaces;

/// Uploads that one sweep reviews.
const BATCH: i64 = 300;

/// Returns how many uploads were retired.
pub(crate) async fn expire(deps: &Deps) -> Result<usize, RunError> {
    let conn = deps.db.conn().await?;
    let age = config::service::run_secret_age(&conn, &deps.limits).await?;
    let due = store::due(&conn, sweep_failures::limit(BATCH)).await?;
    drop(conn);
    let mut retired = 0;
    for (id, workspace) in due {
        let work = Box::pin(review(deps, id, workspace, age));
        retired += sweep_failures::attempt(format!("upload {id}"), work).await.map_or(0, usize::from);
    }
    Ok(retired)
}

/// Returns whether the upload was retired.
async fn review(
    deps: &Deps,
    id: SourceUploadId,
    workspace: WorkspaceId,
    age: Duration,
) -> Result<bool, RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    workspaces::service::lock(&tx, Scope::All, workspace).await?;
    let is_kept = store::review(&tx, id, age).await?;
    if !is_kept {
        store::retire(&tx, id).await?;
    }
    tx.commit().await?;
    Ok(!is_kept)
}
