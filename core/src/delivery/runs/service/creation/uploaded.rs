//! Runs of uploaded code.

use crate::delivery::runs::origin::author;
use crate::delivery::runs::store::StoredRun;
use crate::delivery::runs::{NewRun, RunError};
use crate::delivery::source_uploads;
use crate::formats::ids::SourceUploadId;
use crate::formats::protocol::RunCommand;
use crate::formats::uploads::UploadMode;
use crate::platform::access::Ctx;
use crate::platform::db::Query;
use crate::platform::grants::{self, Operation};
use crate::targets::workspaces::Workspace;

/// Refuses a request that cannot use an upload.
pub(super) fn validate(new: &NewRun) -> Result<(), RunError> {
    let invalid = |reason: &str| RunError::Invalid { field: "upload_id".into(), reason: reason.into() };
    if new.branch.is_some() {
        return Err(invalid("cannot be combined with branch"));
    }
    if new.command == RunCommand::Drift {
        return Err(invalid("cannot be used for a drift check; start a plan"));
    }
    Ok(())
}

/// Refuses unless the caller may start a run of the upload. Returns the uploader as an author of that run.
pub(crate) async fn admit(
    query: &impl Query,
    ctx: &Ctx,
    workspace: &Workspace,
    upload: SourceUploadId,
    command: RunCommand,
) -> Result<Vec<String>, RunError> {
    // Even to plan: the code reads the workspace's secrets, state and credentials, and nobody has reviewed it.
    grants::service::require::<RunError>(query, ctx, workspace.id, Operation::Apply).await?;
    let needed = if command.mutates() { UploadMode::Apply } else { UploadMode::Plan };
    source_uploads::service::require_accepted(query, workspace, needed).await?;
    let uploader = source_uploads::service::get_usable(query, workspace, upload).await?.uploaded_by;
    Ok(Vec::from_iter(uploader.is_some().then(|| author(uploader))))
}

/// The upload that a repetition or promotion of the run uses. A drift check always uses the code that was applied last.
pub(crate) fn reused(run: &StoredRun) -> Option<SourceUploadId> {
    run.upload_id.filter(|_| run.run.command != RunCommand::Drift)
}
