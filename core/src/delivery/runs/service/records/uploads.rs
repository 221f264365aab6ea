//! Whether a workspace still accepts the uploaded code of a run.

use crate::delivery::runs::RunError;
use crate::delivery::runs::store::{StoredRun, deployments};
use crate::delivery::source_uploads;
use crate::formats::protocol::RunPhase;
use crate::formats::uploads::UploadMode;
use crate::platform::db::Query;
use crate::targets::workspaces::Workspace;

/// Refuses new code if an admin has disallowed it for the phase since the run was created. Applied code can still be
/// checked, destroyed and repaired.
pub(crate) async fn check_allowed(
    query: &impl Query,
    run: &StoredRun,
    workspace: &Workspace,
    phase: RunPhase,
) -> Result<(), RunError> {
    let Some(upload) = run.upload_id else { return Ok(()) };
    if deployments::is_upload_applied(query, upload).await? {
        return Ok(());
    }
    let needed = if phase == RunPhase::Plan { UploadMode::Plan } else { UploadMode::Apply };
    source_uploads::service::require_mode(query, workspace, needed).await
}
