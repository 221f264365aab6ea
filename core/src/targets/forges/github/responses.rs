//! GitHub's responses and their mapping to the model.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::Deserialize;

use crate::formats::forges::PullRequestStatus;
use crate::targets::forges::obstacles::{Check, Review, Verdict};
use crate::targets::forges::wire::{self, Identified, User};
use crate::targets::forges::{ForgeError, ForgePullRequest};

#[derive(Deserialize)]
pub(super) struct Repository {
    pub id: i64,
    /// Also true for internal repositories.
    pub private: bool,
    pub full_name: String,
    allow_merge_commit: Option<bool>,
    allow_squash_merge: Option<bool>,
    allow_rebase_merge: Option<bool>,
}

#[derive(Deserialize)]
pub(super) struct Pull {
    number: i64,
    title: String,
    body: Option<String>,
    html_url: String,
    state: String,
    draft: Option<bool>,
    user: Option<User>,
    pub head: Branch,
    base: Branch,
    /// Set if the pull request is part of a stack.
    stack: Option<Stack>,
    merge_commit_sha: Option<String>,
    merged_at: Option<DateTime<Utc>>,
    pub updated_at: DateTime<Utc>,
    /// Null until GitHub has computed it, and absent from lists.
    pub mergeable: Option<bool>,
    pub mergeable_state: Option<String>,
    /// The number of comments; absent from lists.
    pub comments: Option<usize>,
}

#[derive(Deserialize)]
pub(super) struct Branch {
    #[serde(rename = "ref")]
    name: String,
    pub sha: String,
    repo: Option<Identified>,
}

#[derive(Deserialize)]
struct Stack {
    /// The branch that the whole stack merges into, and whose rules apply.
    base: Branch,
}

#[derive(Deserialize)]
pub(super) struct Permission {
    /// `admin`, `write`, `read` or `none`. Other roles are mapped to these.
    pub permission: String,
}

#[derive(Deserialize)]
pub(super) struct PullReview {
    pub user: Option<User>,
    pub id: i64,
    pub body: Option<String>,
    /// Absent while the review is pending.
    pub submitted_at: Option<DateTime<Utc>>,
    state: String,
    commit_id: Option<String>,
}

/// The latest status of each context.
#[derive(Deserialize)]
pub(super) struct Statuses {
    statuses: Vec<Status>,
}

#[derive(Deserialize)]
struct Status {
    context: String,
    state: String,
}

#[derive(Deserialize)]
pub(super) struct CheckRuns {
    check_runs: Vec<CheckRun>,
}

#[derive(Deserialize)]
pub(super) struct CheckRun {
    id: i64,
    name: String,
    /// Null until the run completes.
    conclusion: Option<String>,
    check_suite: Option<Identified>,
}

#[derive(Deserialize)]
pub(super) struct WorkflowRuns {
    workflow_runs: Vec<WorkflowRun>,
}

#[derive(Deserialize)]
pub(super) struct WorkflowRun {
    workflow_id: i64,
    check_suite_id: Option<i64>,
}

impl Repository {
    /// The merge methods that are not known to be turned off.
    pub(super) fn merge_methods(&self) -> Vec<&'static str> {
        let all = [
            ("merge", self.allow_merge_commit),
            ("squash", self.allow_squash_merge),
            ("rebase", self.allow_rebase_merge),
        ];
        all.into_iter().filter(|(_, is_allowed)| *is_allowed != Some(false)).map(|(name, _)| name).collect()
    }
}

impl Pull {
    pub(super) fn is_stacked(&self) -> bool {
        self.stack.is_some()
    }

    /// Whether unmerged pull requests of its stack are below it.
    pub(super) fn is_above_others(&self) -> bool {
        self.stack.as_ref().is_some_and(|stack| stack.base.name != self.base.name)
    }

    pub(super) fn into_model(self) -> Result<ForgePullRequest, ForgeError> {
        // List items have no `merged` field.
        let status = match (self.merged_at, self.state.as_str()) {
            (Some(_), _) => PullRequestStatus::Merged,
            (None, "open") => PullRequestStatus::Open,
            (None, _) => PullRequestStatus::Closed,
        };
        // Before the merge, this field names a test merge.
        let merge_commit = self.merge_commit_sha.filter(|_| status == PullRequestStatus::Merged);
        Ok(ForgePullRequest {
            number: self.number,
            title: wire::text(self.title),
            body: wire::text(self.body),
            url: wire::text(self.html_url),
            status,
            is_draft: self.draft.unwrap_or(false),
            is_fork: self.head.repo.zip(self.base.repo).is_none_or(|(head, base)| head.id != base.id),
            author: wire::account(self.user),
            head_branch: wire::text(self.head.name),
            head_sha: wire::commit_id(&self.head.sha)?,
            base_branch: wire::text(self.stack.map_or(self.base.name, |stack| stack.base.name)),
            merge_commit_sha: wire::optional_commit_id(merge_commit.as_deref())?,
            merged_at: self.merged_at,
            updated_at: self.updated_at,
        })
    }
}

