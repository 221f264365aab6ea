//! GitHub's JSON objects, with every field that its OpenAPI description requires.

use chrono::{DateTime, SecondsFormat, Utc};
use plumbline_core::targets::forges::Account;
use serde_json::{Value, json};

use super::APP_LOGIN;
use crate::fake_github::APP_ID;
use crate::forges::hosted::model::{Check, Model, Note, Pull, Review, WrittenReview};
use crate::forges::hosted::server::join;
use crate::forges::{MAIN, Verdict};

const LONG_AGO: &str = "2024-01-01T00:00:00Z";
const REPOSITORY_URLS: &str = "archive assignees blobs branches collaborators comments commits compare contents \
    contributors deployments downloads events forks git git_commits git_refs git_tags hooks issue_comment issue_events \
    issues keys labels languages merges milestones notifications pulls releases ssh stargazers statuses subscribers \
    subscription svn tags teams trees";

pub(super) fn time(at: DateTime<Utc>) -> String {
    at.to_rfc3339_opts(SecondsFormat::Secs, true)
}

/// An object that has the same value under each of the space-separated names.
pub(super) fn same(names: &str, value: impl Into<Value>) -> Value {
    let value = value.into();
    names.split(' ').map(|name| (name, value.clone())).collect()
}

/// The IDs and URLs that every object has, and a `NAME_url` for each of the space-separated names.
pub(super) fn identity(model: &Model, id: i64, names: &str) -> Value {
    // Plumbline must not follow URLs in responses, so these lead nowhere.
    let url = format!("{}/objects/{id}", model.origin);
    let urls =
        names.split_whitespace().map(|name| (format!("{name}_url"), format!("{url}/{name}"))).collect();
    join([json!({ "id": id, "node_id": format!("node{id}"), "url": url, "html_url": url }), urls])
}

pub(super) fn owner() -> Account {
    Account { id: 1, login: "acme".into(), is_bot: false }
}

pub(super) fn user(model: &Model, account: &Account) -> Value {
    let urls =
        "avatar events followers following gists organizations received_events repos starred subscriptions";
    let kind = if account.is_bot { "Bot" } else { "User" };
    let own = json!({ "login": account.login, "type": kind, "gravatar_id": "", "site_admin": false });
    join([identity(model, account.id, urls), own])
}

pub(super) fn profile(model: &Model, account: &Account) -> Value {
    join([
        user(model, account),
        same("bio blog company email hireable location name", Value::Null),
        same("followers following public_gists public_repos", 0),
        same("created_at updated_at", LONG_AGO),
    ])
}

pub(super) fn app(model: &Model) -> Value {
    let own = json!({
        "slug": "plumbline", "name": "Plumbline", "client_id": APP_ID, "description": null,
        "owner": user(model, &owner()), "permissions": {}, "events": [],
    });
    join([identity(model, 99, "external"), same("created_at updated_at", LONG_AGO), own])
}

/// The repository, or its fork if `owner` is another account.
pub(super) fn repository(model: &Model, owner: &Account) -> Value {
    let is_fork = *owner != self::owner();
    let name = if is_fork { format!("{}/infra", owner.login) } else { model.path.clone() };
    let page = format!("{}/{name}", model.origin);
    join([
        identity(model, owner.id + 6, REPOSITORY_URLS),
        same("description homepage language license mirror_url", Value::Null),
        same(
            "archived disabled has_discussions has_downloads has_issues has_pages has_projects has_wiki",
            false,
        ),
        same("forks forks_count network_count open_issues open_issues_count size stargazers_count", 0),
        same("subscribers_count watchers watchers_count", 0),
        same("created_at pushed_at updated_at", LONG_AGO),
        json!({
            "name": name.rsplit('/').next(), "full_name": name, "owner": user(model, owner), "fork": is_fork,
            "private": model.is_private, "visibility": if model.is_private { "private" } else { "public" },
            "html_url": page, "clone_url": format!("{page}.git"), "default_branch": MAIN, "topics": [],
        }),
    ])
}

/// The fields that a pull request shares with its issue.
pub(super) fn issue(model: &Model, pull: &Pull) -> Value {
    join([
        identity(model, 1000 + pull.number, "comments"),
        same("active_lock_reason assignee milestone", Value::Null),
        same("assignees labels", json!([])),
        json!({
            "number": pull.number, "title": pull.title, "body": (!pull.body.is_empty()).then_some(&pull.body),
            "html_url": format!("{}/{}/pull/{}", model.origin, model.path, pull.number),
            "state": if pull.is_open() { "open" } else { "closed" }, "draft": pull.is_draft, "locked": false,
            "user": user(model, &pull.author), "author_association": "MEMBER", "created_at": time(pull.created_at),
            "updated_at": time(pull.updated_at), "closed_at": pull.closed_at.map(time),
        }),
    ])
}

