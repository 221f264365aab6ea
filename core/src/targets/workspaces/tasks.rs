//! What queued tasks about workspaces do.

use serde_json::{Value, json};

use super::{RepoUrl, service};
use crate::Deps;
use crate::platform::access::Scope;
use crate::platform::adapters::{Git, GitError};
pub(crate) use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};
use crate::targets::git_credentials;

/// Branches in a result. Nobody chooses among more.
const BRANCHES_MAX: usize = 1000;

/// Lists the branches of a workspace's repository: `{default_branch, branches, truncated}`.
#[plumbline_macros::boxed]
pub async fn branches(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let workspace = {
        let conn = deps.db.conn().await.map_err(database)?;
        service::find(&conn, Scope::One(task.business_unit_id), task.subject_id.into())
            .await
            .map_err(database)?
            .ok_or_else(|| FailedAttempt::Permanent("the workspace was deleted".into()))?
    };
    let repository = RepoUrl::parse(&workspace.repo_url, deps.local_repos())
        .map_err(|reason| FailedAttempt::Permanent(format!("repo_url: {reason}")))?;
    let login = git_credentials::tasks::login(deps, task, &repository).await?;
    let found = Git::new(deps).list_branches(&repository, login.as_ref()).await.map_err(git)?;
    let truncated = found.branches.len() > BRANCHES_MAX;
    let branches = &found.branches[..found.branches.len().min(BRANCHES_MAX)];
    Ok(json!({ "default_branch": found.default_branch, "branches": branches, "truncated": truncated }))
}

pub(crate) fn git(error: GitError) -> FailedAttempt {
    match error {
        GitError::Refused(why) | GitError::HostKey(why) => FailedAttempt::Permanent(why),
        GitError::Unavailable(why) => FailedAttempt::Retry(why),
    }
}
