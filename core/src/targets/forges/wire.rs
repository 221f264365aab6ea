//! JSON shapes and validation that several forges share.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use chrono::{DateTime, TimeDelta, Utc};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Account, Comment, CommitStatus, ForgeError, ForgePullRequest, PastStatus, StatusState};
use crate::formats::forges::may_be_command;
use crate::formats::repositories::is_commit_id;

/// Older commands in reviews are not read, so that none runs long after it was written.
/// This outlasts the longest rate limit pause.
const REVIEW_COMMAND_AGE_MAX: TimeDelta = TimeDelta::hours(2);

/// A comment and when other users could first see it.
pub(super) type Dated = (DateTime<Utc>, Comment);

/// Any object of which only the ID matters.
#[derive(Deserialize)]
pub(super) struct Identified {
    pub id: i64,
}

/// A user on GitHub or Forgejo.
#[derive(Deserialize)]
pub(super) struct User {
    id: i64,
    login: String,
    #[serde(rename = "type")]
    kind: Option<String>,
}

/// A comment on GitHub or Forgejo.
#[derive(Deserialize)]
pub(super) struct IssueComment {
    id: i64,
    user: Option<User>,
    body: Option<String>,
    pub created_at: DateTime<Utc>,
    pub updated_at: DateTime<Utc>,
    /// Forgejo sets it on imported comments, whose `user` did not write them.
    original_author: Option<String>,
    pub performed_via_github_app: Option<App>,
}

/// The GitHub App through which a comment was posted.
#[derive(Deserialize)]
pub(super) struct App {
    pub id: i64,
    pub client_id: Option<String>,
}

/// A webhook on GitHub or Forgejo.
#[derive(Deserialize)]
pub(super) struct Hook {
    pub id: i64,
    pub config: HookConfig,
}

/// Where a webhook delivers.
#[derive(Deserialize)]
pub(super) struct HookConfig {
    pub url: Option<String>,
}

impl From<IssueComment> for Comment {
    fn from(comment: IssueComment) -> Self {
        let is_imported = comment.original_author.is_some_and(|name| !name.is_empty());
        Self {
            id: comment.id,
            author: account(comment.user.filter(|_| !is_imported)),
            body: text(comment.body),
            is_edited: comment.updated_at != comment.created_at,
        }
    }
}

/// The request that sets a commit status on GitHub or Forgejo.
pub(super) fn status_body(status: &CommitStatus) -> Value {
    let state = match status.state {
        StatusState::Pending => "pending",
        StatusState::Success => "success",
        StatusState::Failure => "failure",
    };
    json!({ "state": state, "context": status.context, "description": status.description, "target_url": status.url })
}

/// An item of a commit's list of statuses. The aliases are the names on Forgejo and GitLab.
#[derive(Deserialize)]
pub(super) struct ListedStatus {
    id: i64,
    #[serde(alias = "name")]
    context: String,
    #[serde(alias = "status")]
    state: String,
    target_url: Option<String>,
}

pub(super) fn status_history(mut listed: Vec<ListedStatus>) -> Vec<PastStatus> {
    listed.sort_by_key(|status| status.id);
    let past = |status: ListedStatus| PastStatus {
        context: status.context,
        url: text(status.target_url),
        has_passed: status.state == "success",
    };
    listed.into_iter().map(past).collect()
}

/// Replaces a deleted user. No real account has its ID.
pub(super) fn ghost() -> Account {
    Account { id: 0, login: "ghost".into(), is_bot: false }
}

/// Forgejo's built-in users have negative IDs: -1 replaces deleted users, and the others are bots such as Actions.
pub(super) fn account(user: Option<User>) -> Account {
    user.filter(|user| user.id != -1).map_or_else(ghost, |user| Account {
        id: user.id,
        login: text(user.login),
        is_bot: user.id < 0 || user.kind.as_deref() == Some("Bot"),
    })
}

/// Postgres cannot store NUL.
pub(super) fn text(text: impl Into<Option<String>>) -> String {
    text.into().unwrap_or_default().replace('\0', "")
}

/// A full SHA-1 or SHA-256 commit ID in lower case. It is safe in a URL and as an argument of Git.
pub(super) fn commit_id(id: &str) -> Result<String, ForgeError> {
    if is_commit_id(id) {
        Ok(id.to_ascii_lowercase())
    } else {
        Err(ForgeError::Refused("a commit ID is invalid: expected 40 or 64 hexadecimal digits".into()))
    }
}