/// A pull request as lists show it: without `merged` and `mergeable`.
pub(super) fn listed_pull(model: &Model, pull: &Pull) -> Value {
    let side = |owner: &Account, branch: &str, sha: &str| {
        json!({
            "label": format!("{}:{branch}", owner.login), "ref": branch, "sha": sha,
            "repo": repository(model, owner), "user": user(model, owner),
        })
    };
    let head_owner = if pull.is_fork() { pull.author.clone() } else { owner() };
    let links = "comments commits html issue review_comment review_comments self statuses";
    // Before the merge GitHub reports a test merge here, which is on no branch.
    let merge_sha = pull.merge.as_ref().map(|(_, sha)| sha).or(pull.merged_tree.as_ref());
    let stack = pull.stack.iter().map(|(base, position)| {
        ("stack", json!({ "base": { "ref": base, "sha": model.branches[base] }, "position": position }))
    });
    join([
        stack.collect(),
        identity(
            model,
            1000 + pull.number,
            "commits diff issue patch review_comment review_comments statuses",
        ),
        issue(model, pull),
        same("requested_reviewers requested_teams", json!([])),
        json!({
            "head": side(&head_owner, pull.head_branch(), &pull.head_sha),
            "base": side(&owner(), &pull.base, &pull.base_sha),
            "merge_commit_sha": merge_sha, "merged_at": pull.merge.as_ref().and(pull.closed_at).map(time),
            "auto_merge": null, "_links": same(links, json!({ "href": model.origin })),
        }),
    ])
}

/// A pull request whose target branch requires an approval and all checks.
pub(super) fn pull(model: &Model, pull: &Pull) -> Value {
    let is_computed = pull.is_open() && model.is_computed();
    let mergeable = is_computed.then_some(pull.merged_tree.is_some());
    let is_passing = model.latest_checks(&pull.head_sha).iter().all(|check| check.state == "success");
    let is_approved = pull.has_verdict(Verdict::Approve) && !pull.has_verdict(Verdict::RequestChanges);
    let state = match mergeable {
        None => "unknown",
        Some(false) => "dirty",
        Some(true) if pull.is_draft => "draft",
        Some(true) if is_passing && is_approved => "clean",
        Some(true) => "blocked",
    };
    let own = json!({
        "merged": pull.merge.is_some(), "merged_by": null, "mergeable": mergeable, "mergeable_state": state,
        "maintainer_can_modify": false,
    });
    let counts = same("additions changed_files comments commits deletions review_comments", 0);
    join([listed_pull(model, pull), counts, own])
}

pub(super) fn reaction_counts(model: &Model, eyes: usize) -> Value {
    let own = json!({ "url": model.origin, "total_count": eyes, "eyes": eyes });
    join([same("+1 -1 confused heart hooray laugh rocket", 0), own])
}

pub(super) fn comment(model: &Model, note: &Note) -> Value {
    let own = json!({
        "body": note.body, "user": user(model, &note.author), "author_association": "MEMBER",
        "issue_url": format!("{}/api/v3/repos/{}/issues/{}", model.origin, model.path, note.number),
        "performed_via_github_app": (note.author.login == APP_LOGIN).then(|| app(model)),
        "reactions": reaction_counts(model, note.reactions.len()),
        "created_at": time(note.created_at), "updated_at": time(note.updated_at),
    });
    join([identity(model, note.id, ""), own])
}

/// Reviewers are private members of the organisation, whose membership a token without `members: read` cannot see.
pub(super) fn review(model: &Model, review: &Review) -> Value {
    let state = match review.verdict {
        _ if review.is_dismissed => "DISMISSED",
        Verdict::Approve => "APPROVED",
        Verdict::RequestChanges => "CHANGES_REQUESTED",
    };
    let own = json!({
        "user": user(model, &review.author), "author_association": "CONTRIBUTOR", "body": "", "commit_id": review.sha,
        "state": state,
        "submitted_at": time(review.created_at), "_links": same("html pull_request", json!({ "href": model.origin })),
    });
    join([identity(model, review.id, "pull_request"), own])
}

/// A review without a verdict. A pending one is listed too, as it is for its own author.
pub(super) fn written_review(model: &Model, review: &WrittenReview, sha: &str) -> Value {
    let summary = &review.summary;
    let mut own = json!({
        "user": user(model, &summary.author), "author_association": "CONTRIBUTOR", "body": summary.body, "commit_id": sha,
        "state": "PENDING", "_links": same("html pull_request", json!({ "href": model.origin })),
    });
    if !review.is_pending {
        (own["state"], own["submitted_at"]) = ("COMMENTED".into(), time(summary.created_at).into());
    }
    join([identity(model, summary.id, "pull_request"), own])
}

pub(super) fn status(model: &Model, check: &Check) -> Value {
    let own = json!({
        "state": check.state, "context": check.context, "description": check.description, "creator": null,
        "target_url": (!check.url.is_empty()).then_some(&check.url),
    });
    join([identity(model, check.id, "avatar"), same("created_at updated_at", time(check.created_at)), own])
}

pub(super) fn check_run(model: &Model, check: &Check) -> Value {
    let is_done = check.state != "pending";
    let annotations = json!({ "annotations_count": 0, "annotations_url": model.origin });
    let own = json!({
        "name": check.context, "head_sha": check.sha, "status": if is_done { "completed" } else { "in_progress" },
        "conclusion": is_done.then_some(&check.state), "started_at": time(check.created_at),
        "completed_at": is_done.then(|| time(check.created_at)), "pull_requests": [], "check_suite": { "id": check.suite },
        "output": join([same("summary text title", Value::Null), annotations]),
    });
    join([identity(model, check.id, "details"), same("app external_id", Value::Null), own])
}

pub(super) fn hook(model: &Model, settings: &Value) -> Value {
    let defaults = json!({
        "type": "Repository", "name": "web", "active": true, "events": ["push"],
        "last_response": { "code": null, "status": "unused", "message": null },
    });
    let identity = identity(model, settings["id"].as_i64().unwrap(), "ping test");
    let mut hook = join([identity, same("created_at updated_at", LONG_AGO), defaults, settings.clone()]);
    if let Some(secret) = hook.pointer_mut("/config/secret") {
        *secret = "********".into();
    }
    hook
}