impl PullReview {
    /// `None` for a review without a verdict. The reviewer's access is not known yet.
    pub(super) fn into_model(self, head_sha: &str) -> Option<Review> {
        let verdict = match self.state.as_str() {
            "APPROVED" => Verdict::Approved,
            "CHANGES_REQUESTED" => Verdict::ChangesRequested,
            "DISMISSED" => Verdict::Dismissed,
            _ => return None,
        };
        Some(Review {
            id: self.id,
            submitted_at: self.submitted_at,
            reviewer: wire::account(self.user),
            verdict,
            is_at_head: self.commit_id.as_deref() == Some(head_sha),
            can_write: false,
        })
    }
}

impl From<Statuses> for Vec<Check> {
    fn from(page: Statuses) -> Self {
        let check = |status: Status| Check { name: status.context, has_passed: status.state == "success" };
        page.statuses.into_iter().map(check).collect()
    }
}

impl From<CheckRuns> for Vec<CheckRun> {
    fn from(page: CheckRuns) -> Self {
        page.check_runs
    }
}

impl From<WorkflowRuns> for Vec<WorkflowRun> {
    fn from(page: WorkflowRuns) -> Self {
        page.workflow_runs
    }
}

impl CheckRun {
    /// Whether it has not passed, and a newer run has its name.
    pub(super) fn may_be_outdated(&self, runs: &[Self]) -> bool {
        !self.has_passed() && runs.iter().any(|other| other.name == self.name && other.id > self.id)
    }

    fn has_passed(&self) -> bool {
        matches!(self.conclusion.as_deref(), Some("success" | "neutral" | "skipped"))
    }
}

/// The newest run of each job. Every event adds a check suite to a workflow, and workflows can share job names, so
/// runs of different suites replace each other only if they are known to have the same workflow.
pub(super) fn newest_checks(mut runs: Vec<CheckRun>, workflows: &[WorkflowRun]) -> Vec<Check> {
    runs.sort_by_key(|run| run.id);
    let mut newest = BTreeMap::new();
    for run in runs {
        let suite = run.check_suite.as_ref().map_or(run.id, |suite| suite.id);
        let workflow =
            workflows.iter().find(|one| one.check_suite_id == Some(suite)).map(|one| one.workflow_id);
        let has_passed = run.has_passed();
        newest.insert((run.name, workflow, workflow.is_none().then_some(suite)), has_passed);
    }
    newest.into_iter().map(|((name, ..), has_passed)| Check { name, has_passed }).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn pull(pointer: &str, value: Value) -> Result<ForgePullRequest, ForgeError> {
        let branch = json!({ "ref": "main", "sha": "a".repeat(40), "repo": { "id": 1 } });
        let mut pull = json!({
            "number": 1, "title": "t", "body": null, "html_url": "u", "state": "open", "user": null, "head": branch,
            "base": branch, "merge_commit_sha": "b".repeat(40), "merged_at": null, "updated_at": "2026-01-01T00:00:00Z",
        });
        *pull.pointer_mut(pointer).unwrap() = value;
        serde_json::from_value::<Pull>(pull).unwrap().into_model()
    }

    #[test]
    fn only_a_merged_pull_request_has_a_merge_commit() {
        let merged = pull("/merged_at", json!("2026-01-01T00:00:00Z")).unwrap();
        assert_eq!(
            (merged.status, merged.merge_commit_sha),
            (PullRequestStatus::Merged, Some("b".repeat(40)))
        );
        for (state, status) in [("open", PullRequestStatus::Open), ("closed", PullRequestStatus::Closed)] {
            let unmerged = pull("/state", json!(state)).unwrap();
            assert_eq!((unmerged.status, unmerged.merge_commit_sha), (status, None));
        }
    }

    #[test]
    fn another_or_a_deleted_head_repository_is_a_fork() {
        assert!(!pull("/head/repo/id", json!(1)).unwrap().is_fork);
        assert!(pull("/head/repo/id", json!(2)).unwrap().is_fork);
        assert!(pull("/head/repo", Value::Null).unwrap().is_fork);
    }

    #[test]
    fn an_invalid_head_commit_is_an_error() {
        assert!(matches!(pull("/head/sha", json!("main")), Err(ForgeError::Refused(_))));
    }
}
