//! The commits that the refs of a repository point to. Nothing is cloned.

use std::collections::BTreeMap;

use super::command::Scratch;
use super::{Git, GitError, GitLogin};
use crate::formats::repositories::{RepoUrl, check_branch};

impl Git<'_> {
    /// The commit of every branch, by name.
    pub(crate) async fn branch_tips(
        &self,
        repository: &RepoUrl,
        login: Option<&GitLogin>,
    ) -> Result<BTreeMap<String, String>, GitError> {
        // With `--heads` the server leaves out the refs of tags and pull requests.
        let refs = self.list_refs(repository, "--heads", "refs/heads/*", login).await?;
        let branch = |(name, id): (String, String)| Some((name.strip_prefix("refs/heads/")?.to_owned(), id));
        Ok(refs.into_iter().filter_map(branch).collect())
    }

    /// The commit of every tag, by name. Annotated tags are peeled.
    pub(crate) async fn tag_commits(
        &self,
        repository: &RepoUrl,
        login: Option<&GitLogin>,
    ) -> Result<BTreeMap<String, String>, GitError> {
        let mut tags = BTreeMap::new();
        // `NAME^{}` sorts after `NAME`, and replaces the tag object with its target.
        for (name, id) in self.list_refs(repository, "--tags", "refs/tags/*", login).await? {
            if let Some(tag) = name.strip_prefix("refs/tags/") {
                tags.insert(tag.strip_suffix("^{}").unwrap_or(tag).to_owned(), id);
            }
        }
        Ok(tags)
    }

    /// The commit of the ref with exactly this full name.
    pub(crate) async fn find_ref(
        &self,
        repository: &RepoUrl,
        name: &str,
        login: Option<&GitLogin>,
    ) -> Result<Option<String>, GitError> {
        check_branch(name).map_err(|why| GitError::Refused(format!("invalid ref name {name:?}: {why}")))?;
        Ok(self.list_refs(repository, "--refs", name, login).await?.remove(name))
    }

    /// Object IDs by full ref name. Git matches `pattern` against the end of a name, so callers must filter again.
    async fn list_refs(
        &self,
        repository: &RepoUrl,
        option: &str,
        pattern: &str,
        login: Option<&GitLogin>,
    ) -> Result<BTreeMap<String, String>, GitError> {
        let scratch = Scratch::new()?;
        let (mut command, address) = self.prepare(&scratch, repository, login).await?;
        command.args(["ls-remote", "--quiet", option, "--", &address, pattern]);
        let output = command.run().await?;
        let listing = String::from_utf8_lossy(&output);
        let refs = listing.lines().filter_map(|line| line.split_once('\t'));
        Ok(refs.map(|(id, name)| (name.to_owned(), id.to_owned())).collect())
    }
}
