//! What arrives, where, and how often.

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_test_support::executors::{FakeExecutor, NO_CHANGES};
use plumbline_test_support::receiver::Posted;
use serde_json::{Value, json};

use super::{BOT, Office};

const EVERY: &str = "awaiting_approval,auto_approved,failed,applied,cancelled";

/// The one message that came to a path.
fn at<'p>(posted: &'p [Posted], path: &str) -> &'p Posted {
    let mut found = posted.iter().filter(|one| one.path == path);
    let one = found.next().unwrap_or_else(|| panic!("nothing came to {path}: {posted:?}"));
    assert!(found.next().is_none(), "more than one came to {path}: {posted:?}");
    one
}

/// The events of a webhook, in the order in which they came.
fn events(posted: &[Posted]) -> Vec<Value> {
    posted.iter().map(|one| one.json()["event"].clone()).collect()
}

#[tokio::test]
async fn messages_list_a_runs_notices_without_their_details() {
    let office = Office::open().await;
    office.set("slack", json!({ "bot_token": BOT, "channel_id": "C0123" })).await;
    office.set_webhook(EVERY).await;
    office.world.trigger("apply").await;
    FakeExecutor::start(&office.world.plane).await.fail_with_diagnostic().await;
    office.work().await;

    let posted = office.receiver.take();
    let slack = &at(&posted, "/slack/chat.postMessage").body;
    assert_eq!(slack.matches("Reference to undeclared input variable (main.tf:3)").count(), 1, "{slack}");
    assert!(slack.contains("Warning: Deprecated attribute"), "{slack}");
    let first = &at(&posted, "/events").json()["run"]["notices"][0];
    assert_eq!((&first["severity"], &first["file"]), (&json!("error"), &json!("main.tf")));
    assert!(posted.iter().all(|one| !one.body.contains("sizee")), "{posted:?}");
}

#[tokio::test]
async fn a_request_for_approval_warns_of_a_guessed_environment() {
    let office = Office::open().await;
    office.set("slack", json!({ "bot_token": BOT, "channel_id": "C0123" })).await;
    let guess = "UPDATE workspaces SET environment_guessed = true";
    office.world.plane.db().conn().await.unwrap().batch(guess).await.unwrap();

    office.world.planned().await;
    office.work().await;

    let posted = office.receiver.take();
    assert!(at(&posted, "/slack/chat.postMessage").body.contains("is a guess"), "{posted:?}");
}

#[tokio::test]
async fn each_channel_is_told_once_that_a_plan_waits_and_once_that_it_was_applied() {
    let office = Office::open().await;
    let (world, receiver) = (&office.world, &office.receiver);
    office.set("slack", json!({ "bot_token": BOT, "channel_id": "C0123" })).await;
    office.set("teams", json!({ "webhook_url": format!("{}/teams/hunter2", receiver.url) })).await;
    office.set_webhook(EVERY).await;

    let run = world.planned().await;
    office.work().await;
    let posted = receiver.take();
    assert_eq!(posted.len(), 3, "{posted:?}");
    let slack = at(&posted, "/slack/chat.postMessage");
    assert_eq!(slack.header("authorization"), format!("Bearer {BOT}"));
    let body = slack.json();
    assert_eq!(
        (&body["channel"], &body["text"]),
        (&json!("C0123"), &json!("⏸️ Plan ready, waiting for approval: net"))
    );
    let link = format!("{}/runs/{run}", world.plane.deps.public_url);
    assert!(slack.body.contains(&link) && slack.body.contains("+1 ~0 -0"), "{}", slack.body);
    let card = at(&posted, "/teams/hunter2").json()["attachments"][0]["content"].clone();
    assert_eq!(card["actions"][0]["url"], link);
    let event = at(&posted, "/events").json();
    assert_eq!(event["event"], "awaiting_approval");
    assert_eq!((&event["run"]["id"], &event["run"]["html_url"]), (&json!(run), &json!(link)));
    assert_eq!(event["run"]["url"], format!("{}/api/v1/runs/{run}", world.plane.deps.public_url));
    assert_eq!((&event["workspace"]["name"], &event["business_unit"]), (&json!("net"), &json!("default")));
    assert!(event["run"]["triggered_by"]["name"].as_str().unwrap().contains("@plumbline.test"), "{event}");

    assert_eq!(world.post(&format!("approvals/{run}/approve"), json!({})).await.0, StatusCode::OK);
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    office.work().await;
    let posted = receiver.take();
    assert_eq!(posted.len(), 3, "{posted:?}");
    assert_eq!(at(&posted, "/slack/chat.postMessage").json()["text"], "✅ Applied: net");
    assert_eq!(at(&posted, "/events").json()["event"], "applied");

    office.work().await;
    assert_eq!(receiver.take().len(), 0, "nothing comes twice");
    assert_eq!(office.messages("done").await.len(), 6);
}

