//! GitLab's responses and their mapping to the model.

use chrono::{DateTime, Utc};
use serde::Deserialize;

use crate::formats::forges::PullRequestStatus;
use crate::targets::forges::{Account, Comment, ForgeError, ForgePullRequest, wire};

/// The two times of an unedited note can differ by some milliseconds.
const UNEDITED_MILLISECONDS_MAX: i64 = 999;

#[derive(Deserialize)]
pub(super) struct Project {
    pub id: i64,
    pub visibility: String,
    pub path_with_namespace: String,
    /// The project's own setting. Its group can require the pipeline even if this is false.
    pub only_allow_merge_if_pipeline_succeeds: Option<bool>,
    pub merge_trains_enabled: Option<bool>,
}

#[derive(Deserialize)]
pub(super) struct ProjectHook {
    pub id: i64,
    pub url: String,
}

#[derive(Deserialize)]
pub(super) struct User {
    pub id: i64,
    username: String,
    bot: Option<bool>,
}

#[derive(Deserialize)]
pub(super) struct MergeRequest {
    iid: i64,
    title: String,
    description: Option<String>,
    web_url: String,
    state: String,
    draft: Option<bool>,
    author: Option<User>,
    source_project_id: Option<i64>,
    target_project_id: i64,
    source_branch: String,
    target_branch: String,
    sha: Option<String>,
    merge_commit_sha: Option<String>,
    squash_commit_sha: Option<String>,
    merged_at: Option<DateTime<Utc>>,
    updated_at: DateTime<Utc>,
}

#[derive(Deserialize)]
pub(super) struct Note {
    id: i64,
    pub author: Option<User>,
    pub body: Option<String>,
    pub system: bool,
    pub created_at: DateTime<Utc>,
    updated_at: DateTime<Utc>,
}

/// A note in the GraphQL API.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct NoteEdit {
    /// Such as `gid://gitlab/DiffNote/7`.
    id: String,
    last_edited_by: Option<serde::de::IgnoredAny>,
}

impl NoteEdit {
    /// The note's ID if no user has edited it.
    pub(super) fn unedited_id(&self) -> Option<i64> {
        self.id.rsplit('/').next()?.parse().ok().filter(|_| self.last_edited_by.is_none())
    }
}

impl MergeRequest {
    /// `None` if it has no head commit.
    pub(super) fn into_model(self) -> Result<Option<ForgePullRequest>, ForgeError> {
        let Some(head_sha) = wire::optional_commit_id(self.sha.as_deref())? else { return Ok(None) };
        let status = match self.state.as_str() {
            "merged" => PullRequestStatus::Merged,
            // It is locked while the merge is in progress.
            "opened" | "locked" => PullRequestStatus::Open,
            _ => PullRequestStatus::Closed,
        };
        let is_merged = status == PullRequestStatus::Merged;
        // A fast-forward merge creates no merge commit.
        let tip = wire::optional_commit_id(self.merge_commit_sha.as_deref())?
            .or(wire::optional_commit_id(self.squash_commit_sha.as_deref())?)
            .unwrap_or_else(|| head_sha.clone());
        Ok(Some(ForgePullRequest {
            number: self.iid,
            title: wire::text(self.title),
            body: wire::text(self.description),
            url: wire::text(self.web_url),
            status,
            is_draft: self.draft.unwrap_or(false),
            is_fork: self.source_project_id != Some(self.target_project_id),
            author: account(self.author),
            head_branch: wire::text(self.source_branch),
            head_sha,
            base_branch: wire::text(self.target_branch),
            merge_commit_sha: is_merged.then_some(tip),
            merged_at: self.merged_at.filter(|_| is_merged),
            updated_at: self.updated_at,
        }))
    }
}

impl From<Note> for Comment {
    fn from(note: Note) -> Self {
        Self {
            id: note.id,
            author: account(note.author),
            body: wire::text(note.body),
            is_edited: (note.updated_at - note.created_at).num_milliseconds() > UNEDITED_MILLISECONDS_MAX,
        }
    }
}

pub(super) fn account(user: Option<User>) -> Account {
    user.map_or_else(wire::ghost, |user| Account {
        id: user.id,
        is_bot: user.bot == Some(true) || is_bot_name(&user.username),
        login: wire::text(user.username),
    })
}

/// Embedded users have no `bot` field, but GitLab generates the names of access token users and service accounts.
fn is_bot_name(name: &str) -> bool {
    match name.split('_').collect::<Vec<_>>().as_slice() {
        ["service", "account", _, ..] => true,
        ["project" | "group", id, bot, ..] => id.parse::<u64>().is_ok() && bot.starts_with("bot"),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn request(changes: &[(&str, Value)]) -> Option<ForgePullRequest> {
        let mut request = json!({
            "iid": 1, "title": "t", "web_url": "u", "state": "merged", "source_project_id": 1, "target_project_id": 1,
            "source_branch": "fix", "target_branch": "main", "sha": "a".repeat(40), "updated_at": "2026-01-01T00:00:00Z",
        });
        for (key, value) in changes {
            request[*key] = value.clone();
        }
        serde_json::from_value::<MergeRequest>(request).unwrap().into_model().unwrap()
    }

    #[test]
    fn the_merge_commit_falls_back_to_the_squash_commit_and_then_the_head() {
        let commits =
            [("squash_commit_sha", json!("b".repeat(40))), ("merge_commit_sha", json!("c".repeat(40)))];
        for (count, digit) in [(0, "a"), (1, "b"), (2, "c")] {
            assert_eq!(request(&commits[..count]).unwrap().merge_commit_sha, Some(digit.repeat(40)));
        }
        assert_eq!(request(&[("state", json!("locked"))]).unwrap().merge_commit_sha, None);
    }

    #[test]
    fn a_deleted_source_project_is_a_fork_and_a_missing_head_is_no_error() {
        assert!(!request(&[]).unwrap().is_fork);
        assert!(request(&[("source_project_id", Value::Null)]).unwrap().is_fork);
        assert_eq!(request(&[("sha", Value::Null)]), None);
    }

    #[test]
    fn a_note_is_not_edited_by_a_few_milliseconds() {
        let is_edited = |updated_at: &str| {
            let note = json!({ "id": 1, "system": false, "created_at": "2026-01-01T00:00:00.990Z", "updated_at": updated_at });
            Comment::from(serde_json::from_value::<Note>(note).unwrap()).is_edited
        };
        assert!(!is_edited("2026-01-01T00:00:01.020Z") && is_edited("2026-01-01T00:00:03.000Z"));
    }

    #[test]
    fn generated_user_names_are_bots() {
        assert!(["project_12_bot_c0ffee", "group_3_bot1", "service_account_x"].into_iter().all(is_bot_name));
        assert!(!["project_lead_bot", "abbot"].into_iter().any(is_bot_name));
    }
}
