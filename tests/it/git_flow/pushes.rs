//! Pushes to the branch that workspaces track.

use std::time::Duration;

use plumbline_core::formats::forges::ForgeKind;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::forges::{ALICE, Host as _, MAIN};
use serde_json::{Value, json};

use super::harness::{Flow, SECRET, assert_says, sized};

#[tokio::test]
async fn a_push_to_many_workspaces_is_queued_behind_a_later_push_to_one() {
    let mut flow = Flow::github().await;
    let many = ["app", "db", "w1", "w2", "w3", "w4"];
    for name in many.into_iter().skip(2) {
        flow.push(MAIN, &format!("{name}/main.tf"), 1).await;
        flow.add_workspace(name, MAIN).await;
        flow.configure(name, json!({ "webhook_enabled": true })).await;
    }
    flow.settle().await;
    for name in many {
        flow.push(MAIN, &format!("{name}/main.tf"), 2).await;
    }
    flow.receive().await;
    flow.push(MAIN, "modules/tags/main.tf", 2).await;
    flow.receive().await;

    assert_eq!(flow.count("SELECT count(*) FROM tasks WHERE kind = 'run_plan'").await, 7);
    let first = FakeExecutor::start(&flow.plane).await.bundle.run_id.to_string();
    assert_eq!(flow.latest("net").await["id"], first);
}

#[tokio::test]
async fn a_small_push_expedites_the_bulk_run_that_holds_its_workspace() {
    let flow = Flow::github().await;
    for name in ["db", "net"] {
        let new = json!({ "workspace_id": flow.workspaces[name], "command": "apply", "bulk": true });
        flow.ok("POST", "runs", new).await;
    }
    flow.push(MAIN, "modules/tags/main.tf", 2).await;
    flow.receive().await;

    let first = FakeExecutor::start(&flow.plane).await.bundle.run_id.to_string();
    assert_eq!(flow.latest("net").await["waiting"]["blocking_run_id"], first);
}

#[tokio::test]
async fn a_push_runs_the_workspaces_whose_inputs_changed_and_each_delivery_says_why() {
    let flow = Flow::github().await;
    let hooks = flow.forge.hooks().await;
    assert_eq!((hooks.len(), hooks[0].secret.as_deref()), (1, Some(SECRET)));
    assert!(hooks[0].url.ends_with("/api/v1/webhooks/github/default"), "{hooks:?}");
    assert!(flow.list("runs").await.is_empty(), "the first sync only records");

    let commit = flow.push(MAIN, "modules/tags/main.tf", 2).await;
    let repeated = flow.outbox();
    for _ in 0..2 {
        flow.deliver(&repeated).await;
        flow.settle().await;
    }
    assert_eq!(flow.list("runs").await.len(), 1);
    assert_eq!(flow.history("net").await, ["push apply awaiting_approval"]);
    assert_eq!(flow.latest("net").await["commit_sha"], commit);

    for (branch, path) in [(MAIN, "README.md"), ("feature", "db/main.tf"), (MAIN, "app/notes.md")] {
        flow.push(branch, path, 2).await;
        flow.settle().await;
    }
    assert_eq!(flow.history("app").await, ["push apply no_changes"]);
    assert_eq!(flow.list("runs").await.len(), 2);
    let deliveries = flow.list("deliveries").await;
    let verdicts = Vec::from_iter(deliveries.iter().map(|delivery| delivery["verdict"].as_str().unwrap()));
    assert_eq!(verdicts, ["started", "no_run", "ignored", "started"]);
    assert_says(&deliveries[1]["reason"], "no input");
    assert_says(&deliveries[2]["reason"], "feature");

    flow.approve("net").await;
    flow.settle().await;
    assert_eq!(flow.applied(), ["modules/tags/main.tf=2"]);
}

#[tokio::test]
async fn a_newer_push_supersedes_an_older_one_but_never_a_users_run_or_an_apply() {
    let flow = Flow::github().await;
    flow.push(MAIN, "db/main.tf", 2).await;
    flow.settle().await;
    let own = flow.trigger("db", "apply").await;

    let forced = flow.forge.force_push(ALICE, MAIN, &[("db/main.tf", Some(sized(3).as_str()))]);
    flow.settle().await;
    assert_eq!(
        flow.history("db").await,
        ["push apply superseded", "user apply awaiting_approval", "push apply pending"]
    );
    assert_eq!(flow.latest("db").await["commit_sha"], forced);

    flow.ok("POST", &format!("{own}/cancel"), json!({})).await;
    flow.settle().await;
    flow.approve("db").await;
    flow.push(MAIN, "db/main.tf", 4).await;
    flow.settle().await;
    assert_eq!(flow.history("db").await[2..], ["push apply applied", "push apply awaiting_approval"]);

    // A blocked workspace catches up with the latest push only.
    flow.approve("db").await;
    flow.fail_apply(true).await;
    for size in [5, 6] {
        flow.push(MAIN, "db/main.tf", size).await;
        flow.settle().await;
    }
    assert_eq!(flow.history("db").await[4..], ["push apply superseded", "push apply pending"]);
    assert_says(&flow.latest("db").await["waiting"], "blocked");
    flow.ok("POST", &format!("{}/unblock", flow.workspace("db")), json!({ "note": "checked" })).await;
    flow.settle().await;
    flow.approve("db").await;
    flow.settle().await;
    assert_eq!(flow.applied(), ["db/main.tf=3", "db/main.tf=6"]);
}

