//! Opens a repository's Git remote and forge API for a task in `outbound`.

use super::{Repository, moves};
use crate::Deps;
use crate::formats::git_secrets::GitSecret;
use crate::formats::ids::GitCredentialId;
use crate::formats::repositories::RepoUrl;
use crate::platform::adapters::{GitError, GitLogin};
use crate::platform::db::DbError;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};
use crate::targets::forges::{self, Forge, ForgeError};
use crate::targets::git_credentials::uses::{self, Opened, UsedBy};
use crate::targets::git_credentials::{self, GitCredentialError, forge_apis};

/// One task's access to one repository.
#[derive(Clone, Copy)]
pub(crate) struct Access<'a> {
    pub(crate) deps: &'a Deps,
    pub(crate) task: &'a ClaimedTask,
    pub(crate) repository: &'a Repository,
    /// Whether the use of a credential is written to the audit log.
    pub(crate) is_audited: bool,
    /// Whether the last sync found another repository at this one's path.
    pub(crate) is_replaced: bool,
}

/// A forge's API and the credential that it is called with.
pub(crate) struct Client {
    pub(crate) forge: Box<dyn Forge>,
    pub(crate) credential: GitCredentialId,
    pub(crate) is_app: bool,
}

impl Access<'_> {
    /// The repository's URL and the unit's login for it.
    pub(crate) async fn git(&self) -> Result<(RepoUrl, Option<GitLogin>), GitError> {
        let url = self.url().map_err(GitError::Refused)?;
        let found = async {
            let found =
                uses::find(&self.deps.db.conn().await?, self.deps, self.repository.business_unit_id, &url)
                    .await?;
            self.record(found.as_slice()).await?;
            Ok(found)
        };
        let login =
            match found.await.map_err(|error| unusable(error, GitError::Unavailable, GitError::Refused))? {
                Some(opened) => Some(git_credentials::tasks::log_in(self.deps, opened).await?),
                None => None,
            };
        Ok((url, login))
    }

    /// The forge's API, unless its credential is paused for a rate limit or another repository has taken the path.
    pub(crate) async fn forge(&self) -> Result<Client, ForgeError> {
        if self.is_replaced {
            return Err(ForgeError::Refused(moves::replaced_error(self.repository)));
        }
        let (credential, url) = self.api_credential().await?;
        self.connect(&credential, &url).await
    }

    /// The credential for the forge's API, and the repository's HTTP(S) URL at its host.
    pub(crate) async fn api_credential(&self) -> Result<(Opened, RepoUrl), ForgeError> {
        let Repository { business_unit_id: unit, api_credential_id: named, .. } = *self.repository;
        let url = self.url().map_err(ForgeError::Refused)?;
        let found = async {
            let conn = self.deps.db.conn().await?;
            let Some((opened, url)) = forge_apis::find(&conn, self.deps, unit, &url, named).await? else {
                return Ok(None);
            };
            let pause = forge_apis::paused_for(&conn, opened.shown.id).await?;
            drop(conn);
            if pause.is_none() {
                self.record(std::slice::from_ref(&opened)).await?;
            }
            Ok(Some((opened, url, pause)))
        };
        match found.await.map_err(|error| unusable(error, ForgeError::Unavailable, ForgeError::Refused))? {
            None => Err(ForgeError::Refused(
                "no Git credential can call the Git host's API; add a token or a GitHub App for the repository's host".into(),
            )),
            Some((_, _, Some(pause))) => Err(ForgeError::RateLimited(pause)),
            Some((opened, url, None)) => Ok((opened, url)),
        }
    }

    pub(crate) async fn connect(&self, credential: &Opened, url: &RepoUrl) -> Result<Client, ForgeError> {
        let connected = forges::connect(self.deps, self.repository.forge, url, &credential.secret).await;
        let forge = pause_if_limited(self.deps, credential.shown.id, connected).await?;
        let is_app = matches!(credential.secret, GitSecret::GithubApp(_));
        Ok(Client { forge, credential: credential.shown.id, is_app })
    }

    fn url(&self) -> Result<RepoUrl, String> {
        RepoUrl::parse(&self.repository.url, self.deps.local_repos())
            .map_err(|reason| format!("url: {reason}"))
    }

    async fn record(&self, opened: &[Opened]) -> Result<(), GitCredentialError> {
        if self.is_audited && !opened.is_empty() {
            let mut conn = self.deps.db.conn().await?;
            let tx = conn.begin().await?;
            uses::record(&tx, opened, UsedBy::Task(self.task.lease.task_id), &self.repository.url).await?;
            tx.commit().await?;
        }
        Ok(())
    }
}

impl Client {
    /// Passes on the result of calls, and pauses the credential for every task if they hit a rate limit.
    pub(crate) async fn settle<T>(
        &self,
        deps: &Deps,
        result: Result<T, ForgeError>,
    ) -> Result<T, ForgeError> {
        pause_if_limited(deps, self.credential, result).await
    }
}

/// How a task fails for a forge error. A rate limit costs no attempt.
pub(crate) fn failure(error: &ForgeError) -> FailedAttempt {
    match error {
        ForgeError::RateLimited(pause) => FailedAttempt::Postponed(error.to_string(), *pause),
        ForgeError::Unavailable(why) => FailedAttempt::Retry(why.clone()),
        ForgeError::NotFound(why) | ForgeError::Refused(why) => FailedAttempt::Permanent(why.clone()),
    }
}

/// A database error between forge calls.
pub(crate) fn interrupted(error: DbError) -> ForgeError {
    ForgeError::Unavailable(crate::platform::tasks::service::database(error).why().to_owned())
}

async fn pause_if_limited<T>(
    deps: &Deps,
    id: GitCredentialId,
    result: Result<T, ForgeError>,
) -> Result<T, ForgeError> {
    let pause = match result {
        Err(ForgeError::RateLimited(pause)) => pause,
        other => return other,
    };
    forge_apis::pause(&deps.db.conn().await.map_err(interrupted)?, id, pause).await.map_err(interrupted)?;
    Err(ForgeError::RateLimited(pause))
}

fn unusable<E>(error: GitCredentialError, passing: fn(String) -> E, lasting: fn(String) -> E) -> E {
    match error {
        GitCredentialError::Db(error) => passing(interrupted(error).to_string()),
        other => lasting(format!("the Git credential cannot be used: {other}")),
    }
}
