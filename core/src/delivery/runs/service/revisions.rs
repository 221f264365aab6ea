//! The code of a new run: a branch, a commit or an upload.

use super::{Origin, ordered};
use crate::delivery::runs::{NewRun, Run, RunError};
use crate::formats::ids::SourceUploadId;
use crate::formats::protocol::RunCommand;
use crate::formats::uploads;
use crate::platform::db::{DbError, Query};
use crate::targets::workspaces::Workspace;

pub(super) struct Code {
    pub(super) branch: String,
    /// `None` for the branch's tip, and for an upload.
    pub(super) commit: Option<String>,
    pub(super) upload: Option<SourceUploadId>,
}

// A failed or targeted apply counts: it has written the state, too. A drift repair only repeats an earlier commit.
const LAST_APPLIED: &str = "
    SELECT branch, commit_sha, upload_id FROM runs
    WHERE workspace_id = $1 AND (commit_sha IS NOT NULL OR upload_id IS NOT NULL)
      AND (apply_begun_at IS NOT NULL OR status = 'applied') AND trigger_source <> 'drift_repair'
    ORDER BY id DESC LIMIT 1";

/// A destroy that names no code uses the code that was applied last, because it may have been deleted since. So does a drift
/// check of a workspace without a repository. The catalog pins the versions of its own modules.
pub(super) async fn choose(
    query: &impl Query,
    workspace: &Workspace,
    new: &NewRun,
    origin: &Origin<'_>,
) -> Result<Code, RunError> {
    if origin.upload.is_some() {
        return Ok(Code { branch: uploads::BRANCH.to_owned(), commit: None, upload: origin.upload });
    }
    let lacks_repository = workspace.repo_url.is_empty();
    let is_open = new.branch.is_none() && origin.commit.is_none() && origin.source != ordered::SOURCE;
    if (new.command == RunCommand::Destroy || (new.command == RunCommand::Drift && lacks_repository))
        && is_open
        && let Some(row) = query.query_opt(LAST_APPLIED, &[&workspace.id]).await?
    {
        return Ok(Code {
            branch: row.get("branch"),
            commit: row.get("commit_sha"),
            upload: row.get("upload_id"),
        });
    }
    if lacks_repository {
        let reason = "has no repository; upload the code with `plumb run plan --local-dir` or `plumb run apply --local-dir`";
        return Err(RunError::Invalid { field: "workspace".into(), reason: reason.into() });
    }
    let branch = new.branch.as_ref().unwrap_or(&workspace.repo_ref);
    Ok(Code { branch: branch.clone(), commit: origin.commit.map(str::to_owned), upload: None })
}

const HAS_UPLOAD: &str = "SELECT 1 FROM runs WHERE id = $1 AND upload_id = $2";

/// Whether the run uses the upload that was applied last.
pub(super) async fn uses_last_applied_upload(query: &impl Query, run: &Run) -> Result<bool, DbError> {
    let last = query.query_opt(LAST_APPLIED, &[&run.workspace_id]).await?;
    let upload: Option<SourceUploadId> = last.and_then(|row| row.get("upload_id"));
    Ok(query.query_opt(HAS_UPLOAD, &[&run.id, &upload]).await?.is_some())
}
