//! The responses of Forgejo and Gitea, and their mapping to the model.

use chrono::{DateTime, Utc};
use serde::Deserialize;

use crate::formats::forges::PullRequestStatus;
use crate::targets::forges::obstacles::{Check, Review, Verdict};
use crate::targets::forges::wire::{self, Identified, User};
use crate::targets::forges::{ForgeError, ForgePullRequest};

/// The default title prefixes of drafts, for versions without the `draft` field.
const DRAFT_PREFIXES: [&str; 2] = ["WIP:", "[WIP]"];
/// Forgejo's `flow` of a pull request that was pushed with AGit.
const AGIT_FLOW: i64 = 1;

#[derive(Deserialize)]
pub(super) struct Repository {
    private: bool,
    internal: Option<bool>,
    owner: Option<Owner>,
}

#[derive(Deserialize)]
pub(super) struct Named {
    pub id: i64,
    pub full_name: String,
}

/// The settings of a repository, of which those about merging are used.
#[derive(Deserialize)]
pub(super) struct MergeStyles(serde_json::Value);

#[derive(Deserialize)]
struct Owner {
    visibility: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Pull {
    number: i64,
    title: String,
    body: Option<String>,
    html_url: String,
    state: String,
    draft: Option<bool>,
    flow: Option<i64>,
    user: Option<User>,
    pub head: Branch,
    pub base: Branch,
    #[serde(default)]
    pub merge_base: String,
    merged: bool,
    merge_commit_sha: Option<String>,
    merged_at: Option<DateTime<Utc>>,
    pub updated_at: DateTime<Utc>,
    /// False for conflicts, but also for drafts and while the check runs.
    pub mergeable: bool,
}

#[derive(Deserialize)]
pub(super) struct Branch {
    /// The branch name, even after the branch was deleted. Empty for AGit.
    label: String,
    /// `refs/pull/N/head` if there is no branch.
    #[serde(rename = "ref")]
    name: String,
    pub sha: String,
    repo: Option<Identified>,
}

#[derive(Deserialize)]
pub(super) struct PullReview {
    user: Option<User>,
    id: i64,
    submitted_at: Option<DateTime<Utc>>,
    state: String,
    pub commit_id: String,
    pub stale: bool,
    official: bool,
    dismissed: bool,
}

/// The latest status of each context.
#[derive(Deserialize)]
pub(super) struct Statuses {
    /// Null if there are none. The field itself is required, so that another document is not read as "no checks".
    #[serde(deserialize_with = "Option::deserialize")]
    statuses: Option<Vec<Status>>,
}

#[derive(Deserialize)]
struct Status {
    context: String,
    status: String,
}

impl Repository {
    /// A repository is no more visible than its owner.
    pub(super) fn is_private(&self) -> bool {
        let visibility = self.owner.as_ref().and_then(|owner| owner.visibility.as_deref());
        self.private || self.internal == Some(true) || matches!(visibility, Some("limited" | "private"))
    }
}

impl MergeStyles {
    /// The default style if it is allowed, and otherwise the first that is.
    pub(super) fn preferred(&self) -> Option<&'static str> {
        let styles = [
            ("merge", "allow_merge_commits"),
            ("squash", "allow_squash_merge"),
            ("rebase", "allow_rebase"),
            ("rebase-merge", "allow_rebase_explicit"),
            ("fast-forward-only", "allow_fast_forward_only_merge"),
        ];
        let allowed = styles.into_iter().filter(|(_, setting)| self.0[*setting] == true);
        allowed.map(|(style, _)| style).min_by_key(|style| self.0["default_merge_style"] != *style)
    }
}

impl Pull {
    /// `None` if it has no head commit.
    pub(super) fn into_model(self) -> Result<Option<ForgePullRequest>, ForgeError> {
        let Some(head_sha) = wire::optional_commit_id(Some(self.head.sha.as_str()))? else { return Ok(None) };
        let status = match (self.merged, self.state.as_str()) {
            (true, _) => PullRequestStatus::Merged,
            (false, "open") => PullRequestStatus::Open,
            (false, _) => PullRequestStatus::Closed,
        };
        // AGit lets any reader open a pull request whose head repository is the base repository.
        let has_no_branch = self.flow == Some(AGIT_FLOW)
            || self.head.label.is_empty()
            || (status == PullRequestStatus::Open && self.head.name.starts_with("refs/"));
        let is_elsewhere = self.head.repo.zip(self.base.repo).is_none_or(|(head, base)| head.id != base.id);
        let title = self.title.to_uppercase();
        let merge_commit = self.merge_commit_sha.filter(|_| self.merged);
        Ok(Some(ForgePullRequest {
            number: self.number,
            title: wire::text(self.title),
            body: wire::text(self.body),
            url: wire::text(self.html_url),
            status,
            is_draft: self
                .draft
                .unwrap_or_else(|| DRAFT_PREFIXES.iter().any(|prefix| title.starts_with(*prefix))),
            is_fork: has_no_branch || is_elsewhere,
            author: wire::account(self.user),
            head_branch: wire::text(if self.head.label.is_empty() {
                self.head.name
            } else {
                self.head.label
            }),
            head_sha,
            base_branch: wire::text(self.base.name),
            merge_commit_sha: wire::optional_commit_id(merge_commit.as_deref())?,
            merged_at: self.merged_at.filter(|_| self.merged),
            updated_at: self.updated_at,
        }))
    }
}

