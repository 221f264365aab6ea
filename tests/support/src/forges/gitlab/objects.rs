//! GitLab's JSON objects, after its REST documentation. Fields about other features are left out.

use chrono::{DateTime, SecondsFormat, Utc};
use plumbline_core::formats::forges::PullRequestStatus;
use plumbline_core::targets::forges::Account;
use serde_json::{Value, json};

use crate::forges::hosted::model::{Check, Model, Note, Pull, Review};
use crate::forges::hosted::server::join;
use crate::forges::{MAIN, MergeStyle, Verdict};

pub(super) const PROJECT_ID: i64 = 7;
const FORK_ID: i64 = 8;

pub(super) fn time(at: DateTime<Utc>) -> String {
    at.to_rfc3339_opts(SecondsFormat::Millis, true)
}

/// An author or reviewer. Only a profile has the `bot` field; bots are named like those of access tokens.
pub(super) fn user(account: &Account) -> Value {
    let bot = account.login.strip_suffix("[bot]").map(|name| format!("project_{PROJECT_ID}_bot_{name}"));
    let username = bot.unwrap_or_else(|| account.login.clone());
    json!({ "id": account.id, "username": username, "name": username, "state": "active" })
}

pub(super) fn profile(account: &Account) -> Value {
    join([user(account), json!({ "bot": account.is_bot })])
}

pub(super) fn project(model: &Model) -> Value {
    let page = format!("{}/{}", model.origin, model.path);
    json!({
        "id": PROJECT_ID, "name": "infra", "path_with_namespace": model.path, "default_branch": MAIN, "web_url": page,
        "only_allow_merge_if_pipeline_succeeds": !model.rules.checks.is_empty(),
        "merge_trains_enabled": model.queue.is_enabled,
        "http_url_to_repo": format!("{page}.git"), "visibility": if model.is_private { "private" } else { "public" },
    })
}

/// The fields that the API and the webhooks have in common.
pub(super) fn attributes(model: &Model, pull: &Pull) -> Value {
    let state = match pull.status {
        PullRequestStatus::Open => "opened",
        PullRequestStatus::Merged => "merged",
        PullRequestStatus::Closed => "closed",
    };
    // Squashing and rebasing fast-forward here, so only the first style has a merge commit.
    let made_by = |style| pull.merge.as_ref().filter(|(used, _)| *used == style).map(|(_, sha)| sha);
    let merge_status = match (!model.is_computed(), pull.merged_tree.is_some()) {
        (true, _) => "checking",
        (false, true) => "can_be_merged",
        (false, false) => "cannot_be_merged",
    };
    json!({
        "id": 1000 + pull.number, "iid": pull.number, "state": state, "draft": pull.is_draft,
        "title": format!("{}{}", if pull.is_draft { "Draft: " } else { "" }, pull.title),
        "description": (!pull.body.is_empty()).then_some(&pull.body),
        "source_branch": pull.head_branch(), "target_branch": pull.base, "target_project_id": PROJECT_ID,
        "source_project_id": if pull.is_fork() { FORK_ID } else { PROJECT_ID },
        "merge_commit_sha": made_by(MergeStyle::Commit), "squash_commit_sha": made_by(MergeStyle::Squash),
        "merge_status": merge_status, "detailed_merge_status": detailed_merge_status(model, pull),
        "created_at": time(pull.created_at), "updated_at": time(pull.updated_at),
    })
}

pub(super) fn page_of(model: &Model, pull: &Pull) -> String {
    format!("{}/{}/-/merge_requests/{}", model.origin, model.path, pull.number)
}

pub(super) fn merge_request(model: &Model, pull: &Pull) -> Value {
    let ended = |status| pull.closed_at.filter(|_| pull.status == status).map(time);
    let own = json!({
        "project_id": PROJECT_ID, "author": user(&pull.author), "sha": pull.head_sha, "web_url": page_of(model, pull),
        "merged_at": ended(PullRequestStatus::Merged), "closed_at": ended(PullRequestStatus::Closed),
        "has_conflicts": model.is_computed() && pull.merged_tree.is_none(),
        "blocking_discussions_resolved": !model.rules.has_open_thread,
    });
    join([attributes(model, pull), own])
}

