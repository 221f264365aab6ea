//! The whole flow with features of one forge: stacks, pipelines and reviews.

use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::Pending;
use plumbline_test_support::forges::hosted::model::PipelineKind::{Branch, MergeRequest, MergedResults};
use plumbline_test_support::forges::{BOB, Host as _, NewPull, NewReview, Verdict};
use serde_json::json;

use super::harness::{Flow, assert_says};

#[tokio::test]
async fn the_top_of_a_stack_is_planned_but_not_applied() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.configure("db", json!({ "apply_mode": "before_merge" })).await;
    let bottom = flow.open("first", "app/first.tf").await;
    flow.push("second", "db/second.tf", 1).await;
    let top = flow.forge.open(NewPull { base: "first", ..NewPull::of("second") }).await;
    flow.forge.stack(&[bottom, top]);
    flow.forge.review(BOB, top, Verdict::Approve).await;
    flow.settle().await;

    assert_says(flow.command(BOB, top, "apply").await, "not at the bottom of its stack");
    assert_eq!(flow.runs("db").await.len(), 1);
}

#[tokio::test]
async fn a_new_pipeline_on_the_same_commit_gets_the_status_again() {
    let flow = Flow::start(ForgeKind::Gitlab, json!({})).await;
    flow.push("draft", "app/draft.tf", 1).await;
    let number = flow.forge.open(NewPull { is_draft: true, ..NewPull::of("draft") }).await;
    flow.settle().await;

    for kind in [Branch, MergeRequest, MergeRequest, MergedResults] {
        flow.forge.start_pipeline(number, kind);
        flow.settle().await;
        assert_eq!(flow.forge.pipeline_state(number), Some(Pending), "{kind:?}");
    }

    flow.forge.close(number).await;
    flow.settle().await;
    let stored = flow.count("SELECT count(*) FROM deliveries").await;
    flow.forge.start_pipeline(number, Branch);
    flow.settle().await;
    assert_eq!(flow.count("SELECT count(*) FROM deliveries").await, stored);
}

#[tokio::test]
async fn a_rejected_status_skips_neither_the_next_status_nor_the_reaction() {
    let flow = Flow::start(ForgeKind::Gitlab, json!({})).await;
    flow.configure("net", json!({ "apply_mode": "before_merge" })).await;
    flow.forge.reject_status("plumbline/default/plan");
    let number = flow.open("vpc", "net/vpc.tf").await;
    let command = flow.forge.comment(BOB, number, "plumb help").await;
    flow.settle().await;

    let head = flow.forge.tip("vpc").await;
    assert_eq!((flow.status(&head, "plan").await, flow.status(&head, "apply").await), (None, Some(Pending)));
    assert_eq!(flow.forge.reactions(command).await.len(), 1);
    assert_says(&flow.list("pull-requests").await[0]["report_error"], "404");
}

#[tokio::test]
async fn commands_in_a_review_run_once_and_are_acknowledged() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let number = flow.open("change", "app/new.tf").await;
    flow.settle().await;

    let review = NewReview { summary: "plumb plan", inline: "plumb help", is_pending: false };
    flow.forge.write_review(BOB, number, review).await;
    flow.settle().await;
    assert_eq!(flow.forge.review_reactions(), [1, 1]);

    flow.say(BOB, number, "plumb help").await;
    assert_eq!(flow.runs("app").await.len(), 2);
}

#[tokio::test]
async fn without_graphql_an_inline_command_runs_and_one_in_a_summary_is_refused() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.forge.refuse_graphql();
    let number = flow.open("change", "app/new.tf").await;
    flow.settle().await;

    for is_pending in [false, true] {
        let review = NewReview { summary: "plumb plan", inline: "plumb plan", is_pending };
        flow.forge.write_review(BOB, number, review).await;
    }
    flow.settle().await;

    assert_eq!((flow.runs("app").await.len(), flow.forge.review_reactions()), (2, [0, 1]));
    assert_says(flow.comment(number).await.body, "Post the command as a new comment");
}
