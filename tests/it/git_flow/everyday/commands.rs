//! Selecting workspaces, replies, and approvals that are dropped.

use plumbline_core::platform::access::Role;

use crate::forges::{BOB, Host as _};
use crate::git_flow::harness::{Flow, assert_says};

#[tokio::test]
async fn an_operator_plans_a_workspace_that_the_pull_request_does_not_affect() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let number = flow.open("docs", "docs/index.md").await;
    flow.settle().await;
    assert_says(flow.say("dave", number, "plumb plan -w app").await, "not linked");
    assert_says(flow.say(BOB, number, "plumb plan -d db -w prod").await, "No workspace of this repository");
    assert!(flow.list("runs").await.is_empty());

    for selector in ["-w app", "-p net", "-d ./db/ -w default"] {
        flow.say(BOB, number, &format!("plumb plan {selector}")).await;
    }
    let comment = flow.say(BOB, number, "plumb plan").await;
    assert!(comment.contains("3 unchanged") && !comment.contains("Reply"), "{comment}");
    assert_eq!(flow.list("runs").await.len(), 6);
}

#[tokio::test]
async fn every_command_is_answered_until_the_answer_no_longer_applies() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    for text in ["plumb aprove", "plumb cancel -w nothing"] {
        flow.forge.comment(BOB, number, text).await;
    }
    let comment = flow.say(BOB, number, "plumb plan\nplumb cancel").await;
    for reply in ["Unknown command", "No workspace of this repository", "Only the first line"] {
        assert_says(&comment, reply);
    }

    flow.push("vpc", "net/vpc.tf", 2).await;
    flow.settle().await;
    assert!(!flow.comment(number).await.body.contains("Reply"));

    let unrelated = flow.open("docs", "docs/index.md").await;
    flow.forge.close(unrelated).await;
    flow.merge(number).await;
    for number in [number, unrelated] {
        assert_says(flow.say(BOB, number, "plumb plan").await, "Only an open pull request");
    }
}

#[tokio::test]
async fn the_comment_says_why_approvals_were_dropped_until_they_are_given_again() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.push("release", "docs/release.md", 1).await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    let approve = async || {
        let comment = flow.command(BOB, number, "approve").await;
        assert!(comment.contains("1 given") && !comment.contains("dropped"), "{comment}");
    };
    let expect = async |why: &str| {
        flow.settle().await;
        assert_says(flow.comment(number).await.body, &format!("**Approvals dropped:** `net` ({why})."));
    };

    approve().await;
    flow.push("vpc", "net/vpc.tf", 2).await;
    expect("a new commit was pushed").await;

    approve().await;
    flow.forge.comment(BOB, number, "plumb plan").await;
    expect("it was planned again").await;

    approve().await;
    flow.forge.close(number).await;
    flow.settle().await;
    flow.forge.reopen(number);
    expect("the pull request was closed and reopened").await;

    approve().await;
    flow.forge.retarget(number, "release");
    expect("the target branch was changed").await;
}
