//! The credentials with which the supervisor's Git clones one repository. The child never gets them.

use std::time::{Duration, Instant};

use plumbline_formats::git_access::app_tokens::{self, AppTokenError};
use plumbline_formats::git_access::places::{Place, best};
use plumbline_formats::git_secrets::{AppKey, GitSecret};
use plumbline_formats::protocol::{GitCredential, Source};
use plumbline_formats::repositories::{LocalRepos, RepoUrl, Transport};
use tokio::sync::Mutex;

use crate::error::StepError;

/// How long a GitHub App's token is reused. It is valid for an hour.
const TOKEN_REUSE: Duration = Duration::from_secs(20 * 60);

/// A name and a password.
pub(crate) struct Login {
    pub(crate) username: String,
    pub(crate) password: String,
}

/// A key for one host.
pub(crate) struct Key {
    pub(crate) private_key: String,
    pub(crate) host_keys: Vec<String>,
}

/// Everything that lets git in.
#[derive(Default)]
pub(crate) struct GitAccess {
    login: Option<Login>,
    key: Option<Key>,
    missing: Option<Missing>,
}

/// Why the repository's own credential could not be made ready.
struct Missing {
    is_passing: bool,
    why: String,
}

impl GitAccess {
    /// Opens what the bundle carries; tokens of GitHub Apps are made now. What fails is told by the step that needs it.
    pub(crate) async fn open(source: &Source) -> Self {
        let Some(repository) = RepoUrl::parse(&source.repo_url, LocalRepos::Allowed).ok() else {
            return Self::default();
        };
        let Some(place) = Place::of(&repository) else { return Self::default() };
        let mut access = Self::default();
        if let Some(credential) = best(&source.credentials, &place, terms)
            && let Err(missing) = access.add(credential, source).await
        {
            tracing::warn!(host = credential.host, why = missing.why, "a Git credential cannot be used");
            access.missing = Some(missing);
        }
        access
    }

    async fn add(&mut self, credential: &GitCredential, source: &Source) -> Result<(), Missing> {
        match &credential.secret {
            GitSecret::Token { username, token } => {
                self.login = Some(Login { username: username.clone(), password: token.clone() });
            }
            GitSecret::SshKey { private_key, host_keys } => {
                self.key = Some(Key { private_key: private_key.clone(), host_keys: host_keys.clone() });
            }
            GitSecret::GithubApp(app) => {
                let password = app_token(app, source).await.map_err(|error| Missing {
                    is_passing: matches!(error, AppTokenError::Unavailable(_)),
                    why: error.to_string(),
                })?;
                self.login = Some(Login { username: app_tokens::USERNAME.into(), password });
            }
        }
        Ok(())
    }

    /// An error if the repository has a credential that could not be made ready.
    pub(crate) fn check(&self) -> Result<(), StepError> {
        match &self.missing {
            None => Ok(()),
            Some(missing) if missing.is_passing => Err(StepError::Transient(missing.why.clone())),
            Some(missing) => Err(StepError::Permanent(missing.why.clone())),
        }
    }

    /// The login of an HTTP repository.
    pub(crate) fn login(&self) -> Option<&Login> {
        self.login.as_ref()
    }

    /// The key of an SSH repository.
    pub(crate) fn key(&self) -> Option<&Key> {
        self.key.as_ref()
    }

    /// What no log may show.
    pub(crate) fn secrets(&self) -> impl Iterator<Item = &str> {
        let keys = self.key.iter().map(|key| key.private_key.as_str());
        self.login.iter().map(|login| login.password.as_str()).chain(keys)
    }
}

/// The transport, host and path prefix by which a credential is matched.
pub(crate) fn terms<'a>(credential: &'a &GitCredential) -> (Transport, &'a str, &'a str) {
    let transport = match credential.secret {
        GitSecret::SshKey { .. } => Transport::Ssh,
        GitSecret::Token { .. } | GitSecret::GithubApp(_) => Transport::Http,
    };
    (transport, &credential.host, &credential.path_prefix)
}

/// One token serves the repository, its submodules and its modules.
async fn app_token(app: &AppKey, source: &Source) -> Result<String, AppTokenError> {
    static MINTED: Mutex<Vec<(AppKey, Instant, String)>> = Mutex::const_new(Vec::new());
    let mut minted = MINTED.lock().await;
    minted.retain(|(_, at, _)| at.elapsed() < TOKEN_REUSE);
    if let Some((.., token)) = minted.iter().find(|(key, ..)| key == app) {
        return Ok(token.clone());
    }
    let token = app_tokens::mint(app, source.allow_private_addresses, &source.private_networks).await?;
    let token = token.into_text();
    minted.push((app.clone(), Instant::now(), token.clone()));
    Ok(token)
}
