//! GitLab's webhook deliveries and system notes.

use plumbline_core::targets::forges::Account;
use serde_json::{Value, json};

use super::objects::{self, PROJECT_ID, time};
use crate::forges::Verdict;
use crate::forges::hosted::model::{
    Event, Model, NO_COMMIT, NoteChange, Pipeline, PipelineKind, Pull, PullChange,
};
use crate::forges::hosted::repository::Pushed;
use crate::forges::hosted::server::join;

const PUSHED_COMMITS_MAX: usize = 20;

pub(crate) fn headers(event: &str, _body: &str, secret: &str) -> Vec<(&'static str, String)> {
    vec![
        ("user-agent", "GitLab/fake".into()),
        ("x-gitlab-event", event.into()),
        ("x-gitlab-event-uuid", uuid::Uuid::new_v4().to_string()),
        ("idempotency-key", uuid::Uuid::new_v4().to_string()),
        ("x-gitlab-token", secret.into()),
    ]
}

/// The merge request's number and the text of the note that GitLab adds to it.
pub(crate) fn system_note(event: &Event<'_>) -> Option<(i64, String)> {
    let (pull, body) = match *event {
        Event::Pull(pull, PullChange::Pushed { .. }) => (pull, "added 1 commit".to_owned()),
        Event::Pull(pull, PullChange::Retargeted { from, .. }) => {
            (pull, format!("changed target branch from `{from}` to `{}`", pull.base))
        }
        Event::Pull(pull, PullChange::Ready) => (pull, "marked this merge request as **ready**".into()),
        Event::Review(pull, review) if review.verdict == Verdict::Approve => {
            (pull, "approved this merge request".into())
        }
        Event::Review(pull, _) => (pull, "requested changes".into()),
        Event::Push { .. } | Event::Pull(..) | Event::Note(..) => return None,
    };
    Some((pull.number, body))
}

/// The event's name and payload. GitLab does not announce deleted comments.
pub(crate) fn delivery(model: &Model, actor: &Account, event: &Event<'_>) -> Option<(&'static str, Value)> {
    let user = objects::user(actor);
    let changed = |pull: &Pull, action: Value| {
        let attributes = join([merge_request(model, pull), action]);
        (
            "Merge Request Hook",
            json!({ "object_kind": "merge_request", "user": user, "object_attributes": attributes }),
        )
    };
    let (name, payload) = match *event {
        Event::Push { branch, before, after, commits, .. } => {
            let newest = &commits[commits.len().saturating_sub(PUSHED_COMMITS_MAX)..];
            let payload = json!({
                "object_kind": "push", "ref": format!("refs/heads/{branch}"), "before": before, "after": after,
                "checkout_sha": (after != NO_COMMIT).then_some(after), "project_id": PROJECT_ID,
                "user_id": actor.id, "user_username": user["username"], "total_commits_count": commits.len(),
                "commits": newest.iter().map(commit).collect::<Vec<_>>(),
            });
            ("Push Hook", payload)
        }
        Event::Pull(pull, change) => changed(pull, action(change)),
        Event::Review(pull, review) if review.verdict == Verdict::Approve => {
            changed(pull, json!({ "action": "approved" }))
        }
        Event::Review(pull, _) => {
            let (name, payload) = changed(pull, json!({ "action": "update" }));
            let in_state = |state: &str| [join([user.clone(), json!({ "state": state })])];
            let reviewers =
                json!({ "previous": in_state("unreviewed"), "current": in_state("requested_changes") });
            (name, join([payload, json!({ "changes": { "reviewers": reviewers } })]))
        }
        Event::Note(_, NoteChange::Deleted) => return None,
        Event::Note(note, change) => {
            let attributes = json!({
                "id": note.id, "note": note.body, "noteable_type": "MergeRequest", "author_id": note.author.id,
                "system": false, "created_at": time(note.created_at), "updated_at": time(note.updated_at),
                "action": if matches!(change, NoteChange::Created) { "create" } else { "update" },
            });
            let pull = merge_request(model, model.pull(note.number));
            let payload = json!({
                "object_kind": "note", "user": user, "object_attributes": attributes, "merge_request": pull,
            });
            ("Note Hook", payload)
        }
    };
    Some((name, in_project(model, payload)))
}

pub(crate) fn of_pipeline(model: &Model, pipeline: &Pipeline) -> (&'static str, Value) {
    let attributes = json!({ "id": pipeline.id, "sha": pipeline.sha, "source": pipeline.source() });
    let merge_request = (pipeline.kind != PipelineKind::Branch).then(|| json!({ "iid": pipeline.number }));
    let payload = json!({
        "object_kind": "pipeline", "object_attributes": attributes, "merge_request": merge_request,
    });
    ("Pipeline Hook", in_project(model, payload))
}

fn in_project(model: &Model, payload: Value) -> Value {
    let mut project = objects::project(model);
    project["git_http_url"] = project.as_object_mut().unwrap().remove("http_url_to_repo").unwrap();
    join([payload, json!({ "project": project })])
}

fn merge_request(model: &Model, pull: &Pull) -> Value {
    let url = objects::page_of(model, pull);
    let own = json!({ "url": url, "author_id": pull.author.id, "last_commit": { "id": pull.head_sha } });
    join([objects::attributes(model, pull), own])
}

fn action(change: &PullChange) -> Value {
    match change {
        PullChange::Opened => json!({ "action": "open" }),
        PullChange::Pushed { before } => json!({ "action": "update", "oldrev": before }),
        PullChange::Retargeted { .. } | PullChange::Ready => json!({ "action": "update" }),
        PullChange::Closed => json!({ "action": "close" }),
        PullChange::Reopened => json!({ "action": "reopen" }),
        PullChange::Merged => json!({ "action": "merge" }),
    }
}

fn commit(pushed: &Pushed) -> Value {
    json!({
        "id": pushed.sha, "message": pushed.message,
        "added": pushed.paths('A'), "modified": pushed.paths('M'), "removed": pushed.paths('D'),
    })
}
