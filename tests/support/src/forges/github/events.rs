//! GitHub's webhook deliveries.

use aws_lc_rs::hmac;
use plumbline_core::targets::forges::Account;
use serde_json::{Value, json};

use super::objects::{self, identity, owner, time};
use crate::forges::hosted::model::{Event, Model, NO_COMMIT, NoteChange, PullChange, WrittenReview};
use crate::forges::hosted::repository::Pushed;
use crate::forges::hosted::server::join;
use crate::forges::text;

pub fn headers(event: &str, body: &str, secret: &str) -> Vec<(&'static str, String)> {
    let signature = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()), body.as_bytes());
    vec![
        ("user-agent", "GitHub-Hookshot/fake".into()),
        ("x-github-event", event.into()),
        ("x-github-delivery", uuid::Uuid::new_v4().to_string()),
        ("x-hub-signature-256", format!("sha256={}", hex::encode(signature))),
    ]
}

/// The event's name and payload.
pub fn delivery(model: &Model, actor: &Account, event: &Event<'_>) -> (&'static str, Value) {
    let (name, payload) = match *event {
        Event::Push { branch, before, after, is_forced, commits } => {
            let commits: Vec<Value> = commits.iter().map(|pushed| commit(model, pushed)).collect();
            let payload = json!({
                "ref": format!("refs/heads/{branch}"), "before": before, "after": after, "base_ref": null,
                "created": before == NO_COMMIT, "deleted": after == NO_COMMIT, "forced": is_forced,
                "compare": model.origin, "commits": commits, "head_commit": commits.last(),
                "pusher": { "name": actor.login },
            });
            ("push", payload)
        }
        Event::Pull(pull, change) => {
            let payload = json!({ "number": pull.number, "pull_request": objects::pull(model, pull) });
            ("pull_request", join([payload, action(change, &pull.head_sha)]))
        }
        Event::Review(pull, review) => {
            let mut review = objects::review(model, review);
            review["state"] = text(&review["state"]).to_lowercase().into();
            let pull = objects::listed_pull(model, pull);
            ("pull_request_review", json!({ "action": "submitted", "review": review, "pull_request": pull }))
        }
        Event::Note(note, change) => {
            let issue = join([
                identity(model, 1000 + note.number, "events labels repository"),
                objects::issue(model, model.pull(note.number)),
                json!({
                    "comments": model.notes.iter().filter(|other| other.number == note.number).count(),
                    "reactions": objects::reaction_counts(model, 0), "pull_request": { "url": model.origin },
                }),
            ]);
            let action = match change {
                NoteChange::Created => json!({ "action": "created" }),
                NoteChange::Edited => json!({ "action": "edited", "changes": {} }),
                NoteChange::Deleted => json!({ "action": "deleted" }),
            };
            (
                "issue_comment",
                join([action, json!({ "issue": issue, "comment": objects::comment(model, note) })]),
            )
        }
    };
    (name, sent_by(model, actor, payload))
}

/// The events of a submitted review, with only the fields that identify them.
pub fn of_written_review(model: &Model, review: &WrittenReview) -> [(&'static str, Value); 2] {
    let WrittenReview { summary, inline, .. } = review;
    let pull = json!({ "number": summary.number });
    let submitted =
        json!({ "action": "submitted", "review": { "body": summary.body }, "pull_request": pull });
    let created = json!({ "action": "created", "comment": { "body": inline.body }, "pull_request": pull });
    [("pull_request_review", submitted), ("pull_request_review_comment", created)]
        .map(|(name, payload)| (name, sent_by(model, &summary.author, payload)))
}

pub fn of_rename(model: &Model, former_path: &str) -> (&'static str, Value) {
    let (former_owner, former_name) = former_path.split_once('/').unwrap();
    let mut payload =
        json!({ "action": "renamed", "changes": { "repository": { "name": { "from": former_name } } } });
    if !model.path.starts_with(&format!("{former_owner}/")) {
        payload["action"] = "transferred".into();
        payload["changes"]["owner"] = json!({ "from": { "organization": { "login": former_owner } } });
    }
    ("repository", sent_by(model, &owner(), payload))
}

fn sent_by(model: &Model, actor: &Account, payload: Value) -> Value {
    let (repository, sender) = (objects::repository(model, &owner()), objects::user(model, actor));
    join([payload, json!({ "repository": repository, "sender": sender })])
}

fn action(change: &PullChange, head_sha: &str) -> Value {
    match change {
        PullChange::Opened => json!({ "action": "opened" }),
        PullChange::Pushed { before } => {
            json!({ "action": "synchronize", "before": before, "after": head_sha })
        }
        PullChange::Retargeted { from, from_sha } => {
            let base = json!({ "ref": { "from": from }, "sha": { "from": from_sha } });
            json!({ "action": "edited", "changes": { "base": base } })
        }
        PullChange::Ready => json!({ "action": "ready_for_review" }),
        PullChange::Closed | PullChange::Merged => json!({ "action": "closed" }),
        PullChange::Reopened => json!({ "action": "reopened" }),
    }
}

fn commit(model: &Model, pushed: &Pushed) -> Value {
    let author = json!({ "name": "Dev", "email": "dev@example.com" });
    json!({
        "id": pushed.sha, "tree_id": pushed.tree, "message": pushed.message, "distinct": true,
        "timestamp": time(model.now()), "url": model.origin, "author": author, "committer": author,
        "added": pushed.paths('A'), "modified": pushed.paths('M'), "removed": pushed.paths('D'),
    })
}
