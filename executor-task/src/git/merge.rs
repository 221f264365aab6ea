//! Merges the head of a pull request into its base the way a forge does: without a working tree, so that no
//! `.gitattributes` file can select a merge driver or a filter.

use plumbline_formats::notices::{MERGE_CONFLICT, Notice};
use plumbline_formats::protocol::Merge;
use plumbline_formats::repositories::is_commit_id;
use plumbline_formats::text::abridge;

use super::{Git, NO_SUCH_REF};
use crate::child::Output;
use crate::error::StepError;

const FIRST_DEPTH: u32 = 16;
/// Git treats the last depth as unlimited.
const FURTHER_DEPTHS: [u32; 2] = [512, 0x7fff_ffff];
const CONFLICTS_SHOWN_MAX: usize = 10;

/// The author and committer of the merge commit. Fixed, so that every clone of a run creates the same commit.
pub(super) const IDENTITY: [(&str, &str); 3] =
    [("NAME", "Plumbline"), ("EMAIL", "plumbline@localhost"), ("DATE", "2000-01-01T00:00:00Z")];

impl Git<'_> {
    /// Fetches both commits and returns their merge commit. `base_ref` is the full name of the base branch.
    pub(super) async fn merge(&self, head: &str, base_ref: &str, merge: &Merge) -> Result<String, StepError> {
        let (base, head_ref) = (merge.base_commit.as_str(), merge.head_ref.as_str());
        if !is_commit_id(head) || !is_commit_id(base) {
            return Err(StepError::Permanent(
                "the head and base of a pull request must be full commit IDs".into(),
            ));
        }
        if !head_ref.starts_with("refs/") || self.query(&["check-ref-format", head_ref]).await?.0 != Some(0) {
            return Err(StepError::Permanent(format!("{head_ref:?} is not a valid pull request ref")));
        }
        self.log.line(&format!("Merging commit {head} into {base}"));
        match self.fetch_refs(&[head, base], Some(FIRST_DEPTH)).await {
            Ok(()) => self.deepen(head, base).await?,
            // Not every server serves commits by ID.
            Err(StepError::Transient(_)) => self.fetch_history([head_ref, base_ref], [head, base]).await?,
            Err(error) => return Err(error),
        }
        let branch = base_ref.trim_start_matches("refs/heads/");
        if self.count_merge_bases(head, base).await? == 0 {
            return Err(StepError::Permanent(format!(
                "the pull request has no history in common with {branch}; recreate its branch from {branch}"
            )));
        }
        let tree = self.merge_trees(head, base, branch).await?;
        let commit = self.output(&["commit-tree", "-p", base, "-p", head, "-m", "Merge", &tree]).await?;
        Ok(commit.trim().to_owned())
    }

    /// Fetches more history until it yields the same merge base as the complete history.
    async fn deepen(&self, head: &str, base: &str) -> Result<(), StepError> {
        let range = format!("{base}...{head}");
        for depth in FURTHER_DEPTHS {
            // Finding a common ancestor is not enough: a newer one may be hidden where only one side was cut off. And
            // several merge bases are themselves merged, which takes their history.
            let cut_off = self.output(&["rev-list", "--max-parents=0", &range]).await?;
            if cut_off.is_empty() && self.count_merge_bases(head, base).await? == 1 {
                break;
            }
            self.fetch_refs(&[head, base], Some(depth)).await?;
        }
        Ok(())
    }

    /// Fetches the complete history of `references`, which must contain `commits`.
    async fn fetch_history(&self, references: [&str; 2], commits: [&str; 2]) -> Result<(), StepError> {
        let missing = |what: String| {
            StepError::Permanent(format!(
                "{what} is no longer in the repository; plan the pull request again"
            ))
        };
        self.fetch_refs(&references, None).await.map_err(|error| match error {
            StepError::Permanent(cause) if cause == NO_SUCH_REF => missing(references.join(" or ")),
            other => other,
        })?;
        for commit in commits {
            if self.query(&["cat-file", "-e", commit]).await?.0 != Some(0) {
                return Err(missing(format!("commit {commit}")));
            }
        }
        Ok(())
    }

    async fn count_merge_bases(&self, head: &str, base: &str) -> Result<usize, StepError> {
        match self.query(&["merge-base", "--all", base, head]).await? {
            (Some(0 | 1), bases) => Ok(bases.lines().count()),
            _ => Err(StepError::Transient("git merge-base failed".into())),
        }
    }

    async fn merge_trees(&self, head: &str, base: &str, branch: &str) -> Result<String, StepError> {
        let args = ["merge-tree", "--write-tree", "--name-only", "--no-messages", "-z", base, head];
        let (code, output) = self.query(&args).await?;
        let mut fields = output.split_terminator('\0');
        match (code, fields.next()) {
            (Some(0), Some(tree)) => Ok(tree.to_owned()),
            (Some(1), Some(_)) => {
                let message = conflict(branch, &fields.collect::<Vec<_>>());
                self.log.notice(Notice::error(MERGE_CONFLICT, &message));
                Err(StepError::Permanent(message))
            }
            _ => Err(StepError::Transient("git merge-tree failed; it requires Git 2.38 or later".into())),
        }
    }

    /// The exit code and output of a local command whose exit code is part of its result.
    async fn query(&self, args: &[&str]) -> Result<(Option<i32>, String), StepError> {
        let mut output = Vec::new();
        let mut keep = |bytes: &[u8]| output.extend_from_slice(bytes);
        let ended = self.execute(args, Output::Reader(&mut keep)).await?;
        Ok((ended.code, String::from_utf8_lossy(&output).into_owned()))
    }
}

fn conflict(branch: &str, files: &[&str]) -> String {
    let list = abridge(&Vec::from_iter(files.iter().map(|file| format!("{file:?}"))), CONFLICTS_SHOWN_MAX);
    format!(
        "the pull request conflicts with {branch} in {list}; merge or rebase on {branch}, resolve the conflicts and push"
    )
}