impl PullReview {
    pub(super) fn is_official_approval(&self) -> bool {
        self.official && !self.dismissed && self.state == "APPROVED"
    }

    /// The forge deletes a request when it is answered.
    pub(super) fn is_official_request(&self) -> bool {
        self.official && self.state == "REQUEST_REVIEW"
    }

    /// `None` for a review without a verdict.
    pub(super) fn into_model(self, head_sha: &str) -> Option<Review> {
        let verdict = match self.state.as_str() {
            "APPROVED" => Verdict::Approved,
            "REQUEST_CHANGES" => Verdict::ChangesRequested,
            _ => return None,
        };
        Some(Review {
            id: self.id,
            submitted_at: self.submitted_at,
            reviewer: wire::account(self.user),
            verdict: if self.dismissed { Verdict::Dismissed } else { verdict },
            is_at_head: self.commit_id == head_sha,
            can_write: self.official,
        })
    }
}

impl From<Statuses> for Vec<Check> {
    fn from(page: Statuses) -> Self {
        let check = |status: Status| Check {
            name: status.context,
            has_passed: matches!(status.status.as_str(), "success" | "skipped"),
        };
        page.statuses.into_iter().flatten().map(check).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn pull(changes: &[(&str, Value)]) -> Option<ForgePullRequest> {
        let branch = json!({ "label": "fix", "ref": "fix", "sha": "a".repeat(40), "repo": { "id": 1 } });
        let mut pull = json!({
            "number": 1, "title": "t", "html_url": "u", "state": "open", "draft": null, "flow": 0, "head": branch,
            "base": branch, "merged": false, "mergeable": true, "updated_at": "2026-01-01T00:00:00Z",
        });
        for (pointer, value) in changes {
            *pull.pointer_mut(pointer).unwrap() = value.clone();
        }
        serde_json::from_value::<Pull>(pull).unwrap().into_model().unwrap()
    }

    #[test]
    fn a_head_that_is_no_branch_of_the_repository_is_a_fork() {
        assert!(!pull(&[]).unwrap().is_fork);
        for change in [
            ("/flow", json!(1)),
            ("/head/label", json!("")),
            ("/head/ref", json!("refs/pull/1/head")),
            ("/head/repo", Value::Null),
            ("/head/repo/id", json!(2)),
        ] {
            assert!(pull(&[change]).unwrap().is_fork);
        }
    }

    #[test]
    fn a_merged_pull_request_keeps_the_name_of_its_deleted_branch() {
        let merged = pull(&[("/merged", json!(true)), ("/head/ref", json!("refs/pull/1/head"))]).unwrap();
        assert_eq!((merged.head_branch.as_str(), merged.is_fork), ("fix", false));
    }

    #[test]
    fn the_default_merge_style_is_used_only_if_it_is_allowed() {
        let preferred = |default: &str| {
            MergeStyles(
                json!({ "default_merge_style": default, "allow_squash_merge": true, "allow_rebase": true }),
            )
            .preferred()
        };
        assert_eq!([preferred("rebase"), preferred("merge")], [Some("rebase"), Some("squash")]);
    }

    #[test]
    fn the_title_marks_a_draft_only_without_the_draft_field() {
        assert!(pull(&[("/title", json!("[wip] t"))]).unwrap().is_draft);
        assert!(!pull(&[("/title", json!("WIP: t")), ("/draft", json!(false))]).unwrap().is_draft);
    }

    #[test]
    fn a_repository_that_needs_a_sign_in_is_private() {
        let is_private = |internal: bool, visibility: &str| {
            let repository =
                json!({ "private": false, "internal": internal, "owner": { "visibility": visibility } });
            serde_json::from_value::<Repository>(repository).unwrap().is_private()
        };
        assert!(is_private(true, "public") && is_private(false, "limited") && !is_private(false, "public"));
    }
}
