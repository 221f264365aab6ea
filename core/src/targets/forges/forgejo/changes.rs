//! Which files a commit changes on Forgejo and Gitea, by object ID.

use std::collections::BTreeSet;

use serde::Deserialize;

use super::Forgejo;
use super::responses::Pull;
use crate::targets::forges::http::PAGES_MAX;
use crate::targets::forges::{ForgeError, wire};

/// The old and new versions of the files that differ between two commits.
#[derive(PartialEq, Eq)]
pub(super) struct Changes {
    before: BTreeSet<Entry>,
    after: BTreeSet<Entry>,
}

#[derive(Clone, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
struct Entry {
    path: String,
    mode: String,
    #[serde(rename = "type")]
    kind: String,
    sha: String,
}

#[derive(Deserialize)]
struct Tree {
    tree: Option<Vec<Entry>>,
    total_count: usize,
}

#[derive(Deserialize)]
struct Commit {
    sha: String,
    parents: Option<Vec<Commit>>,
}

impl Changes {
    pub(super) fn paths(&self) -> impl Iterator<Item = &str> {
        self.before.iter().chain(&self.after).map(|entry| entry.path.as_str())
    }
}

impl Forgejo {
    /// Whether the head changes the same files in the same way as the former head `reviewed`.
    pub(super) async fn is_same_change(&self, pull: &Pull, reviewed: &str) -> Result<bool, ForgeError> {
        let (reviewed, base) = (wire::commit_id(reviewed)?, wire::commit_id(&pull.base.sha)?);
        let query = format!("sha={reviewed}&not={base}&stat=false&files=false&verification=false");
        let own: Vec<Commit> = self.http.all(&format!("{}/commits?{query}", self.repository)).await?;
        // Commits are listed newest first, so this finds the latest merge of the target branch, if there was one.
        let parents: Vec<&Commit> = own.iter().filter_map(|one| one.parents.as_ref()).flatten().collect();
        let start = parents.into_iter().find(|parent| own.iter().all(|one| one.sha != parent.sha));
        let Some(start) = start else { return Ok(false) };
        let then = self.changes(&start.sha, &reviewed).await?;
        Ok(then == self.changes(&pull.merge_base, &pull.head.sha).await?)
    }

    pub(super) async fn changes(&self, from: &str, to: &str) -> Result<Changes, ForgeError> {
        let (old, new) = (self.files(from).await?, self.files(to).await?);
        Ok(Changes { before: &old - &new, after: &new - &old })
    }

    async fn files(&self, commit: &str) -> Result<BTreeSet<Entry>, ForgeError> {
        let path = format!("{}/git/trees/{}?recursive=true", self.repository, wire::commit_id(commit)?);
        let mut entries: Vec<Entry> = Vec::new();
        for number in 1..=PAGES_MAX {
            let page: Tree = self.http.get(&format!("{path}&page={number}")).await?;
            entries.extend(page.tree.unwrap_or_default());
            if entries.len() >= page.total_count {
                // Some versions pad the last page with empty entries.
                entries.retain(|entry| entry.kind != "tree" && !entry.path.is_empty());
                return Ok(entries.into_iter().collect());
            }
        }
        Err(ForgeError::Refused(format!("the repository has more than {} files", entries.len())))
    }
}