/// Like [`commit_id`], but null and the empty string mean that there is no commit.
pub(super) fn optional_commit_id(id: Option<&str>) -> Result<Option<String>, ForgeError> {
    id.filter(|id| !id.is_empty()).map(commit_id).transpose()
}

/// Forges report no head commit while they prepare a pull request, or when its commits are lost.
pub(super) fn no_head(number: i64) -> ForgeError {
    ForgeError::Unavailable(format!("the Git host reports no head commit for pull request {number}"))
}

/// The pull requests updated at or after `since`, newest first. Those without a head commit (`None`) are left out, so
/// that they cannot stop polling. Pages shift while they are read, so duplicates are removed.
pub(super) fn updated_since(
    pulls: impl Iterator<Item = Result<Option<ForgePullRequest>, ForgeError>>,
    since: Option<DateTime<Utc>>,
) -> Result<Vec<ForgePullRequest>, ForgeError> {
    let mut pulls = pulls.filter_map(Result::transpose).collect::<Result<Vec<_>, _>>()?;
    pulls.sort_by_key(|pull| Reverse(pull.updated_at));
    let mut seen = BTreeSet::new();
    pulls.retain(|pull| since.is_none_or(|since| pull.updated_at >= since) && seen.insert(pull.number));
    Ok(pulls)
}

/// Comments in the order of their IDs, without duplicates.
pub(super) fn oldest_first<T: Into<Comment>>(comments: impl IntoIterator<Item = T>) -> Vec<Comment> {
    let mut comments: Vec<Comment> = comments.into_iter().map(Into::into).collect();
    comments.sort_by_key(|comment| comment.id);
    comments.dedup_by_key(|comment| comment.id);
    comments
}

/// Commands in reviews count from this time on.
pub(super) fn review_commands_since() -> DateTime<Utc> {
    Utc::now() - REVIEW_COMMAND_AGE_MAX
}

/// The conversation and the recent commands among the texts of reviews, oldest first and without duplicates.
pub(super) fn with_review_commands(conversation: Vec<IssueComment>, mut reviews: Vec<Dated>) -> Vec<Comment> {
    let since = review_commands_since();
    reviews.retain(|(at, comment)| *at >= since && may_be_command(&comment.body));
    let mut all: Vec<Dated> = conversation.into_iter().map(|one| (one.created_at, one.into())).collect();
    all.extend(reviews);
    all.sort_by_key(|(at, comment)| (*at, comment.id));
    all.dedup_by_key(|(_, comment)| comment.id);
    all.into_iter().map(|(_, comment)| comment).collect()
}

/// The ID of the first comment by this account that starts with `marker`.
pub(super) fn first_marked(comments: &[Comment], account_id: i64, marker: &str) -> Option<i64> {
    let mut own = comments.iter().filter(|comment| comment.author.id == account_id);
    own.find(|comment| comment.body.starts_with(marker)).map(|comment| comment.id)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn comment(key: &str, value: Value) -> Comment {
        let time = "2026-01-01T00:00:00Z";
        let mut comment = json!({
            "id": 1, "user": { "id": 7, "login": "dev" }, "body": "a\u{0}b", "created_at": time, "updated_at": time,
        });
        comment[key] = value;
        serde_json::from_value::<IssueComment>(comment).unwrap().into()
    }

    #[test]
    fn a_comment_loses_nul_and_is_edited_only_if_its_times_differ() {
        let same = comment("updated_at", json!("2026-01-01T01:00:00+01:00"));
        assert_eq!((same.body.as_str(), same.author.id, same.is_edited), ("ab", 7, false));
        assert!(comment("updated_at", json!("2026-01-01T00:00:01Z")).is_edited);
    }

    #[test]
    fn deleted_and_imported_authors_are_ghosts_and_apps_are_bots() {
        assert_eq!(comment("user", Value::Null).author, ghost());
        assert_eq!(comment("user", json!({ "id": -1, "login": "Ghost" })).author, ghost());
        assert_eq!(comment("original_author", json!("elsewhere")).author, ghost());
        assert!(comment("user", json!({ "id": -2, "login": "gitea-actions" })).author.is_bot);
        assert!(comment("user", json!({ "id": 9, "login": "app[bot]", "type": "Bot" })).author.is_bot);
    }

    #[test]
    fn only_a_full_commit_id_is_valid() {
        assert_eq!(commit_id(&"A".repeat(64)), Ok("a".repeat(64)));
        assert!(commit_id("c0ffee").is_err() && commit_id(&"-".repeat(40)).is_err());
        assert_eq!(optional_commit_id(Some("")), Ok(None));
    }
}
