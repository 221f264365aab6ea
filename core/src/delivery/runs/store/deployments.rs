//! What the applies of a workspace have left.

use crate::delivery::runs::Run;
use crate::formats::ids::{SourceUploadId, WorkspaceId};
use crate::platform::db::{DbError, Query};

// A failed or targeted apply counts: it has written the state, too. A drift repair only repeats an earlier commit.
pub(crate) const LAST_APPLIED: &str = "
    SELECT branch, commit_sha, upload_id FROM runs
    WHERE workspace_id = $1 AND (commit_sha IS NOT NULL OR upload_id IS NOT NULL)
      AND (apply_begun_at IS NOT NULL OR status = 'applied') AND trigger_source <> 'drift_repair'
    ORDER BY id DESC LIMIT 1";

const HAS_UPLOAD: &str = "SELECT 1 FROM runs WHERE id = $1 AND upload_id = $2";

/// Whether the run uses the upload that was applied last.
pub(crate) async fn uses_last_applied_upload(query: &impl Query, run: &Run) -> Result<bool, DbError> {
    let last = query.query_opt(LAST_APPLIED, &[&run.workspace_id]).await?;
    let upload: Option<SourceUploadId> = last.and_then(|row| row.get("upload_id"));
    Ok(query.query_opt(HAS_UPLOAD, &[&run.id, &upload]).await?.is_some())
}

/// ID, name and environment of the deployed workspaces that depend on this one.
pub(crate) async fn deployed_dependents(
    query: &impl Query,
    workspace: WorkspaceId,
) -> Result<Vec<(WorkspaceId, String, String)>, DbError> {
    let rows = query
        .query("SELECT id, name, environment FROM workspaces WHERE $1 = ANY (depends_on)", &[&workspace])
        .await?;
    Ok(rows.iter().map(|row| (row.get(0), row.get(1), row.get(2))).collect())
}
