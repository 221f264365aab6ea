//! What short tasks do with Git credentials: get a login for a repository, and test a credential.

use serde::Deserialize;
use serde_json::{Value, json};

use super::app_tokens::{self, AppTokenError};
use super::model::{TestOutcome, TestResult};
use super::uses::{self, Opened, UsedBy};
use super::{GitCredentialError, GitSecret, places};
use crate::Deps;
use crate::formats::ids::GitCredentialId;
use crate::platform::adapters::{Git, GitError, GitLogin};
use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};
use crate::targets::workspaces::RepoUrl;

#[derive(Deserialize)]
struct Payload {
    repo_url: String,
}

/// The unit's login for a repository; `None` if it has none.
pub(crate) async fn login(
    deps: &Deps,
    task: &ClaimedTask,
    repository: &RepoUrl,
) -> Result<Option<GitLogin>, FailedAttempt> {
    let unit = task.business_unit_id;
    let found = deps
        .db
        .transaction(async |tx| {
            let found = uses::find(tx, deps, unit, repository).await?;
            if let Some(opened) = &found {
                let used_by = UsedBy::Task(task.lease.task_id);
                uses::record(tx, std::slice::from_ref(opened), used_by, repository.as_str()).await?;
            }
            Ok::<_, GitCredentialError>(found)
        })
        .await
        .map_err(failed)?;
    let Some(opened) = found else { return Ok(None) };
    match log_in(deps, opened).await {
        Ok(login) => Ok(Some(login)),
        Err(GitError::Refused(why) | GitError::HostKey(why)) => Err(FailedAttempt::Permanent(why)),
        Err(GitError::Unavailable(why)) => Err(FailedAttempt::Retry(why)),
    }
}

const PUBLIC: &str =
    "the repository is public, so the token was not checked; test it with a private repository";

/// Looks at a repository with one credential: a [`TestResult`]. That it cannot be reached is a result, too.
#[plumbline_macros::boxed]
pub async fn test(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let payload: Payload = serde_json::from_value(task.payload.clone())
        .map_err(|_| FailedAttempt::Permanent("the task payload is invalid".into()))?;
    let repository = RepoUrl::parse(&payload.repo_url, deps.local_repos())
        .map_err(|reason| FailedAttempt::Permanent(format!("repo_url: {reason}")))?;
    let (unit, id) = (task.business_unit_id, GitCredentialId(task.subject_id));
    let found = deps
        .db
        .transaction(async |tx| {
            let found = uses::open_one(tx, deps, unit, id).await?;
            // It may have been edited since the test was asked for.
            let place = places::Place::of(&repository).filter(|place| uses::is_safe(deps, place));
            let found = found.filter(|opened| {
                let (transport, host, prefix) = uses::terms(&opened.shown);
                place.as_ref().is_some_and(|place| places::covers(transport, host, prefix, place))
            });
            if let Some(opened) = &found {
                let used_by = UsedBy::Task(task.lease.task_id);
                uses::record(tx, std::slice::from_ref(opened), used_by, repository.as_str()).await?;
            }
            Ok::<_, GitCredentialError>(found)
        })
        .await
        .map_err(failed)?;
    let opened = found.ok_or_else(|| {
        FailedAttempt::Permanent("the credential was deleted or no longer matches this repository".into())
    })?;
    let is_token = matches!(opened.secret, GitSecret::Token { .. });
    let looked = look(deps, opened, &repository).await;
    // Git sends a token only when the host asks for one.
    let is_public =
        looked.is_ok() && is_token && Git::new(deps).list_branches(&repository, None).await.is_ok();
    let (outcome, detail) = match looked {
        Ok(()) if is_public => (TestOutcome::Ok, PUBLIC.to_owned()),
        Ok(()) => (TestOutcome::Ok, "the repository is readable".to_owned()),
        Err(GitError::Refused(why)) => (TestOutcome::Refused, why),
        Err(GitError::HostKey(why)) => (TestOutcome::HostKeyMismatch, why),
        Err(GitError::Unavailable(why)) => (TestOutcome::Unreachable, why),
    };
    let mut result = json!(TestResult { outcome, detail, repo_url: repository.as_str().to_owned() });
    if is_public {
        result["is_public"] = true.into();
    }
    Ok(result)
}

async fn look(deps: &Deps, opened: Opened, repository: &RepoUrl) -> Result<(), GitError> {
    if let GitSecret::GithubApp(app) = &opened.secret {
        // A test must show that the key still works.
        app_tokens::cache::Installation::of(app).purge();
    }
    let login = log_in(deps, opened).await?;
    Git::new(deps).list_branches(repository, Some(&login)).await?;
    Ok(())
}

/// What Git can use. A GitHub App's token is reused or created now.
pub(crate) async fn log_in(deps: &Deps, opened: Opened) -> Result<GitLogin, GitError> {
    Ok(match opened.secret {
        GitSecret::Token { username, token } => GitLogin::Password { username, token: token.into() },
        GitSecret::SshKey { private_key, host_keys } => {
            GitLogin::Key { private_key: private_key.into(), host_keys }
        }
        GitSecret::GithubApp(app) => {
            let minted =
                app_tokens::reuse_or_mint(&app, deps.allow_private_addresses, &deps.private_networks).await;
            let token = minted.map_err(|error| match error {
                AppTokenError::Refused(why) => GitError::Refused(why),
                AppTokenError::Unavailable(why) => GitError::Unavailable(why),
            })?;
            GitLogin::Password { username: app_tokens::USERNAME.into(), token: token.into_text().into() }
        }
    })
}

fn failed(error: GitCredentialError) -> FailedAttempt {
    match error {
        GitCredentialError::Db(error) => database(error),
        other => FailedAttempt::Permanent(format!("the Git credential cannot be used: {other}")),
    }
}
