//! Changes that were applied before merging, and that the pull request then drops or releases.

use std::time::Duration;

use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::{Pending, Success};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, Verdict};
use serde_json::json;

use crate::git_flow::harness::{Flow, approval_path, assert_says, run_path};

/// A flow with a pull request from the branch `net` that is applied and holds `net`.
async fn applied() -> (Flow, i64) {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.push("release", "docs/release.md", 1).await;
    let number = flow.apply_before_merge("net").await;
    (flow, number)
}

#[tokio::test]
async fn a_retargeted_pull_request_waits_for_the_revert_of_what_it_applied() {
    let (flow, number) = applied().await;
    flow.forge.retarget(number, "release");
    flow.settle().await;
    assert_eq!(flow.verdict("net", "apply").await.0, Pending);
    let comment = flow.comment(number).await.body;
    assert_says(&comment, "1 still deployed");
    assert_says(&comment, "\nplumb unlock\n");

    let comment = flow.say(BOB, number, "plumb unlock").await;
    assert_says(comment, &run_path(&flow.latest("net").await));
    assert_eq!(flow.verdict("net", "apply").await.0, Pending);

    flow.approve("net").await;
    flow.settle().await;
    assert_eq!(flow.verdict("net", "apply").await.0, Success);
    assert!(!flow.comment(number).await.body.contains("still deployed"));
}

#[tokio::test]
async fn a_merge_without_the_applied_change_waits_for_its_revert() {
    let (flow, number) = applied().await;
    flow.forge.commit(ALICE, "net", &[("net/new.tf", None), ("docs/net.md", Some("Notes"))]).await;
    flow.settle().await;
    assert_eq!(flow.verdict("net", "apply").await.0, Pending);

    let commit = flow.merge(number).await;
    assert_eq!(flow.status(&commit, "apply").await, Some(Pending));
    assert_says(flow.comment(number).await.body, &run_path(&flow.latest("net").await));

    flow.approve("net").await;
    flow.settle().await;
    assert_eq!(flow.status(&commit, "apply").await, Some(Success));
    assert_says(flow.comment(number).await.body, "Nothing left to do");
}

#[tokio::test]
async fn an_empty_plan_neither_hides_a_revert_nor_outlasts_it() {
    for is_reopened in [false, true] {
        let (flow, number) = applied().await;
        if is_reopened {
            flow.forge.close(number).await;
            flow.settle().await;
        } else {
            flow.say(BOB, number, "plumb unlock").await;
        }
        let revert = flow.latest("net").await;
        if is_reopened {
            flow.forge.reopen(number);
            flow.settle().await;
        } else {
            flow.say(BOB, number, "plumb plan").await;
        }
        let comment = flow.comment(number).await.body;
        assert_says(&comment, &run_path(&revert));
        assert_says(&comment, "merge to keep the change");

        flow.ok("POST", &approval_path(&revert), json!({})).await;
        flow.settle().await;
        assert_eq!(flow.verdict("net", "apply").await.0, Pending, "{is_reopened}");
    }
}

#[tokio::test]
async fn an_unlock_and_the_approval_of_its_revert_are_reported_without_the_gap() {
    let gap = Duration::from_secs(60);
    let flow = Box::pin(Flow::start_with(ForgeKind::Github, json!({}), gap)).await;
    let report_after_gap = async || {
        flow.receive().await;
        flow.drain().await;
        flow.plane.advance(gap).await;
        flow.settle().await;
    };
    flow.link(BOB, Role::Operator).await;
    flow.configure("net", json!({ "apply_mode": "before_merge" })).await;
    let number = flow.open("net", "net/new.tf").await;
    flow.forge.review(BOB, number, Verdict::Approve).await;
    report_after_gap().await;
    flow.forge.comment(BOB, number, &format!("plumb apply {}", flow.code(number).await)).await;
    report_after_gap().await;
    assert_eq!(flow.verdict("net", "apply").await.0, Success);

    flow.forge.comment(BOB, number, "plumb unlock").await;
    flow.receive().await;
    assert_eq!(flow.verdict("net", "apply").await.0, Pending);
    report_after_gap().await;
    let revert = flow.latest("net").await;
    flow.forge.comment(BOB, number, "plumb plan").await;
    report_after_gap().await;
    assert_eq!(flow.verdict("net", "apply").await.0, Success, "the change is still deployed");

    flow.ok("POST", &approval_path(&revert), json!({})).await;
    flow.work().await;
    assert_eq!(flow.applied(), ["net/new.tf=1"]);
    assert_eq!(flow.verdict("net", "apply").await.0, Pending);
}
