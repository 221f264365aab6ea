//! Reads users' repositories with the real `git`: branches, file lists and selected files. Nothing is checked out or run.
//!
//! Git gets an environment of its own: no prompts, no system or user configuration, no hooks, `http`, `https` and
//! `ssh` alone. A host is resolved first, refused if it is ours to protect, and pinned to what it resolved to.
//! Redirects are refused: they could lead inside, and take the login with them.

mod addresses;
mod bare_clone;
mod command;
mod refs;
mod snapshot;

use std::path::{Path, PathBuf};

use self::addresses::resolve;
pub(crate) use self::bare_clone::{BareClone, Blob};
use self::command::{Command, Scratch};
pub(crate) use self::snapshot::{EntryKind, Snapshot};
use crate::Deps;
use crate::formats::repositories::{PrivateNetworks, RepoUrl, Transport};
use crate::platform::limits::Limits;
use crate::platform::secrets::SecretText;

/// What lets Git into one repository.
#[derive(Clone, Debug)]
pub enum GitLogin {
    /// Over http and https.
    Password {
        /// The user's name.
        username: String,
        /// A token or password.
        token: SecretText,
    },
    /// Over ssh.
    Key {
        /// In OpenSSH's format.
        private_key: SecretText,
        /// What the host may show.
        host_keys: Vec<String>,
    },
}

/// Why a repository could not be read. The texts are for people and hold no secrets.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum GitError {
    /// Asking again will give the same.
    #[error("{0}")]
    Refused(String),
    /// The host showed a key that is not one of those that are pinned.
    #[error("{0}")]
    HostKey(String),
    /// Asking again may work.
    #[error("{0}")]
    Unavailable(String),
}

/// The branches of a repository.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Branches {
    /// `None` if the repository does not say.
    pub default_branch: Option<String>,
    /// By name.
    pub branches: Vec<String>,
}

/// The real `git`, within the limits of this process.
#[derive(Clone, Debug)]
pub struct Git<'a> {
    limits: &'a Limits,
    local_root: Option<&'a Path>,
    allow_private_addresses: bool,
    private_networks: &'a PrivateNetworks,
}

impl<'a> Git<'a> {
    /// Git as this process may use it.
    pub fn new(deps: &'a Deps) -> Self {
        Self {
            limits: &deps.limits,
            local_root: deps.local_repos_root.as_deref().map(Path::new),
            allow_private_addresses: deps.allow_private_addresses,
            private_networks: &deps.private_networks,
        }
    }

    /// Fails if `git` cannot be run.
    pub async fn check_installed(&self) -> Result<(), GitError> {
        let scratch = Scratch::new()?;
        let mut command = Command::new(&scratch, self.limits);
        command.args(["--version"]);
        command.run().await.map(drop)
    }

    /// The branches of a repository, and which one is its default.
    pub async fn list_branches(
        &self,
        repository: &RepoUrl,
        login: Option<&GitLogin>,
    ) -> Result<Branches, GitError> {
        let scratch = Scratch::new()?;
        let (mut command, address) = self.prepare(&scratch, repository, login).await?;
        command.args(["ls-remote", "--quiet", "--symref", "--", &address, "HEAD", "refs/heads/*"]);
        let output = command.run().await?;
        Ok(parse_branches(&String::from_utf8_lossy(&output)))
    }

    /// A command that may reach the repository and nothing else, and the address to give it.
    async fn prepare(
        &self,
        scratch: &Scratch,
        repository: &RepoUrl,
        login: Option<&GitLogin>,
    ) -> Result<(Command, String), GitError> {
        let mut command = Command::new(scratch, self.limits);
        if repository.transport() == Transport::Local {
            let path = self.local_repository(repository)?;
            scratch.trust(&path)?;
            command.env("GIT_ALLOW_PROTOCOL", "file");
            return Ok((command, format!("file://{}", path.display())));
        }
        let (host, port) =
            repository.endpoint().ok_or_else(|| GitError::Refused("the URL has no host".into()))?;
        let is_encrypted =
            repository.transport() == Transport::Ssh || repository.as_str().starts_with("https://");
        let networks = self.private_networks.open_to(is_encrypted);
        let url =
            url::Url::parse(repository.as_str()).ok().filter(|_| repository.transport() == Transport::Http);
        let addresses = match &url {
            Some(url) if plumbline_http::is_resolved_by_proxy(url) => Vec::new(),
            _ => resolve(host, port, self.allow_private_addresses, &networks).await?,
        };
        match (repository.transport(), login) {
            (Transport::Ssh, Some(GitLogin::Key { private_key, host_keys })) => {
                command.use_key(scratch, private_key, host_keys, &addresses)?;
                command.env("GIT_ALLOW_PROTOCOL", "ssh");
            }
            // Without one, ssh would look for the machine's own keys, which are no unit's.
            (Transport::Ssh, _) => {
                return Err(GitError::Refused(
                    "an SSH URL requires an ssh_key Git credential for its host".into(),
                ));
            }
            (Transport::Http | Transport::Local, login) => {
                match url.as_ref().and_then(plumbline_http::proxy_for) {
                    Some(proxy) => command.use_proxy(&proxy),
                    None => command.pin_http(host, port, &addresses),
                }
                command.env("GIT_ALLOW_PROTOCOL", "http:https");
                if let Some(GitLogin::Password { username, token }) = login {
                    command.use_password(scratch, username, token)?;
                }
            }
        }
        Ok((command, repository.as_str().to_owned()))
    }

    /// The repository's real path, which must lie below the configured root after every link is followed.
    fn local_repository(&self, repository: &RepoUrl) -> Result<PathBuf, GitError> {
        let refused =
            || GitError::Refused("the repository was not found under the allowed local root".into());
        let root = self.local_root.and_then(|root| root.canonicalize().ok()).ok_or_else(refused)?;
        let path = repository.local_path().and_then(|path| Path::new(path).canonicalize().ok());
        path.filter(|path| path.starts_with(&root)).ok_or_else(refused)
    }
}

fn text(output: &[u8]) -> String {
    String::from_utf8_lossy(output).trim().to_owned()
}

/// Reads `ls-remote --symref`: `ref: refs/heads/main<TAB>HEAD`, then `<sha><TAB><ref>` lines.
fn parse_branches(output: &str) -> Branches {
    let mut found = Branches { default_branch: None, branches: Vec::new() };
    for (left, name) in output.lines().filter_map(|line| line.split_once('\t')) {
        if let Some(target) = left.strip_prefix("ref: refs/heads/").filter(|_| name == "HEAD") {
            found.default_branch = Some(target.to_owned());
        } else if let Some(branch) = name.strip_prefix("refs/heads/") {
            found.branches.push(branch.to_owned());
        }
    }
    found.branches.sort();
    found
}
