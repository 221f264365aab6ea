//! Cautions, commands and undone applies in the comment of a pull request.

use http::Method;
use plumbline_core::platform::db::Query as _;
use plumbline_core::targets::forges::StatusState;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::forges::Host as _;
use serde_json::json;

use super::harness::{Flow, assert_says, run_path};

#[tokio::test]
async fn a_comment_shows_as_much_of_the_effects_as_its_readers_may_know() {
    const SET_EFFECTS: &str = "UPDATE runs SET effects = $1 WHERE pull_request_id IS NOT NULL";
    let effects = json!({
        "commands": [{ "resource_type": "terraform_data", "source": "a.seed (local-exec)", "text": "./load.sh" }],
        "cautions": [{ "code": "lowers_protection", "address": "a.db", "resource_type": "a", "summary": "turns off a protection" }],
    });
    let flow = Flow::github().await;
    flow.push("hotfix", "net/hotfix.tf", 1).await;
    let hotfix = json!({ "workspace_id": flow.workspaces["net"], "command": "apply", "branch": "hotfix" });
    let hotfix = run_path(&flow.ok("POST", "runs", hotfix).await);
    flow.settle().await;
    flow.approve("net").await;
    flow.settle().await;
    let plan = async |branch: &str| {
        let number = flow.open(branch, &format!("net/{branch}.tf")).await;
        flow.receive().await;
        assert!(flow.execute().await);
        flow.plane.db().conn().await.unwrap().execute(SET_EFFECTS, &[&effects]).await.unwrap();
        flow.settle().await;
        flow.comment(number).await.body
    };

    flow.ok("PATCH", &flow.repository, json!({ "show_diffs": false })).await;
    let private = plan("private").await;
    assert_says(&private, "- `net` **Caution:** `a.db` turns off a protection\n");
    assert_says(&private, "- `net` **Command:** `a.seed (local-exec)`\n");
    assert_says(&private, &format!("{hotfix}), which applied another branch\n"));

    flow.ok("PATCH", &flow.repository, json!({ "show_diffs": true })).await;
    assert_says(plan("diffs").await, "`a.seed (local-exec)` runs `./load.sh`\n");

    flow.forge.set_private(false).await;
    let public = plan("public").await;
    assert_says(&public, "- `net` has **1 caution, 1 command**");
    assert_says(&public, "**may undo**");
    assert!(["a.db", "a.seed", "load.sh"].iter().all(|text| !public.contains(text)), "{public}");
}

#[tokio::test]
async fn a_comment_names_an_unexamined_plan_a_rejection_and_an_upstream_hotfix() {
    const REMOVE_EFFECTS: &str = "UPDATE runs SET effects = NULL WHERE pull_request_id IS NOT NULL";
    let flow = Flow::github().await;
    flow.configure("app", json!({ "depends_on": [flow.workspaces["net"]] })).await;
    let mut earlier = Vec::new();
    for (name, verb) in [("net", "approve"), ("app", "reject")] {
        flow.push(name, &format!("{name}/hotfix.tf"), 1).await;
        let run = json!({ "workspace_id": flow.workspaces[name], "command": "apply", "branch": name });
        let run = flow.ok("POST", "runs", run).await;
        flow.settle().await;
        flow.ok("POST", &format!("approvals/{}/{verb}", run["id"].as_str().unwrap()), json!({})).await;
        flow.settle().await;
        earlier.push(run_path(&run));
    }

    let number = flow.open("web", "app/web.tf").await;
    flow.receive().await;
    assert!(flow.execute().await);
    flow.plane.db().conn().await.unwrap().execute(REMOVE_EFFECTS, &[]).await.unwrap();
    flow.settle().await;

    let comment = flow.comment(number).await.body;
    assert_says(&comment, "- `app` was **not examined** for commands and cautions\n- `app` **may repeat** a");
    assert_says(&comment, &format!("{})\n- `app` **builds on** an", earlier[1]));
    assert_says(&comment, &format!("{}), which applied another branch\n", earlier[0]));
}

#[tokio::test]
async fn an_early_diff_is_preliminary_sets_no_status_and_stays_out_of_public_comments() {
    let change =
        json!({ "address": "a.early", "kind": "resource", "action": "create", "risk": ["additive"] });
    for is_private in [true, false] {
        let flow = Flow::github().await;
        flow.forge.set_private(is_private).await;
        let number = flow.open("new", "net/new.tf").await;
        flow.receive().await;
        let executor = FakeExecutor::start(&flow.plane).await;
        executor.pin().await;

        executor.call(Method::PUT, "plan/early-diff", json!({ "changes": [change], "omitted": 0 })).await;
        flow.work().await;

        let body = flow.comment(number).await.body;
        for text in ["1 preliminary change", "+ create  a.early"] {
            assert_eq!(body.contains(text), is_private, "{body}");
        }
        assert!(!body.contains("Plan code"), "{body}");
        let commit = executor.bundle.source.commit.as_deref().unwrap();
        assert_eq!(flow.status(commit, "plan").await, Some(StatusState::Pending));

        executor.fail("permanent", "terraform plan failed").await;
        flow.work().await;
        assert!(!flow.comment(number).await.body.contains("a.early"));
    }
}
