//! Finds what a merge did to stacks, where its pull request's last comparison cannot tell.

use std::collections::BTreeSet;

use super::directories::Directories;
use super::{Estate, Remote, StackChanges, compare, read_tree};
use crate::formats::repositories::is_commit_id;
use crate::platform::adapters::{BareClone, Git, GitError};
use crate::targets::discovery::key;

impl Remote<'_> {
    /// The changes of a merged pull request that still hold at the tip of `branch`, and a commit of that branch that has the
    /// removed code. Of a fast-forward, only the last commit is read.
    pub async fn examine_merge(
        &self,
        branch: &str,
        (head_sha, merge_sha): (&str, &str),
        estate: Estate,
    ) -> Result<(StackChanges, String), GitError> {
        check_commits([head_sha, merge_sha])?;
        let git = Git::new(self.deps);
        let mut clone = BareClone::open_branch(&git, self.url, branch, self.login).await?;
        let Some(merge_base) = clone.fetch_merge_base(head_sha).await? else {
            return Ok((StackChanges::default(), clone.commit_sha.clone()));
        };
        // A squash or a rebase leaves the head outside the branch.
        let (before, after) = if merge_base == head_sha {
            (format!("{merge_sha}^"), merge_sha)
        } else {
            (merge_base, head_sha)
        };
        let (mut commit, after) = (clone.include(&before).await?, clone.include(after).await?);
        let (before, after) = (read_tree(&clone, &commit).await?, read_tree(&clone, &after).await?);
        let (tip, scope) = (read_tree(&clone, &clone.commit_sha).await?, (estate, self.url, branch));
        let mut changes = Box::pin(compare(self.deps, scope, &clone, (&before, &after), None)).await?;
        changes.warnings.clear();
        if tip != after && changes != StackChanges::default() {
            changes = Box::pin(compare(self.deps, scope, &clone, (&before, &tip), Some(changes))).await?;
        }
        // The parent of a squash has newer modules than the merge base. That of a rebase can have a part of the change.
        if !changes.removed.is_empty()
            && merge_sha != head_sha
            && let Ok(parent) = clone.include(&format!("{merge_sha}^")).await
            && before.with_changes(&before.changed_paths(&after), &read_tree(&clone, &parent).await?)
                == before
        {
            commit = parent;
        }
        Ok((changes, commit))
    }

    /// Those of `directories` that have code in the merge, but none at the pull request's head.
    pub(crate) async fn left_behind(
        &self,
        branch: &str,
        (head_sha, merge_sha): (&str, &str),
        mut directories: BTreeSet<String>,
    ) -> Result<Vec<String>, GitError> {
        check_commits([head_sha, merge_sha])?;
        let git = Git::new(self.deps);
        let mut clone = BareClone::open_branch(&git, self.url, branch, self.login).await?;
        clone.fetch_merge_base(head_sha).await?;
        for (commit, has_code) in [(merge_sha, true), (head_sha, false)] {
            let commit = clone.include(commit).await?;
            let tree = read_tree(&clone, &commit).await?;
            let all = Directories::of(&tree);
            directories.retain(|path| all.0.contains_key(key(path)) == has_code);
        }
        Ok(Vec::from_iter(directories))
    }
}

fn check_commits(commits: [&str; 2]) -> Result<(), GitError> {
    if commits.into_iter().all(is_commit_id) {
        Ok(())
    } else {
        Err(GitError::Refused("the Git host reported an invalid commit ID".into()))
    }
}
