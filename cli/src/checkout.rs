//! The Git checkout around the current directory. Reading it contacts no remote.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::Context as _;
use plumbline_core::formats::forges::repository_key;
use plumbline_core::formats::repositories::{LocalRepos, RepoUrl};
use tokio::process::Command;

pub(crate) struct Checkout {
    pub(crate) root: PathBuf,
    /// The current directory, relative to the root; `.` for the root.
    pub(crate) directory: String,
    pub(crate) remotes: Vec<Remote>,
}

pub(crate) struct Remote {
    pub(crate) name: String,
    /// Can contain a password, so it must not be printed.
    pub(crate) url: String,
}

impl Checkout {
    /// `None` outside a checkout, or without Git.
    pub(crate) async fn current() -> Option<Self> {
        let here = Path::new(".");
        let root = git(here, &["rev-parse", "--show-toplevel"]).await.ok()?;
        let prefix = git(here, &["rev-parse", "--show-prefix"]).await.ok()?;
        let names = git(here, &["remote"]).await.ok()?;
        let mut remotes = Vec::new();
        for name in names.lines() {
            // `url.<base>.insteadOf` can expand a shorthand or select a mirror, so either URL may be the known one.
            let written = git(here, &["config", "--get", &format!("remote.{name}.url")]).await.ok();
            let expanded = git(here, &["remote", "get-url", "--", name]).await.ok();
            remotes
                .extend(written.into_iter().chain(expanded).map(|url| Remote { name: name.to_owned(), url }));
        }
        let directory = prefix.strip_suffix('/').unwrap_or(".").to_owned();
        Some(Self { root: root.into(), directory, remotes })
    }

    /// The remote that is this repository.
    pub(crate) fn remote_of(&self, url: &str) -> Option<&Remote> {
        self.remotes.iter().find(|remote| is_same_repository(&remote.url, url))
    }

    /// How the checkout differs from a branch, tag or commit of the remote, as of the last fetch. Each phrase continues
    /// "this checkout".
    pub(crate) async fn differences(&self, remote: &Remote, reference: &str) -> Vec<String> {
        let mut found = Vec::new();
        let branch = reference.strip_prefix("refs/heads/").unwrap_or(reference);
        let is_commit = branch.len() >= 40 && branch.bytes().all(|byte| byte.is_ascii_hexdigit());
        let is_fixed = is_commit || branch.starts_with("refs/");
        let target =
            if is_fixed { branch.to_owned() } else { format!("refs/remotes/{}/{branch}", remote.name) };
        let current = git(&self.root, &["branch", "--show-current"]).await.unwrap_or_default();
        let range = format!("HEAD...{target}");
        let counts =
            git(&self.root, &["rev-list", "--left-right", "--count", &range, "--"]).await.unwrap_or_default();
        match counts.split_once('\t') {
            _ if !is_fixed && !current.is_empty() && current != branch => {
                found.push(format!("is on branch {current}"))
            }
            None => found.push(format!("has not fetched {branch}")),
            Some(("0", "0")) => {}
            Some(_) if is_fixed || current.is_empty() => found.push("is at another commit".to_owned()),
            Some(("0", _)) => found.push(format!("is behind {branch}")),
            Some(_) => found.push("has unpushed commits".to_owned()),
        }
        let changes =
            git(&self.root, &["--no-optional-locks", "status", "--porcelain", "--untracked-files=normal"])
                .await;
        if changes.is_ok_and(|changes| !changes.is_empty()) {
            found.push("has uncommitted changes".to_owned());
        }
        found
    }
}

/// The trimmed output of a Git command.
pub(crate) async fn git(directory: &Path, arguments: &[&str]) -> anyhow::Result<String> {
    let mut command = Command::new("git");
    command.current_dir(directory).args(arguments).stdin(Stdio::null()).kill_on_drop(true);
    // Inherited, these would point git at the user's checkout.
    command.env_remove("GIT_DIR").env_remove("GIT_WORK_TREE").env_remove("GIT_INDEX_FILE");
    let output = command.env("GIT_LFS_SKIP_SMUDGE", "1").output().await.context("cannot start git")?;
    anyhow::ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// Compares host and path, so that the HTTPS and SSH URLs of one repository match.
pub(crate) fn is_same_repository(one: &str, other: &str) -> bool {
    let identity = |url: &str| {
        let (authority, path) = match url.split_once("://") {
            Some((_, rest)) => rest.split_once('/'),
            None => url.split_once(':'),
        }
        .unwrap_or(("", url));
        let host = authority.rsplit('@').next().and_then(|host| host.split(':').next()).unwrap_or_default();
        let path = path.trim_matches('/').trim_end_matches(".git");
        // The key also equates the alternative SSH hosts of Git providers.
        match RepoUrl::parse(&format!("ssh://{host}/{path}"), LocalRepos::Refused) {
            Ok(url) => repository_key(&url),
            Err(_) => format!("{host}/{path}").to_lowercase(),
        }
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
        assert!(is_same_repository("https://github.com/a/b", "ssh://git@ssh.github.com:443/a/b.git"));
        assert!(is_same_repository("/srv/infra.git", "file:///srv/infra.git"));
        assert!(!is_same_repository(https, "https://git.example.com/team/infra-2"));
        assert!(!is_same_repository(https, "git@other.example.com:team/infra.git"));
    }
}
