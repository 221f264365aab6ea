//! What GitLab reports about a merge request's conflicts, approvals and jobs.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::Deserialize;

use super::responses::{Note, User, account};
use crate::targets::forges::failures;
use crate::targets::forges::obstacles::{self, Check, Review, Verdict};

/// The system note that records an approval.
const APPROVAL_NOTE: &str = "approved this merge request";
pub(super) const PIPELINE_POLICY: &str = "security_policy_pipeline_check";
/// Our own pending statuses fail these merge checks, so the other jobs decide instead.
const PIPELINE_CHECKS: [&str; 3] = ["ci_must_pass", "ci_still_running", PIPELINE_POLICY];

/// The fields of a merge request that say whether it can be merged.
#[derive(Deserialize)]
pub(super) struct Mergeability {
    pub sha: Option<String>,
    has_conflicts: Option<bool>,
    merge_status: Option<String>,
    detailed_merge_status: Option<String>,
    /// True if the project does not require it.
    blocking_discussions_resolved: Option<bool>,
    pub head_pipeline: Option<Pipeline>,
    /// The author's choice, unless the project requires or forbids squashing.
    pub squash_on_merge: Option<bool>,
}

#[derive(Deserialize)]
pub(super) struct Pipeline {
    sha: Option<String>,
    status: String,
}

/// A merge check in the GraphQL API.
#[derive(Deserialize)]
pub(super) struct MergeCheck {
    identifier: String,
    status: String,
}

#[derive(Deserialize)]
pub(super) struct Approvals {
    pub approved_by: Vec<Approval>,
    /// Only with approval rules.
    pub approvals_left: Option<i64>,
}

#[derive(Deserialize)]
pub(super) struct Approval {
    user: User,
    /// Only in recent versions.
    pub approved_at: Option<DateTime<Utc>>,
}

/// A version of the diff, created by a push or a change of the target branch.
#[derive(Deserialize)]
pub(super) struct Version {
    head_commit_sha: Option<String>,
    created_at: DateTime<Utc>,
}

#[derive(Deserialize)]
pub(super) struct Reviewer {
    user: User,
    state: String,
}

/// A CI job or an external commit status.
#[derive(Deserialize)]
pub(super) struct Job {
    id: i64,
    name: String,
    #[serde(rename = "ref")]
    branch: Option<String>,
    status: String,
    allow_failure: Option<bool>,
}

impl Mergeability {
    /// Whether the head pipeline runs on another commit, so that its jobs are not among the head's statuses.
    pub(super) fn has_pipeline_elsewhere(&self) -> bool {
        self.head_pipeline.as_ref().is_some_and(|run| run.sha.is_some() && run.sha != self.sha)
    }

    /// Empty before GitLab 15.6.
    pub(super) fn detail(&self) -> &str {
        self.detailed_merge_status.as_deref().unwrap_or_default()
    }

    /// Whether the pipeline blocks the merge, by a setting of the project, its group or a policy.
    pub(super) fn awaits_pipeline(&self) -> bool {
        PIPELINE_CHECKS.contains(&self.detail())
    }

    pub(super) fn is_computed(&self) -> bool {
        let is_final = |status: &str| status == "can_be_merged" || self.has_conflicts == Some(true);
        self.has_conflicts.is_some()
            && self.merge_status.as_deref().map_or(!self.detail().is_empty(), is_final)
            && !matches!(self.detail(), "unchecked" | "checking" | "preparing" | "approvals_syncing")
    }

    pub(super) fn obstacles(&self) -> Vec<String> {
        let mut found: Vec<String> = Vec::new();
        if self.has_conflicts == Some(true) || self.detail() == "conflict" {
            found.push(obstacles::CONFLICTS.into());
        } else if !self.is_computed() {
            found.push(obstacles::NOT_COMPUTED.into());
        }
        if self.has_pipeline_elsewhere()
            && self.head_pipeline.as_ref().is_some_and(|run| run.status != "success")
        {
            found.push("its pipeline has not passed".into());
        }
        if self.blocking_discussions_resolved == Some(false) {
            found.push(obstacles::UNRESOLVED.into());
        }
        found
    }
}

impl MergeCheck {
    pub(super) fn unmet_rule(&self) -> Option<String> {
        match self.status.as_str() {
            "SUCCESS" | "INACTIVE" | "WARNING" => None,
            _ => unmet_rule(&self.identifier.to_ascii_lowercase()),
        }
    }
}

impl Approval {
    /// An approval names no commit and can survive a push, so it counts only if it is newer than the head.
    pub(super) fn into_model(self, head_since: Option<DateTime<Utc>>, notes: &[Note]) -> Review {
        let noted = notes
            .iter()
            .filter(|note| note.system && note.body.as_deref() == Some(APPROVAL_NOTE))
            .filter(|note| note.author.as_ref().is_some_and(|author| author.id == self.user.id))
            .map(|note| note.created_at)
            .max();
        let submitted_at = self.approved_at.or(noted);
        Review {
            id: submitted_at.map_or(0, |at| at.timestamp_millis()),
            submitted_at,
            reviewer: account(Some(self.user)),
            verdict: Verdict::Approved,
            is_at_head: submitted_at.zip(head_since).is_some_and(|(at, since)| at >= since),
            // GitLab accepts approvals only from eligible members.
            can_write: true,
        }
    }
}

