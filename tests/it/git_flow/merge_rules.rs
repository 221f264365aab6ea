//! Applies and automatic merges under the forge's rules: merge queues, stacks and required checks.

use plumbline_core::formats::forges::ForgeKind::{self, Github, Gitlab};
use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState;
use plumbline_test_support::forges::{BOB, Host as _, Verdict};
use serde_json::json;

use super::harness::{Flow, assert_says};

/// Pull request 1, from the branch `vpc`, is reviewed and will be merged automatically after its apply.
async fn reviewed(kind: ForgeKind) -> Flow {
    let flow = Flow::start(kind, json!({})).await;
    flow.link(BOB, Role::Operator).await;
    flow.ok("PATCH", &flow.repository, json!({ "auto_merge": true })).await;
    flow.configure("net", json!({ "apply_mode": "before_merge" })).await;
    flow.open("vpc", "net/vpc.tf").await;
    flow.forge.review(BOB, 1, Verdict::Approve).await;
    flow.settle().await;
    flow
}

async fn audited_merges(flow: &Flow) -> usize {
    flow.audited("pull_request.merge").await.len()
}

#[tokio::test]
async fn a_pull_request_is_enqueued_once_and_audited_when_it_is_merged() {
    for (kind, is_stacked) in [(Github, false), (Github, true), (Gitlab, false)] {
        let flow = reviewed(kind).await;
        if is_stacked {
            flow.forge.stack(&[1]);
        }
        flow.forge.queue(|queue| queue.is_enabled = true);
        assert_says(flow.command(BOB, 1, "apply").await, "it is in the merge queue");
        flow.poll().await;
        assert_eq!(flow.forge.queue(|queue| queue.added.clone()), [flow.forge.tip("vpc").await]);
        assert_eq!(audited_merges(&flow).await, 0);

        flow.merge(1).await;
        assert_eq!(audited_merges(&flow).await, 1);
    }
}

#[tokio::test]
async fn a_removal_from_the_merge_queue_is_shown_and_not_undone() {
    for (kind, name) in [(Github, "queue"), (Gitlab, "train")] {
        let flow = reviewed(kind).await;
        flow.forge.queue(|queue| queue.is_enabled = true);
        flow.command(BOB, 1, "apply").await;

        flow.forge.dequeue(1, "the pipeline did not succeed");
        flow.poll().await;
        flow.poll().await;

        assert_says(flow.comment(1).await.body, &format!("removed from the merge {name}"));
        assert_eq!(flow.forge.queue(|queue| queue.added.len()), 1);
        flow.merge(1).await;
        assert_eq!(audited_merges(&flow).await, 0);
    }
}

#[tokio::test]
async fn the_bottom_of_a_stack_is_merged_or_the_comment_says_why_not() {
    let flow = reviewed(Github).await;
    flow.forge.stack(&[1]);
    flow.forge.refuse_merges(Some("A deployment is missing"));
    assert_says(flow.command(BOB, 1, "apply").await, "A deployment is missing");

    flow.forge.refuse_merges(None);
    flow.poll().await;
    assert_eq!(audited_merges(&flow).await, 1);
}

#[tokio::test]
async fn an_optional_check_blocks_the_apply_and_the_merge_only_by_default() {
    let flow = reviewed(Github).await;
    let apply = format!("plumb apply {}", flow.code(1).await);
    flow.forge.set_check(&flow.forge.tip("vpc").await, "spelling", StatusState::Failure).await;
    assert_says(flow.say(BOB, 1, &apply).await, "spelling");
    assert!(flow.applied().is_empty());

    flow.ok("PATCH", &flow.repository, json!({ "required_checks_only": true })).await;
    flow.say(BOB, 1, &apply).await;
    assert_eq!(audited_merges(&flow).await, 1);
}
