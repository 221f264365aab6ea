//! Reads the few fields that identify what a delivery is about. Commit lists and other large values are skipped.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::value::RawValue;
use sha2::{Digest as _, Sha256};

use super::{Hint, MalformedPayload, Payload, Push, RawDelivery};
use crate::formats::forges::{ForgeKind, may_be_command, repository_key};
use crate::formats::repositories::{LocalRepos, RepoUrl, check_branch, is_commit_id};
use crate::formats::text::is_line;

/// Longest event name or delivery ID that is stored.
const HEADER_CHARS_MAX: usize = 128;

/// Pull request actions of GitHub and Forgejo that need a sync. A merge arrives as `closed`.
const PULL_REQUEST_ACTIONS: [&str; 9] = [
    "opened",
    "reopened",
    "synchronize",
    "synchronized",
    "edited",
    "ready_for_review",
    "converted_to_draft",
    "closed",
    "stacked",
];
/// GitLab reports every edit as `update`. Changes to these attributes alone need no sync. `reviewers` is not among
/// them, because it carries a request for changes.
const GITLAB_METADATA: [&str; 5] = ["labels", "assignees", "milestone_id", "updated_at", "updated_by_id"];

const UNKNOWN_EVENT: &str =
    "Only push, pull request, comment, review, pipeline, merge queue and rename events are used.";
pub(super) const NOT_A_BRANCH: &str = "Tags and other refs that are not branches do not start runs.";
const IRRELEVANT_ACTION: &str = "This pull request action does not affect plans.";
const NOT_ON_A_PULL_REQUEST: &str = "The comment is not on a pull request.";
const OWN_COMMENT: &str = "This is Plumbline's own comment.";
const UNRELATED_PIPELINE: &str = "The event does not announce a CI pipeline of a merge request.";
/// How Plumbline's comment starts, in every business unit.
const MARKER_PREFIX: &str = "<!-- plumbline:";

/// What identifies the subject of a delivery when its URLs and numbers do not.
pub struct Identifiers {
    /// The forge's ID of the repository.
    pub forge_id: Option<i64>,
    /// The commit of a GitLab pipeline that names no merge request, such as a branch pipeline.
    pub pipeline_sha: Option<String>,
    /// The tip of the branch before a push, in lower case. `None` for a new branch.
    pub previous_sha: Option<String>,
}

/// Whether the delivery is left out of the delivery log, because Plumbline's own writes cause such events.
#[cfg(feature = "store")]
pub(super) fn is_noise(hint: &Hint) -> bool {
    matches!(hint, Hint::Irrelevant { reason, .. } if [OWN_COMMENT, UNRELATED_PIPELINE].contains(reason))
}

