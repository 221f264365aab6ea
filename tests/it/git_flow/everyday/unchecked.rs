//! Statuses of code that was not planned or not applied.

use std::time::Duration;

use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::{Failure, Pending, Success};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, NewPull};
use serde_json::json;

use crate::git_flow::harness::{Flow, assert_says, run_path};

#[tokio::test]
async fn closing_a_pull_request_does_not_pass_its_unplanned_head() {
    let flow = Flow::github().await;
    let module = flow.open_module("module", "queue").await;
    let pushed = flow.open("pushed", "net/vpc.tf").await;
    flow.settle().await;
    flow.push("pushed", "net/vpc.tf", 2).await;
    let unseen = flow.open("unseen", "db/users.tf").await;
    for number in [module, pushed, unseen] {
        flow.forge.close(number).await;
    }
    flow.settle().await;
    for branch in ["module", "pushed", "unseen"] {
        assert_eq!(flow.verdict(branch, "plan").await.0, Pending, "{branch}");
    }

    flow.forge.reopen(unseen);
    flow.settle().await;
    assert_eq!(flow.verdict("unseen", "plan").await.0, Success);
}

#[tokio::test]
async fn a_merge_fails_if_its_directory_is_removed_before_it_is_applied() {
    let flow = Flow::github().await;
    let number = flow.open("web", "app/web.tf").await;
    flow.settle().await;
    let commit = flow.merge(number).await;
    flow.forge.commit(ALICE, "remove", &[("app/main.tf", None), ("app/web.tf", None)]).await;
    let removal = flow.forge.open(NewPull::of("remove")).await;
    flow.settle().await;
    flow.merge(removal).await;

    assert_eq!(flow.status(&commit, "apply").await, Some(Failure));
    assert_says(flow.comment(number).await.body, "1 superseded");
}

#[tokio::test]
async fn a_successful_repeat_makes_up_for_the_failed_run_of_a_merge() {
    let flow = Flow::github().await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    let commit = flow.merge(number).await;
    flow.approve("net").await;
    flow.fail_apply(false).await;
    flow.settle().await;
    assert_eq!(flow.status(&commit, "apply").await, Some(Failure));

    let repeat = format!("{}/repeat", run_path(&flow.latest("net").await));
    flow.ok("POST", &repeat, json!({ "at_same_commit": true })).await;
    flow.settle().await;
    flow.approve("net").await;
    flow.settle().await;
    assert_eq!(flow.status(&commit, "apply").await, Some(Success));
    assert_says(flow.comment(number).await.body, "1 applied");
}

#[tokio::test]
async fn a_workspace_that_is_opted_out_loses_its_plan() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let number = flow.open("users", "db/users.tf").await;
    flow.settle().await;
    flow.configure("db", json!({ "webhook_enabled": false })).await;
    flow.settle().await;

    assert_eq!(
        flow.verdict("users", "plan").await,
        (Pending, "1 changed directory is not planned".to_owned())
    );
    assert_says(flow.say(BOB, number, "plumb plan").await, "affects no workspace that runs from Git");
}

#[tokio::test]
async fn polls_are_frequent_after_the_webhook_secret_has_changed() {
    let minute = Duration::from_secs(60);
    let flow = Flow::github().await;
    flow.push(MAIN, "README.md", 1).await;
    flow.settle().await;
    flow.poll().await;
    flow.push(MAIN, "db/users.tf", 1).await;
    flow.outbox();
    flow.sweep_after(minute).await;
    flow.drain().await;
    assert!(flow.runs("db").await.is_empty());

    flow.ok("PUT", "integrations/webhook", json!({ "secret": "anotherWebhookSecret0123456789" })).await;
    flow.sweep_after(minute).await;
    flow.drain().await;
    assert_eq!(flow.last("db").await, "push apply awaiting_approval");
}
