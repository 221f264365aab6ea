//! Deferred plans, and applied pull requests that are closed.

use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::{Failure, Success};
use serde_json::json;

use crate::forges::{ALICE, BOB, Host as _};
use crate::git_flow::harness::{Flow, assert_says, run_path};
use crate::git_flow::terraform::{BROKEN, NET_OUTPUTS};

#[tokio::test]
async fn a_plan_is_deferred_only_for_an_output_that_the_pull_request_adds_upstream() {
    let flow = Flow::github().await;
    flow.configure("db", json!({ "depends_on": [flow.workspaces["net"]] })).await;
    let number = flow.open("both", "net/outputs.tf").await;
    let reading = |name: &str| format!("locals {{ subnet = {NET_OUTPUTS}.{name} }}\n");
    for (code, state, headline) in [
        (BROKEN.to_owned(), Failure, "1 failed, 1 planned"),
        (reading("idd"), Failure, "1 failed, 1 planned"),
        (reading("id"), Success, "1 deferred, 1 planned"),
    ] {
        flow.forge.commit(ALICE, "both", &[("db/reader.tf", Some(code.as_str()))]).await;
        flow.settle().await;
        assert_eq!(flow.verdict("both", "plan").await.0, state, "{code}");
        let comment = flow.comment(number).await.body;
        assert_says(&comment, headline);
        assert_eq!(comment.contains("Push a fix"), state == Failure, "{comment}");
    }

    flow.merge(number).await;
    flow.approve("net").await;
    flow.settle().await;
    assert_eq!(flow.latest("db").await["status"], "awaiting_approval");
    assert_eq!(flow.verdict("both", "plan").await, (Success, "Workspaces: 1 deferred, 1 planned".to_owned()));
}

#[tokio::test]
async fn a_closed_pull_request_says_that_its_change_is_deployed_until_it_is_reverted() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let number = flow.apply_before_merge("net").await;
    flow.forge.close(number).await;
    flow.settle().await;
    assert_eq!(flow.verdict("net", "apply").await.0, Failure);
    assert_says(flow.comment(number).await.body, "1 still deployed");

    // A push replaces the revert run.
    flow.push("main", "net/main.tf", 2).await;
    flow.settle().await;
    let comment = flow.comment(number).await.body;
    assert_says(&comment, "the change is still deployed: see the [revert run](");
    assert_says(&comment, &run_path(&flow.latest("net").await));

    flow.approve("net").await;
    flow.settle().await;
    let comment = flow.comment(number).await.body;
    assert!(comment.contains("1 reverted") && !comment.contains("still deployed"), "{comment}");
}
