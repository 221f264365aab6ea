//! Checks out submodules the same way as their parent, so that the same limits on protocols and credentials apply.

use std::collections::BTreeMap;

use plumbline_formats::protocol::Source;
use url::Url;

use super::{Checkout, Git, clone_into};
use crate::error::StepError;
use crate::git_access::GitAccess;
use crate::remotes::remote;

/// Levels of nested submodules.
const DEPTH_MAX: usize = 5;

impl Git<'_> {
    pub(super) async fn check_out_submodules(&self, parent: &Source, depth: usize) -> Result<(), StepError> {
        if !self.into.join(".gitmodules").is_file() {
            return Ok(());
        }
        let settings = self.output(&["config", "-z", "--blob", "HEAD:.gitmodules", "--list"]).await?;
        let settings: BTreeMap<&str, &str> =
            settings.split('\0').filter_map(|one| one.split_once('\n')).collect();
        let index = self.output(&["ls-files", "-z", "--stage"]).await?;
        for (commit, path) in index.split('\0').filter_map(gitlink) {
            let section = settings.iter().find_map(|(key, value)| {
                key.strip_suffix(".path").filter(|_| value.trim_end_matches('/') == path)
            });
            let setting = |name: &str| settings.get(format!("{}.{name}", section?).as_str()).copied();
            let Some(url) = setting("url").filter(|_| setting("update") != Some("none")) else {
                self.log.line(&format!(
                    "Warning: the submodule {path} is skipped: it has no url, or `update = none`"
                ));
                continue;
            };
            let source = Source { branch: commit.into(), commit: Some(commit.into()), ..parent.clone() };
            self.log.line(&format!("Submodule {path}"));
            self.check_out(source, url, path, depth).await.map_err(|error| {
                error.reworded(|cause| failure(path, cause, self.session.bundle.is_in_pool))
            })?;
        }
        Ok(())
    }

    async fn check_out(
        &self,
        mut source: Source,
        url: &str,
        path: &str,
        depth: usize,
    ) -> Result<(), StepError> {
        if depth >= DEPTH_MAX {
            return Err(StepError::Permanent(format!(
                "submodules are nested more than {DEPTH_MAX} levels deep"
            )));
        }
        source.repo_url = url.to_owned();
        let local_root =
            self.session.settings.local_repos_root.as_deref().filter(|_| self.remote.host.is_none());
        let invalid = |_| StepError::Permanent("its url is not valid".into());
        let parent = Url::parse(&format!("{}/", self.remote.url.trim_end_matches('/'))).map_err(invalid)?;
        let address = if url.starts_with("./") || url.starts_with("../") {
            parent.join(url).map_err(invalid)?
        } else {
            with_transport_of(parent, Url::parse(&remote(&source, local_root)?.url).map_err(invalid)?)
        };
        source.repo_url = address.into();
        let access = GitAccess::open(&source).await;
        self.session.secrets.add(access.secrets());
        let into = self.into.join(path);
        Box::pin(clone_into(self.session, self.log, &source, &access, &into, Checkout::Branch, depth + 1))
            .await
            .map(drop)
    }
}

fn failure(path: &str, cause: impl std::fmt::Display, is_in_pool: bool) -> String {
    let mut message = format!(
        "the submodule {path} cannot be checked out: {cause}. Check its url in .gitmodules and the Git credential for \
         it, or set `update = none` there if runs do not need it"
    );
    if is_in_pool {
        message.push_str(". The agent pool must list any credential other than the repository's own in `--git-credentials`");
    }
    message
}

/// The commit and path of an index entry that is a submodule.
fn gitlink(entry: &str) -> Option<(&str, &str)> {
    let (facts, path) = entry.strip_prefix("160000 ")?.split_once('\t')?;
    Some((facts.split(' ').next()?, path))
}

/// On the parent's host a submodule uses the parent's transport, for which the run has a credential.
fn with_transport_of(mut parent: Url, submodule: Url) -> Url {
    if parent.host_str() != submodule.host_str() || parent.scheme() == submodule.scheme() {
        return submodule;
    }
    parent.set_path(submodule.path());
    parent
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_mentions_pools_only_in_a_pool() {
        for is_in_pool in [false, true] {
            assert_eq!(failure("vendor", "denied", is_in_pool).contains("agent pool"), is_in_pool);
        }
    }

    #[test]
    fn a_submodule_on_the_same_host_uses_the_transport_of_its_parent() {
        let address = |parent: &str, submodule: &str| {
            with_transport_of(parent.parse().unwrap(), submodule.parse().unwrap()).to_string()
        };
        assert_eq!(address("https://h:8443/a/b.git/", "ssh://git@h/a/c.git"), "https://h:8443/a/c.git");
        assert_eq!(address("ssh://git@h/a/b.git/", "https://h/a/c"), "ssh://git@h/a/c");
        assert_eq!(address("https://h/a/b.git/", "ssh://git@other/a/c"), "ssh://git@other/a/c");
    }
}
