//! Synchronous and asynchronous merges of the fake GitHub.

use plumbline_core::targets::forges::Account;
use serde_json::{Value, json};

use super::error;
use crate::forges::MergeStyle;
use crate::forges::hosted::model::{Model, Pull};
use crate::forges::hosted::server::{Call, Reply};

const UUID: &str = "00000000-0000-4000-8000-000000000001";

/// `None` is 404.
pub(super) fn answer(
    model: &mut Model,
    call: &Call,
    caller: &Account,
    pull: &Pull,
    path: &[&str],
) -> Option<Reply> {
    Some(match (call.method.as_str(), path) {
        ("PUT", ["merge"]) if model.queue.is_enabled || pull.stack.is_some() => error(405, "Not supported"),
        ("PUT", ["merge"]) => merge(model, caller, pull, &call.body),
        ("PUT", ["merge-async"]) if !pull.is_open() => result(400, "failed", json!({ "message": "Closed" })),
        ("PUT", ["merge-async"]) => {
            let code = if model.queue.request.is_some() { 409 } else { 202 };
            let request = model.queue.request.get_or_insert_with(|| call.body.clone());
            let option = |name: &str| request[name].as_str().unwrap_or("default").to_owned();
            let details = json!({
                "message": "Accepted", "uuid": UUID, "expected_head_sha": pull.head_sha,
                "merge_method": option("merge_method"), "merge_action": option("merge_action"),
            });
            result(code, "pending", details)
        }
        ("GET", ["merge-async", UUID]) => {
            let request = model.queue.request.take()?;
            // Reported for an App's token in github/gh-stack issue 497.
            if model.queue.is_enabled && caller.is_bot {
                return Some(result(
                    200,
                    "failed",
                    json!({ "message": "Enqueuer is not authorized to merge" }),
                ));
            }
            if model.queue.is_enabled && request["sha"] == pull.head_sha {
                model.queue.added.push(pull.head_sha.clone());
                return Some(result(200, "enqueued", json!({ "message": "Queued" })));
            }
            let body = merge(model, caller, pull, &request).body;
            match body.get("sha") {
                Some(sha) => result(200, "merged", json!({ "message": "Merged", "sha": sha })),
                None => result(200, "failed", json!({ "message": body["message"] })),
            }
        }
        _ => return None,
    })
}

fn result(code: u16, status: &str, details: Value) -> Reply {
    Reply::new(code, json!({ "status": status, "details": details }))
}

fn merge(model: &mut Model, caller: &Account, pull: &Pull, body: &Value) -> Reply {
    let style = match body["merge_method"].as_str() {
        Some("squash") => MergeStyle::Squash,
        Some("rebase") => MergeStyle::Rebase,
        _ if model.forbids_merge_commits => {
            return error(405, "Merge commits are not allowed on this repository.");
        }
        _ => MergeStyle::Commit,
    };
    if let Some(why) = &model.merge_refusal {
        return error(405, why);
    }
    if body["sha"].as_str().is_some_and(|sha| sha != pull.head_sha) {
        return error(409, "Head branch was modified");
    }
    let sha = model.merge(&caller.login, pull.number, style);
    Reply::new(200, json!({ "sha": sha, "merged": true, "message": "Merged" }))
}
