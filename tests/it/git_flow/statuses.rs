//! A workspace's status follows its branch, also if no push starts its runs.

use std::time::Duration;

use plumbline_core::formats::forges::ForgeKind;
use plumbline_test_support::forges::MAIN;
use serde_json::json;

use super::harness::{Flow, assert_says};

async fn status_after_a_poll(flow: &Flow) -> String {
    flow.sweep_after(Duration::from_mins(10)).await;
    flow.work().await;
    let status = flow.get(&format!("workspaces/{}", flow.workspaces["db"])).await["status"].take();
    format!("{}: {}", status["code"].as_str().unwrap(), status["reason"].as_str().unwrap())
}

/// No workspace runs from Git, and `db` is applied at a commit that no sync had seen.
async fn applied() -> Flow {
    let flow = Flow::start(ForgeKind::Github, json!({ "forge": "none" })).await;
    flow.plane.execute("UPDATE workspaces SET webhook_enabled = false, fingerprint = NULL").await.unwrap();
    let commit = flow.push(MAIN, "db/main.tf", 2).await;
    flow.trigger("db", "apply").await;
    flow.drain().await;
    flow.approve("db").await;
    flow.drain().await;
    // The scripted executor does not resolve a branch.
    flow.plane.execute(&format!("UPDATE runs SET commit_sha = '{commit}'")).await.unwrap();
    assert_says(status_after_a_poll(&flow).await, "in_sync: ");
    flow
}

#[tokio::test]
async fn only_a_push_to_its_own_inputs_ends_in_sync() {
    let flow = applied().await;
    flow.push(MAIN, "app/main.tf", 3).await;
    assert_says(status_after_a_poll(&flow).await, "in_sync: ");

    flow.push(MAIN, "db/main.tf", 3).await;
    let status = status_after_a_poll(&flow).await;
    assert!(status.starts_with("unknown") && status.ends_with("the branch has new commits."), "{status}");
}

#[tokio::test]
async fn a_workspace_is_not_in_sync_while_its_branch_cannot_be_read() {
    let flow = applied().await;
    flow.plane.execute("UPDATE repositories SET url = url || '-gone'").await.unwrap();
    let status = status_after_a_poll(&flow).await;
    assert!(status.starts_with("unknown") && status.ends_with("could not read the branch."), "{status}");

    flow.plane.execute("UPDATE repositories SET url = left(url, -5)").await.unwrap();
    assert_says(status_after_a_poll(&flow).await, "in_sync: ");
}