impl Reviewer {
    /// `None` unless the reviewer requests changes.
    pub(super) fn into_model(self) -> Option<Review> {
        (self.state == "requested_changes").then_some(Review {
            id: 0,
            submitted_at: None,
            reviewer: account(Some(self.user)),
            verdict: Verdict::ChangesRequested,
            is_at_head: true,
            can_write: true,
        })
    }
}

/// The obstacle for a merge status. GitLab keeps adding checks, so an unknown status blocks.
pub(super) fn unmet_rule(status: &str) -> Option<String> {
    match status {
        // Callers refuse a draft themselves.
        "" | "mergeable" | "draft_status" => None,
        _ if PIPELINE_CHECKS.contains(&status) => None,
        "need_rebase" => Some(obstacles::BEHIND.into()),
        _ => Some(format!("GitLab blocks its merge: {}", failures::line(status).replace('_', " "))),
    }
}

/// Since when `sha` has been the head without interruption; `None` if the newest version has another head.
pub(super) fn head_since(mut versions: Vec<Version>, sha: &str) -> Option<DateTime<Utc>> {
    versions.sort_by_key(|version| version.created_at);
    let current = versions.iter().rev().take_while(|version| version.head_commit_sha.as_deref() == Some(sha));
    current.map(|version| version.created_at).min()
}

/// The latest result of each job. A commit can have several pipelines for one ref.
pub(super) fn checks(mut jobs: Vec<Job>) -> Vec<Check> {
    jobs.sort_by_key(|job| job.id);
    let mut latest = BTreeMap::new();
    for job in jobs {
        let has_passed =
            job.allow_failure == Some(true) || matches!(job.status.as_str(), "success" | "skipped");
        latest.insert((job.name, job.branch), has_passed);
    }
    latest.into_iter().map(|((name, _), has_passed)| Check { name, has_passed }).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, from_value, json};

    use super::*;

    fn at(hour: u32) -> String {
        format!("2026-01-01T{hour:02}:00:00Z")
    }

    #[test]
    fn an_approval_counts_only_if_it_followed_the_last_push() {
        let version = |sha: &str, hour| json!({ "head_commit_sha": sha, "created_at": at(hour) });
        let versions = json!([version("a", 6), version("a", 4), version("b", 3), version("a", 1)]);
        let since = head_since(from_value(versions).unwrap(), "a");
        let user = json!({ "id": 2, "username": "reviewer" });
        let counts = |approved_at: Option<String>, notes: &[Note]| {
            let approval: Approval = from_value(json!({ "user": user, "approved_at": approved_at })).unwrap();
            approval.into_model(since, notes).is_at_head
        };
        let note = |system: bool| -> Note {
            from_value(json!({
                "id": 1, "author": user, "body": APPROVAL_NOTE, "system": system, "created_at": at(5), "updated_at": at(5),
            }))
            .unwrap()
        };
        assert!(counts(Some(at(5)), &[]) && !counts(Some(at(2)), &[]));
        assert!(counts(None, &[note(true)]) && !counts(None, &[note(false)]));
    }

    #[test]
    fn retried_and_optional_jobs_do_not_fail_a_commit() {
        let jobs = json!([
            { "id": 2, "name": "build", "status": "success" },
            { "id": 1, "name": "build", "status": "failed" },
            { "id": 3, "name": "lint", "status": "failed", "allow_failure": true },
            { "id": 4, "name": "test", "status": "manual", "allow_failure": false },
        ]);
        let passed: Vec<bool> =
            checks(from_value(jobs).unwrap()).iter().map(|check| check.has_passed).collect();
        assert_eq!(passed, [true, true, false]);
    }

    #[test]
    fn a_rule_that_gitlab_names_is_unmet_unless_it_is_the_pipeline() {
        assert_eq!(unmet_rule("locked_paths").unwrap(), "GitLab blocks its merge: locked paths");
        assert_eq!(unmet_rule("ci_must_pass"), None);
    }

    #[test]
    fn only_a_computed_merge_status_is_no_obstacle() {
        let found = |key: &str, value: Value| {
            let mut request = json!({ "sha": "a", "has_conflicts": false, "merge_status": "can_be_merged" });
            request[key] = value;
            from_value::<Mergeability>(request).unwrap().obstacles()
        };
        assert!(found("head_pipeline", json!({ "sha": "a", "status": "running" })).is_empty());
        assert_eq!(found("head_pipeline", json!({ "sha": "b", "status": "running" })).len(), 1);
        assert_eq!(found("merge_status", json!("checking")), [obstacles::NOT_COMPUTED]);
        assert_eq!(found("merge_status", Value::Null), [obstacles::NOT_COMPUTED]);
        assert_eq!(found("has_conflicts", json!(true)), [obstacles::CONFLICTS]);
    }
}
