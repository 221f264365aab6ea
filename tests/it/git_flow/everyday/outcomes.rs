//! Deferred plans, removed outputs, and applied pull requests that are closed.

use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::{Failure, Success};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, NewPull};
use serde_json::json;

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

#[tokio::test]
async fn a_removed_output_is_named_with_the_workspaces_that_may_read_it() {
    let flow = Flow::github().await;
    flow.push(MAIN, "net/outputs.tf", 1).await;
    flow.settle().await;
    flow.approve("net").await;
    flow.settle().await;
    flow.forge.commit(ALICE, "remove", &[("net/outputs.tf", None)]).await;
    let number = flow.forge.open(NewPull::of("remove")).await;
    flow.settle().await;
    assert!(!flow.comment(number).await.body.contains("Removed outputs"), "nothing depends on net");

    flow.configure("db", json!({ "depends_on": [flow.workspaces["net"]] })).await;
    let consumers = format!("{}/state-consumers", flow.workspace("net"));
    flow.ok("PUT", &consumers, json!({ "workspace_ids": [flow.workspaces["app"]] })).await;
    flow.push("remove", "db/main.tf", 2).await;
    flow.settle().await;
    let comment = flow.comment(number).await.body;
    assert_says(comment, "- `net` removes `id`, which `app`, `db` (also changed here) may read");
    let (state, description) = flow.verdict("remove", "plan").await;
    assert_eq!(state, Success);
    assert_says(description, "Removes outputs that other workspaces may read");

    flow.forge.set_private(false).await;
    flow.push("remove", "db/main.tf", 3).await;
    flow.settle().await;
    assert_says(flow.comment(number).await.body, "- `net` removes 1 output, which 2 workspaces may read");

    let changing = flow.open("change", "net/other.tf").await;
    flow.push("change", "net/outputs.tf", 2).await;
    flow.settle().await;
    assert!(!flow.comment(changing).await.body.contains("Removed outputs"));
}
