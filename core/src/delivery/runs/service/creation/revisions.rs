//! The code of a new run: a branch, a commit or an upload.

use super::Origin;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::store::deployments::{self, Code};
use crate::delivery::runs::store::ordered;
use crate::delivery::runs::{NewRun, RunError};
use crate::formats::protocol::RunCommand;
use crate::formats::uploads;
use crate::platform::db::Query;
use crate::targets::workspaces::{NewWorkspace, Workspace};

/// A destroy that names no code uses the code that was applied last, because it may have been deleted since. So does a drift
/// check of a workspace without a repository. The catalog pins the versions of its own modules.
pub(super) async fn choose(
    query: &impl Query,
    workspace: &Workspace,
    new: &NewRun,
    origin: &Origin<'_>,
) -> Result<Code, RunError> {
    if new.upload.is_some() {
        return Ok(Code { branch: uploads::BRANCH.to_owned(), commit: None, upload: new.upload });
    }
    let lacks_repository = workspace.repo_url.is_empty();
    let is_open = new.branch.is_none() && origin.commit.is_none() && origin.source != Source::Instance;
    if (new.command == RunCommand::Destroy || (new.command == RunCommand::Drift && lacks_repository))
        && is_open
        && let Some(code) = deployments::find_last_code(query, workspace.id).await?
    {
        return Ok(code);
    }
    if lacks_repository {
        let reason = "has no repository; upload the code with `plumb run plan --local-dir` or `plumb run apply --local-dir`";
        return Err(RunError::Invalid { field: "workspace".into(), reason: reason.into() });
    }
    let applied = applied_module(query, workspace, origin.source).await?;
    let branch = new.branch.as_ref().unwrap_or(&applied.as_ref().unwrap_or(workspace).repo_ref);
    Ok(Code { branch: branch.clone(), commit: origin.commit.map(str::to_owned), upload: None })
}

/// The workspace of an instance with the code that was applied last, for a run that the instance did not order.
pub(crate) async fn applied_module(
    query: &impl Query,
    workspace: &Workspace,
    source: Source,
) -> Result<Option<Workspace>, RunError> {
    // The catalog's versions are tags.
    if source == Source::Instance || !workspace.repo_ref.starts_with("refs/tags/") {
        return Ok(None);
    }
    Ok(ordered::applied_in(query, workspace.id).await?.map(|module| {
        let NewWorkspace { repo_url, repo_ref, tf_working_dir, .. } =
            NewWorkspace::of_module(&module, &workspace.name);
        Workspace { repo_url, repo_ref, tf_working_dir, ..workspace.clone() }
    }))
}