#[tokio::test]
async fn a_removed_directory_orphans_its_workspace_and_a_deleted_branch_changes_nothing() {
    let mut flow = Flow::github().await;
    flow.push("release", "edge/main.tf", 1).await;
    flow.add_workspace("edge", "release").await;
    flow.configure("edge", json!({ "webhook_enabled": true })).await;
    flow.push(MAIN, "db/main.tf", 2).await;
    flow.settle().await;

    flow.forge.commit(ALICE, MAIN, &[("db/main.tf", None)]).await;
    flow.forge.delete_branch("release");
    flow.settle().await;

    assert_eq!(flow.get(&flow.workspace("db")).await["path_status"], "orphaned");
    assert_eq!(flow.history("db").await, ["push apply superseded"]);
    assert_eq!(flow.get(&flow.workspace("edge")).await["path_status"], "ok");
    assert!(flow.runs("edge").await.is_empty());
    assert_says(&flow.get(&flow.repository).await["last_error"], "release");

    flow.push(MAIN, "db/main.tf", 3).await;
    flow.settle().await;
    assert_eq!(flow.get(&flow.workspace("db")).await["path_status"], "ok");
    assert_eq!(flow.last("db").await, "push apply awaiting_approval");
}

#[tokio::test]
async fn without_a_forge_pushes_are_polled_every_minute_and_an_overtaken_sync_starts_nothing() {
    let flow = Flow::start(ForgeKind::Github, json!({ "forge": "none" })).await;
    flow.open("logs", "app/logs.tf").await;
    for size in [2, 3] {
        let commit = flow.push(MAIN, "db/main.tf", size).await;
        flow.sweep_after(Duration::from_secs(60)).await;
        flow.drain().await;
        assert_eq!(flow.latest("db").await["commit_sha"], commit);
    }
    assert!(flow.runs("app").await.is_empty() && flow.forge.requests().is_empty());

    let sync = format!("{}/sync", flow.repository);
    let request_sync = async || assert!(flow.call(&flow.admin, "POST", &sync, None).await.0.is_success());
    flow.push(MAIN, "net/vpc.tf", 1).await;
    request_sync().await;
    let slow = flow.claim().await.unwrap();
    let older = flow.observe(&slow).await.unwrap();
    let newer = flow.push(MAIN, "net/vpc.tf", 2).await;
    request_sync().await;
    flow.work().await;
    flow.complete(&slow, older).await.unwrap();
    flow.drain().await;

    assert_eq!(flow.history("net").await, ["push apply awaiting_approval"]);
    assert_eq!(flow.latest("net").await["commit_sha"], newer);
    assert_eq!(flow.get(&flow.repository).await["last_error"], Value::Null);
}

#[tokio::test]
async fn only_a_change_of_its_inputs_outdates_the_drift_result_of_a_workspace_that_ignores_pushes() {
    let flow = Flow::github().await;
    flow.push(MAIN, "db/main.tf", 2).await;
    flow.settle().await;
    flow.approve("db").await;
    flow.settle().await;
    flow.configure("db", json!({ "webhook_enabled": false })).await;
    flow.settle().await;

    for (path, size, expected) in [
        ("README.md", 2, "matched_at_last_apply"),
        ("app/main.tf", 2, "matched_at_last_apply"),
        ("db/main.tf", 3, "inputs_changed"),
        ("README.md", 3, "inputs_changed"),
    ] {
        flow.push(MAIN, path, size).await;
        flow.settle().await;
        let verdict = &flow.get(&flow.workspace("db")).await["drift_verdict"];
        assert_eq!(verdict["code"], expected, "{path}: {verdict}");
    }
}

#[tokio::test]
async fn the_executor_profile_of_a_push_run_is_part_of_its_effect_unless_it_is_the_default() {
    let mut flow = Flow::github().await;
    flow.plane.define_profiles(&json!({ "large": { "business_units": ["*"] } }));
    let mut targets = Vec::new();
    for (size, profile) in [(2, "default"), (3, "large")] {
        let path = format!("{}/executor-profile", flow.workspace("db"));
        flow.ok("PUT", &path, json!({ "profile": profile })).await;
        flow.push(MAIN, "db/main.tf", size).await;
        flow.receive().await;

        let executor = Box::pin(FakeExecutor::start(&flow.plane)).await;
        let target = &executor.bundle.effect.as_ref().unwrap().target;
        targets.push(serde_json::from_str::<Vec<Value>>(target).unwrap());
        assert!(executor.fail("permanent", "terraform plan failed").await.0.is_success());
        flow.work().await;
    }
    assert_eq!(targets[0].len(), 7, "the digests of stored plans depend on it");
    assert_eq!(targets[1], [&targets[0][..], &[json!("large")]].concat());
}
