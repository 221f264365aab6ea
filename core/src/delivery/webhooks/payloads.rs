//! Reads the few fields that identify what a delivery is about. Commit lists and other large values are skipped.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::value::RawValue;
use sha2::{Digest as _, Sha256};

use super::{Hint, MalformedPayload, Payload, Push, RawDelivery};
use crate::formats::forges::{ForgeKind, repository_key};
use crate::formats::repositories::{LocalRepos, RepoUrl, check_branch, is_commit_id};
use crate::formats::text::is_line;

/// Longest event name or delivery ID that is stored.
const HEADER_CHARS_MAX: usize = 128;

/// Pull request actions of GitHub and Forgejo that need a sync. A merge arrives as `closed`.
const PULL_REQUEST_ACTIONS: [&str; 8] = [
    "opened",
    "reopened",
    "synchronize",
    "synchronized",
    "edited",
    "ready_for_review",
    "converted_to_draft",
    "closed",
];
/// GitLab reports every edit as `update`. Changes to these attributes alone need no sync.
const GITLAB_METADATA: [&str; 6] =
    ["labels", "assignees", "reviewers", "milestone_id", "updated_at", "updated_by_id"];

const UNKNOWN_EVENT: &str = "Only push, pull request, comment and merge queue events are used.";
const NOT_A_BRANCH: &str = "Tags and other refs that are not branches do not start runs.";
const IRRELEVANT_ACTION: &str = "This pull request action does not affect plans.";
const NOT_ON_A_PULL_REQUEST: &str = "The comment is not on a pull request.";

/// Reads a delivery whose signature has been verified.
pub fn read(delivery: &RawDelivery<'_>) -> Result<Payload, MalformedPayload> {
    let (event_headers, id_headers): (&[&str], &[&str]) = match delivery.forge {
        ForgeKind::Github | ForgeKind::None => (&["x-github-event"], &["x-github-delivery"]),
        ForgeKind::Forgejo => {
            (&["x-forgejo-event", "x-gitea-event"], &["x-forgejo-delivery", "x-gitea-delivery"])
        }
        // The event UUID is last because events that cause each other share it.
        ForgeKind::Gitlab => (&["x-gitlab-event"], &["webhook-id", "idempotency-key", "x-gitlab-event-uuid"]),
    };
    let event = header_text(delivery, event_headers).ok_or(MalformedPayload::Event)?;
    let json = json_text(delivery.body).ok_or(MalformedPayload::Body)?;
    let body = Object::parse(&json).ok_or(MalformedPayload::Body)?;
    let (hint, owner, url_fields) = if delivery.forge == ForgeKind::Gitlab {
        (gitlab_hint(&event, &body)?, "project", ["git_http_url", "git_ssh_url", "web_url"])
    } else {
        (github_hint(&event, &body)?, "repository", ["clone_url", "ssh_url", "html_url"])
    };
    let repository_keys = body.child(owner).map(|urls| keys(&urls, url_fields)).unwrap_or_default();
    if repository_keys.is_empty() && !matches!(hint, Hint::Irrelevant { .. }) {
        return Err(MalformedPayload::Field(owner));
    }
    let delivery_key =
        header_text(delivery, id_headers).unwrap_or_else(|| hex::encode(Sha256::digest(delivery.body)));
    Ok(Payload { delivery_key, event, repository_keys, hint })
}

fn header_text(delivery: &RawDelivery<'_>, names: &[&str]) -> Option<String> {
    let text = str::from_utf8(delivery.header(names)?).ok()?;
    is_line(text, HEADER_CHARS_MAX).then(|| text.to_owned())
}

/// The body itself, or its form field `payload`. The two cannot be confused, so the content type is not needed.
fn json_text(body: &[u8]) -> Option<Cow<'_, str>> {
    if body.trim_ascii_start().starts_with(b"{") {
        return str::from_utf8(body).ok().map(Cow::Borrowed);
    }
    url::form_urlencoded::parse(body).find(|(name, _)| name == "payload").map(|(_, json)| json)
}

fn keys(repository: &Object<'_>, url_fields: [&str; 3]) -> Vec<String> {
    let urls = url_fields.into_iter().filter_map(|field| repository.find::<String>(field));
    // A key is only compared with stored keys, so a local path is harmless.
    let urls = urls.filter_map(|url| RepoUrl::parse(&url, LocalRepos::Allowed).ok());
    let mut keys: Vec<String> = urls.map(|url| repository_key(&url)).collect();
    keys.dedup();
    keys
}

/// Forgejo and Gitea use GitHub's field names.
fn github_hint(event: &str, body: &Object<'_>) -> Result<Hint, MalformedPayload> {
    Ok(match event {
        "ping" => irrelevant("Ping received. The webhook URL and secret are correct.", None),
        "push" => push(body, "sender.id")?,
        "merge_group" => Hint::MergeQueue,
        "pull_request" => {
            let action: String = body.get("action")?;
            pull_request(body.number("number")?, PULL_REQUEST_ACTIONS.contains(&action.as_str()))
        }
        "issue_comment" => {
            let number = body.number("issue.number")?;
            if body.has("issue.pull_request") || body.find::<bool>("is_pull") == Some(true) {
                let is_new = body.get::<String>("action")? == "created";
                comment(number, is_new, &body.get::<String>("comment.body")?)
            } else {
                irrelevant(NOT_ON_A_PULL_REQUEST, None)
            }
        }
        _ => irrelevant(UNKNOWN_EVENT, None),
    })
}

