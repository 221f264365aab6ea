//! Whether a workspace still accepts the uploaded code of a run.

use crate::delivery::runs::RunError;
use crate::delivery::runs::store::StoredRun;
use crate::delivery::source_uploads;
use crate::formats::protocol::RunPhase;
use crate::formats::uploads::UploadMode;
use crate::platform::db::Query;
use crate::targets::workspaces::Workspace;

const WAS_APPLIED: &str = "SELECT EXISTS (SELECT 1 FROM runs WHERE upload_id = $1 AND (apply_begun_at IS NOT NULL OR status = 'applied'))";

/// Refuses new code if an admin has disallowed it for the phase since the run was created. Applied code can still be
/// checked, destroyed and repaired.
pub(crate) async fn check_allowed(
    query: &impl Query,
    run: &StoredRun,
    workspace: &Workspace,
    phase: RunPhase,
) -> Result<(), RunError> {
    let Some(upload) = run.upload_id else { return Ok(()) };
    let was_applied: bool = query.query_one(WAS_APPLIED, &[&upload]).await?.get(0);
    if was_applied {
        return Ok(());
    }
    let needed = if phase == RunPhase::Plan { UploadMode::Plan } else { UploadMode::Apply };
    source_uploads::service::require_mode(query, workspace, needed).await
}
