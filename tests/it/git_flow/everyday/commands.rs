//! Selecting workspaces, replies, and approvals that are dropped.

use plumbline_core::platform::access::Role;
use plumbline_test_support::forges::{BOB, Host as _};
use serde_json::json;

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
async fn a_command_takes_lists_and_patterns_and_does_nothing_if_one_value_is_misspelled() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.push("two", "db/users.tf", 1).await;
    let number = flow.open("two", "net/vpc.tf").await;
    flow.settle().await;
    let (code, votes) = (flow.code(number).await, "SELECT count(*) FROM run_approvals");

    assert_says(
        flow.say(BOB, number, &format!("plumb approve {code} -p db -p nett")).await,
        "matches `nett`",
    );
    assert_eq!(flow.count(votes).await, 0);
    flow.say(BOB, number, &format!("plumb approve {code} -p db -p n*")).await;
    assert_eq!(flow.count(votes).await, 2);

    flow.say(BOB, number, "plumb plan -d *").await;
    assert_eq!((flow.runs("db").await.len(), flow.runs("app").await.len()), (2, 0));
}

#[tokio::test]
async fn the_atlantis_word_works_only_in_comments_after_the_opt_in() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.say(BOB, number, "atlantis plan").await;
    flow.ok("PATCH", &flow.repository, json!({ "atlantis_commands": true })).await;

    assert_says(flow.say(BOB, number, "atlantis apply").await, "Nothing here is applied before merging");
    assert_eq!(flow.runs("net").await.len(), 1);
    flow.say(BOB, number, "atlantis plan -d net").await;
    assert_eq!(flow.runs("net").await.len(), 2);
}
