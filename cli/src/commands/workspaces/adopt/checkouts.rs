//! The code of workspaces: a temporary fetch of the ref that runs use, and the user's own checkout if there is one.
//!
//! The backend is taken from the fetch, because the user's checkout may be outdated or on a branch with another backend.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::Context as _;
use tempfile::TempDir;
use tokio::process::Command;

use crate::api::views::Workspace;
use crate::failure::sentence;

/// The repository roots of one workspace.
#[derive(Clone, Debug)]
pub(super) struct Code {
    /// The workspace's ref.
    pub fetched: PathBuf,
    /// The user's checkout of the same repository, for files that Git ignores.
    pub checkout: Option<PathBuf>,
}

/// Every fetch of one invocation. Dropping it removes them.
pub(super) struct Checkouts {
    directory: TempDir,
    /// The checkout around the current directory, and the URLs of its remotes.
    current: Option<(PathBuf, Vec<String>)>,
    /// By URL and ref. A failure is kept, so that an unreachable repository is tried once.
    fetches: BTreeMap<(String, String), Result<PathBuf, String>>,
}

impl Checkouts {
    pub(super) async fn open() -> anyhow::Result<Self> {
        // States hold secrets.
        let private = std::fs::Permissions::from_mode(0o700);
        let directory = tempfile::Builder::new().prefix("plumb-adopt-").permissions(private).tempdir();
        let directory = directory.context("cannot create a temporary directory")?;
        Ok(Self { directory, current: find_current().await, fetches: BTreeMap::new() })
    }

    /// A new private directory.
    pub(super) fn scratch(&self) -> std::io::Result<TempDir> {
        tempfile::tempdir_in(self.directory.path())
    }

    /// Fetches the workspace's ref with the user's Git credentials.
    pub(super) async fn fetch(&mut self, workspace: &Workspace) -> anyhow::Result<Code> {
        // The checkout's remote may be the SSH form of the URL, which the user has credentials for.
        let own = self.current.as_ref().and_then(|(root, urls)| {
            Some((
                root.clone(),
                urls.iter().find(|url| is_same_repository(url, &workspace.repo_url))?.clone(),
            ))
        });
        let (checkout, url) = own.unzip();
        let reference = if workspace.repo_ref.is_empty() { "HEAD" } else { &workspace.repo_ref };
        let key = (workspace.repo_url.clone(), reference.to_owned());
        if !self.fetches.contains_key(&key) {
            let root = self.directory.path().join(format!("repository-{}", self.fetches.len()));
            let fetched = fetch(&root, url.as_ref().unwrap_or(&workspace.repo_url), reference).await;
            self.fetches.insert(key.clone(), fetched.map(|()| root).map_err(|error| sentence(&error)));
        }
        let fetched = self.fetches[&key].clone().map_err(|reason| {
            anyhow::anyhow!(
                "cannot fetch {reference} of {}. Check that your own git can clone it, or run this command inside a \
                 checkout whose remote works.\n{reason}",
                workspace.repo_url
            )
        })?;
        Ok(Code { fetched, checkout })
    }
}

async fn find_current() -> Option<(PathBuf, Vec<String>)> {
    let here = Path::new(".");
    let root = git(here, &["rev-parse", "--show-toplevel"]).await.ok()?;
    let remotes = git(here, &["config", "--get-regexp", r"^remote\..*\.url$"]).await.ok()?;
    Some((root.into(), remotes.lines().filter_map(|line| Some(line.split_once(' ')?.1.to_owned())).collect()))
}

async fn fetch(root: &Path, url: &str, reference: &str) -> anyhow::Result<()> {
    std::fs::create_dir(root)?;
    git(root, &["init", "--quiet"]).await?;
    git(root, &["fetch", "--quiet", "--depth=1", "--", url, reference]).await?;
    git(root, &["-c", "core.hooksPath=/dev/null", "checkout", "--quiet", "--detach", "FETCH_HEAD"]).await?;
    Ok(())
}

async fn git(directory: &Path, arguments: &[&str]) -> anyhow::Result<String> {
    let mut command = Command::new("git");
    command.current_dir(directory).args(arguments).stdin(Stdio::null()).kill_on_drop(true);
    // Inherited, these would point git at the user's checkout.
    command.env_remove("GIT_DIR").env_remove("GIT_WORK_TREE").env_remove("GIT_INDEX_FILE");
    let output = command.env("GIT_LFS_SKIP_SMUDGE", "1").output().await.context("cannot start git")?;
    anyhow::ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// Compares host and path, so that the HTTPS and SSH URLs of one repository match.
pub(super) fn is_same_repository(one: &str, other: &str) -> bool {
    let identity = |url: &str| {
        let (authority, path) = match url.split_once("://") {
            Some((_, rest)) => rest.split_once('/'),
            None => url.split_once(':'),
        }
        .unwrap_or(("", url));
        let host = authority.rsplit('@').next().and_then(|host| host.split(':').next()).unwrap_or_default();
        format!("{host}/{}", path.trim_matches('/').trim_end_matches(".git")).to_lowercase()
    };
    identity(one) == identity(other)
}

#[cfg(test)]
mod tests {
    use super::is_same_repository;

    #[test]
    fn the_https_and_ssh_urls_of_a_repository_match() {
        let https = "https://git.example.com/Team/infra";
        assert!(is_same_repository(https, "git@git.example.com:team/infra.git"));
        assert!(is_same_repository(https, "ssh://git@git.example.com:2222/team/infra.git/"));
        assert!(is_same_repository(https, "https://user:word@git.example.com/team/infra.git"));
        assert!(!is_same_repository(https, "https://git.example.com/team/infra-2"));
        assert!(!is_same_repository(https, "git@other.example.com:team/infra.git"));
    }
}