#[tokio::test]
async fn a_failure_and_a_cancellation_are_told_with_their_reason_and_without_secrets() {
    let office = Office::open().await;
    office.set_webhook(EVERY).await;
    let url = format!("{}/hooks/hunter2", office.receiver.url);
    office.set("slack", json!({ "webhook_url": url, "events": "failed" })).await;

    office.world.trigger("plan").await;
    let error = "no database at postgres://admin:hunter2@db.example.com with password = \"hunter2 too\"";
    let executor = FakeExecutor::start(&office.world.plane).await;
    executor.pin().await;
    assert_eq!(executor.fail("permanent", error).await.0, StatusCode::NO_CONTENT);
    office.work().await;
    let posted = office.receiver.take();
    assert!(posted.iter().all(|one| !one.body.contains("hunter2")), "{posted:?}");
    let event = at(&posted, "/events").json();
    assert_eq!((&event["event"], &event["run"]["reason"]), (&json!("failed"), &json!("error")));
    let told = "no database at postgres://(redacted)@db.example.com with password = \"(redacted)\"";
    assert_eq!(event["run"]["error"], told);
    assert!(event["run"]["failed_step"].is_string(), "{event}");
    assert!(at(&posted, "/hooks/hunter2").body.contains("no database at"));

    let run = office.world.trigger("plan").await;
    let reason = json!({ "reason": "the wrong branch" });
    let (status, answer) = office.world.post(&format!("runs/{run}/cancel"), reason).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    office.work().await;
    let posted = office.receiver.take();
    assert_eq!(events(&posted), ["cancelled"], "Slack did not want to know");
    assert_eq!(posted[0].json()["run"]["error"], "the wrong branch");
}

#[tokio::test]
async fn an_empty_plan_that_approves_itself_is_told_once() {
    let office = Office::open().await;
    office.set_webhook(EVERY).await;
    let run = json!({ "workspace_id": office.world.workspace, "command": "apply",
                      "auto_approve_if_no_changes": true, "auto_approve_skip_apply": true });
    let (status, run) = office.world.post("runs", run).await;
    assert_eq!(status, StatusCode::CREATED, "{run}");
    let planned = FakeExecutor::start(&office.world.plane).await.plan(NO_CHANGES).await;
    assert_eq!(planned.0, StatusCode::NO_CONTENT, "{}", planned.1);
    office.work().await;
    let posted = office.receiver.take();
    assert_eq!(events(&posted), ["auto_approved"]);
    assert_eq!(posted[0].json()["run"]["apply_skipped"], true);
}

#[tokio::test]
async fn a_message_names_the_rule_that_approved_a_run_or_why_it_did_not() {
    let office = Office::open().await;
    office.set_webhook("awaiting_approval,auto_approved").await;
    let slack = format!("{}/hooks/hunter2", office.receiver.url);
    office.set("slack", json!({ "webhook_url": slack, "events": "awaiting_approval,auto_approved" })).await;
    let rule = plumbline_test_support::api::auto_apply::auto_apply_rule("small");
    assert_eq!(office.world.post("auto-apply-rules", rule).await.0, StatusCode::CREATED);

    for (branch, event, field, words) in [
        (None, "auto_approved", "automatic_approval", "Approved automatically"),
        (Some("feature"), "awaiting_approval", "automatic_refusal", "does not use the tracked branch"),
    ] {
        let new = json!({ "workspace_id": office.world.workspace, "command": "apply", "branch": branch,
                          "auto_approve_if_no_changes": true, "auto_approve_skip_apply": true });
        let (_, run) = office.world.post("runs", new).await;
        let planned = FakeExecutor::start(&office.world.plane)
            .await
            .plan(plumbline_test_support::executors::ADDS_ONE)
            .await;
        assert_eq!(planned.0, StatusCode::NO_CONTENT, "{}", planned.1);
        office.world.post(&format!("runs/{}/cancel", run["id"].as_str().unwrap()), json!({})).await;
        office.work().await;

        let posted = office.receiver.take();
        let body = at(&posted, "/events").json();
        assert_eq!([&body["event"], &body["run"][field]["rule"]], [event, "small"], "{body}");
        assert_eq!(body["run"]["apply_skipped"], false);
        let message = &at(&posted, "/hooks/hunter2").body;
        assert!(message.contains(words) && message.contains("small"), "{message}");
    }
}

#[tokio::test]
async fn a_unit_is_told_of_its_own_runs_and_of_what_it_wants_to_know() {
    let office = Office::open().await;
    let plane = &office.world.plane;
    // Another unit has a channel for everything, and no runs.
    let other = plane.unit("other").await;
    let stranger = plane.member(other, Role::Admin).await;
    let url = json!({ "webhook_url": format!("{}/strangers", office.receiver.url) });
    office.set_as(&stranger, "notification", url).await;
    office.set_webhook("applied, failed").await;

    let run = office.world.planned().await;
    office.work().await;
    assert_eq!(office.receiver.take().len(), 0, "nobody wants to know that it waits");
    assert_eq!(office.world.post(&format!("approvals/{run}/reject"), json!({})).await.0, StatusCode::OK);
    office.work().await;
    assert_eq!(office.receiver.take().len(), 0, "nor that it was rejected");
    assert_eq!(office.messages("done").await.len(), 0, "there was no task for it");
}