/// The newest CI pipeline, even after a push; without one, the external pipeline of the head commit.
pub(crate) fn head_pipeline(model: &Model, pull: &Pull) -> Option<Value> {
    let newest = model.pipelines.iter().rfind(|pipeline| pipeline.number == pull.number);
    let (sha, suite) = newest.map_or((&pull.head_sha, 0), |pipeline| (&pipeline.sha, pipeline.id));
    let mut checks = model.latest_checks(sha);
    checks.retain(|check| check.suite == suite);
    let has = |state: &str| checks.iter().any(|check| check.state == state);
    let status =
        ["running", "pending", "failed", "canceled", "success"].into_iter().find(|state| has(state))?;
    let own = match newest {
        Some(pipeline) => {
            json!({ "id": pipeline.id, "ref": pipeline.git_ref, "source": pipeline.source() })
        }
        None => json!({ "id": 2000 + pull.number, "ref": pull.head_branch(), "source": "external" }),
    };
    Some(join([own, json!({ "sha": sha, "status": status, "project_id": PROJECT_ID })]))
}

/// The merge checks that fail, in a project that requires an approval. GitLab checks CI last.
pub(super) fn failed_checks(model: &Model, pull: &Pull) -> Vec<&'static str> {
    let rules = &model.rules;
    let has_passed = head_pipeline(model, pull).is_some_and(|pipeline| pipeline["status"] == "success");
    let conditions = [
        (!pull.is_open(), "not_open"),
        (pull.is_draft, "draft_status"),
        (pull.has_verdict(Verdict::RequestChanges), "requested_changes"),
        (rules.has_open_thread, "discussions_not_resolved"),
        (approvers(pull).is_empty(), "not_approved"),
        (!has_passed && rules.policy_requires_pipeline, "security_policy_pipeline_check"),
        (rules.unmet.is_some(), rules.unmet.unwrap_or_default()),
        (pull.merged_tree.is_none(), "conflict"),
        (!has_passed && (rules.group_requires_pipeline || !rules.checks.is_empty()), "ci_must_pass"),
    ];
    conditions.into_iter().filter(|(is_unmet, _)| *is_unmet).map(|(_, check)| check).collect()
}

fn detailed_merge_status(model: &Model, pull: &Pull) -> &'static str {
    let is_running = head_pipeline(model, pull)
        .is_some_and(|pipeline| pipeline["status"] == "running" || pipeline["status"] == "pending");
    match failed_checks(model, pull).first().copied() {
        _ if !model.is_computed() => "checking",
        Some("ci_must_pass") if is_running => "ci_still_running",
        first => first.unwrap_or("mergeable"),
    }
}

/// Approvals survive a push, as they do in GitLab Free.
fn approvers(pull: &Pull) -> Vec<&Review> {
    let mut reviews = pull.latest_reviews();
    reviews.retain(|review| review.verdict == Verdict::Approve);
    reviews
}

pub(super) fn approvals(pull: &Pull) -> Value {
    let entry =
        |review: &Review| json!({ "user": user(&review.author), "approved_at": time(review.created_at) });
    let approved_by: Vec<Value> = approvers(pull).into_iter().map(entry).collect();
    json!({
        "iid": pull.number, "approved": !approved_by.is_empty(), "approved_by": approved_by,
        "approvals_required": 1, "approvals_left": u8::from(approved_by.is_empty()),
    })
}

/// The versions of the diff, newest first.
pub(super) fn versions(pull: &Pull) -> Vec<Value> {
    let versions = pull.versions.iter().enumerate().rev();
    versions
        .map(|(index, (sha, at))| json!({ "id": index + 1, "head_commit_sha": sha, "created_at": time(*at) }))
        .collect()
}

pub(super) fn reviewer(review: &Review) -> Value {
    let state = if review.verdict == Verdict::Approve { "approved" } else { "requested_changes" };
    json!({ "user": user(&review.author), "state": state, "created_at": time(review.created_at) })
}

pub(super) fn note(note: &Note) -> Value {
    json!({
        "id": note.id, "type": null, "body": note.body, "author": user(&note.author), "system": note.is_system,
        "noteable_type": "MergeRequest", "noteable_iid": note.number, "internal": false,
        "created_at": time(note.created_at), "updated_at": time(note.updated_at),
    })
}

pub(super) fn status(check: &Check) -> Value {
    json!({
        "id": check.id, "sha": check.sha, "ref": check.branch, "name": check.context, "status": check.state,
        "description": check.description, "target_url": check.url, "allow_failure": false,
        "created_at": time(check.created_at),
    })
}

pub(super) fn hook(settings: &Value) -> Value {
    let defaults = json!({ "push_events": true, "merge_requests_events": false, "note_events": false });
    let mut hook = join([defaults, settings.clone()]);
    hook.as_object_mut().unwrap().remove("token");
    hook
}