/// Reads a delivery whose signature has been verified.
pub fn read(delivery: &RawDelivery<'_>) -> Result<(Payload, Identifiers), MalformedPayload> {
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
    let repository = body.child(owner);
    let forge_id = repository.as_ref().and_then(|repository| repository.find("id"));
    let mut repository_keys = repository.map(|urls| keys(&urls, url_fields)).unwrap_or_default();
    if event == "repository" {
        let former: Vec<String> = repository_keys.iter().filter_map(|key| former_key(key, &body)).collect();
        repository_keys = [former, repository_keys].concat();
    }
    if repository_keys.is_empty() && !matches!(hint, Hint::Irrelevant { .. }) {
        return Err(MalformedPayload::Field(owner));
    }
    let delivery_key =
        header_text(delivery, id_headers).unwrap_or_else(|| hex::encode(Sha256::digest(delivery.body)));
    let pipeline_sha = if is_ci_pipeline(&event, &body) && hint.pull_request_number().is_none() {
        body.find::<String>("object_attributes.sha").filter(|sha| is_commit_id(sha))
    } else {
        None
    };
    let before = hint.push().and_then(|_| body.find::<String>("before"));
    let previous_sha = before
        .filter(|sha| is_commit_id(sha) && sha.bytes().any(|byte| byte != b'0'))
        .map(|sha| sha.to_ascii_lowercase());
    Ok((
        Payload { delivery_key, event, repository_keys, hint },
        Identifiers { forge_id, pipeline_sha, previous_sha },
    ))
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

/// The key that a GitHub repository had before it was renamed or transferred.
fn former_key(key: &str, body: &Object<'_>) -> Option<String> {
    let (rest, name) = key.rsplit_once('/')?;
    let (host, owner) = rest.rsplit_once('/')?;
    let former_name = body.find::<String>("changes.repository.name.from");
    let former_owner = (body.find::<String>("changes.owner.from.organization.login"))
        .or_else(|| body.find("changes.owner.from.user.login"));
    let (owner, name) = (former_owner.as_deref().unwrap_or(owner), former_name.as_deref().unwrap_or(name));
    let url = RepoUrl::parse(&format!("https://{host}/{owner}/{name}"), LocalRepos::Refused).ok()?;
    Some(repository_key(&url)).filter(|former| former != key)
}

/// Forgejo and Gitea use GitHub's field names.
fn github_hint(event: &str, body: &Object<'_>) -> Result<Hint, MalformedPayload> {
    Ok(match event {
        "ping" => irrelevant("Ping received. The webhook URL and secret are correct.", None),
        "push" => push(body, "sender.id")?,
        "merge_group" => Hint::MergeQueue,
        "repository"
            if matches!(body.find::<String>("action").as_deref(), Some("renamed" | "transferred")) =>
        {
            Hint::MergeQueue
        }
        "pull_request_review" if changes_verdict(body) => {
            Hint::PullRequest(body.number("pull_request.number")?)
        }
        "pull_request_review" | "pull_request_review_comment" => {
            let is_new = matches!(body.get::<String>("action")?.as_str(), "submitted" | "created");
            let text = body.find::<String>("comment.body").or_else(|| body.find("review.body"));
            comment(body.number("pull_request.number")?, is_new, &text.unwrap_or_default())
        }
        // Reviews on Forgejo. The payload lacks their inline comments, so any of them may have a command.
        "pull_request_approved" | "pull_request_rejected" | "pull_request_comment" => {
            Hint::PullRequest(body.number("number")?)
        }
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

/// Whether a review on GitHub approves, requests changes or is dismissed.
fn changes_verdict(body: &Object<'_>) -> bool {
    let state = body.find::<String>("review.state").unwrap_or_default().to_ascii_lowercase();
    match body.find::<String>("action").as_deref() {
        Some("submitted") => matches!(state.as_str(), "approved" | "changes_requested"),
        action => action == Some("dismissed"),
    }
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
                Some("approval" | "approved" | "unapproval" | "unapproved") => true,
                Some("update") => body.has("object_attributes.oldrev") || !changes_only_metadata(body),
                _ => false,
            };
            pull_request(body.number("object_attributes.iid")?, is_relevant)
        }
        // A new pipeline lacks our statuses.
        "Pipeline Hook" => match body.number("merge_request.iid") {
            Ok(number) if is_ci_pipeline(event, body) => Hint::PullRequest(number),
            _ => irrelevant(UNRELATED_PIPELINE, None),
        },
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

/// An external pipeline consists of statuses, such as ours.
fn is_ci_pipeline(event: &str, body: &Object<'_>) -> bool {
    event == "Pipeline Hook" && body.find::<String>("object_attributes.source").as_deref() != Some("external")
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
    if text.starts_with(MARKER_PREFIX) {
        irrelevant(OWN_COMMENT, Some(number))
    } else if !may_be_command(text) {
        irrelevant("The comment does not start with `plumb`.", Some(number))
    } else if is_new {
        Hint::PullRequest(number)
    } else {
        irrelevant("Edited and deleted comments are not commands. Post a new comment.", Some(number))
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