fn gitlab_hint(event: &str, body: &Object<'_>) -> Result<Hint, MalformedPayload> {
    // Absent from test deliveries, and from comment events of older GitLab versions.
    let action = body.find::<String>("object_attributes.action");
    Ok(match event {
        "Push Hook" => push(body, "user_id")?,
        "Tag Push Hook" => irrelevant(NOT_A_BRANCH, None),
        "Merge Request Hook" => {
            let is_relevant = match action.as_deref() {
                Some("open" | "reopen" | "close" | "merge") => true,
                Some("update") => body.has("object_attributes.oldrev") || !changes_only_metadata(body),
                _ => false,
            };
            pull_request(body.number("object_attributes.iid")?, is_relevant)
        }
        "Note Hook" => {
            if body.get::<String>("object_attributes.noteable_type")? == "MergeRequest" {
                let is_new = action.is_none_or(|action| action == "create");
                let text: String = body.get("object_attributes.note")?;
                comment(body.number("merge_request.iid")?, is_new, &text)
            } else {
                irrelevant(NOT_ON_A_PULL_REQUEST, None)
            }
        }
        _ => irrelevant(UNKNOWN_EVENT, None),
    })
}

fn changes_only_metadata(body: &Object<'_>) -> bool {
    body.child("changes").is_some_and(|Object(changes)| {
        !changes.is_empty() && changes.keys().all(|name| GITLAB_METADATA.contains(&name.as_str()))
    })
}

fn push(body: &Object<'_>, sender_field: &str) -> Result<Hint, MalformedPayload> {
    let full_ref: String = body.get("ref")?;
    let Some(branch) = full_ref.strip_prefix("refs/heads/") else {
        return Ok(irrelevant(NOT_A_BRANCH, None));
    };
    let tip: String = body.get("after")?;
    if !is_commit_id(&tip) {
        return Err(MalformedPayload::Field("after"));
    }
    if tip.bytes().all(|byte| byte == b'0') {
        return Ok(irrelevant("Deleting a branch does not start runs.", None));
    }
    // Not an error: forges allow some names that workspaces do not, and GitLab disables a webhook that keeps failing.
    if check_branch(branch).is_err() {
        return Ok(irrelevant("No workspace can track a branch with this name.", None));
    }
    Ok(Hint::Push(Push {
        branch: branch.to_owned(),
        commit_sha: tip.to_ascii_lowercase(),
        sender_id: body.find::<i64>(sender_field).filter(|id| *id > 0),
    }))
}

fn pull_request(number: i64, is_relevant: bool) -> Hint {
    if is_relevant { Hint::PullRequest(number) } else { irrelevant(IRRELEVANT_ACTION, Some(number)) }
}

/// Plumbline's own comment and its edits come back as deliveries. Syncing on those would loop.
fn comment(number: i64, is_new: bool, text: &str) -> Hint {
    if !is_new {
        irrelevant("Edited and deleted comments are not commands. Post a new comment.", Some(number))
    } else if text
        .split_whitespace()
        .next()
        .is_some_and(|word| word.trim_start_matches(['\u{feff}', '`']).eq_ignore_ascii_case("plumb"))
    {
        Hint::PullRequest(number)
    } else {
        irrelevant("The comment does not start with `plumb`.", Some(number))
    }
}

fn irrelevant(reason: &'static str, pull_request_number: Option<i64>) -> Hint {
    Hint::Irrelevant { reason, pull_request_number }
}

/// A JSON object whose values are parsed on demand, because one field name has different types in different events.
struct Object<'a>(BTreeMap<String, &'a RawValue>);

impl<'a> Object<'a> {
    fn parse(json: &'a str) -> Option<Self> {
        serde_json::from_str(json).ok().map(Self)
    }

    fn child(&self, name: &str) -> Option<Self> {
        let raw: &'a RawValue = self.0.get(name).copied()?;
        Self::parse(raw.get())
    }

    /// The value at a dotted path; `None` if it is absent, null or of another type.
    fn find<T: DeserializeOwned>(&self, path: &str) -> Option<T> {
        match path.split_once('.') {
            Some((name, rest)) => self.child(name)?.find(rest),
            None => serde_json::from_str::<Option<T>>(self.0.get(path)?.get()).ok()?,
        }
    }

    fn has(&self, path: &str) -> bool {
        self.find::<IgnoredAny>(path).is_some()
    }

    fn get<T: DeserializeOwned>(&self, path: &'static str) -> Result<T, MalformedPayload> {
        self.find(path).ok_or(MalformedPayload::Field(path))
    }

    fn number(&self, path: &'static str) -> Result<i64, MalformedPayload> {
        self.find::<i64>(path).filter(|number| *number > 0).ok_or(MalformedPayload::Field(path))
    }
}
