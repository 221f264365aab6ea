//! Baselines: which run's findings are accepted, and which runs receive them.

use http::StatusCode;
use plumbline_core::delivery::gates::{Finding, GateKind, GateMode, Severity, exempt};
use plumbline_test_support::api::gates::{fail_scan, finding};
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::json;

use super::{GatesExt as _, plan};

/// Plans code that has the finding, applying the bundle's baseline as an executor does. Returns the run's status.
async fn status_with_finding(world: &WorkspaceFixture, workspace: &str) -> String {
    let (_, run) = world.post("runs", json!({ "workspace_id": workspace, "command": "plan" })).await;
    let executor = FakeExecutor::start(&world.plane).await;
    let findings = exempt(GateKind::Scan, vec![finding(Severity::Block)], &executor.bundle.gates);
    plan(&executor, GateKind::Scan, Ok(findings)).await;
    world.status(run["id"].as_str().unwrap()).await
}

#[tokio::test]
async fn accepted_findings_stop_blocking_in_their_workspace_until_the_baseline_is_cleared() {
    let world = WorkspaceFixture::new().await;
    world.set_gate(GateKind::Scan, GateMode::Enforce).await;
    let path = format!("workspaces/{}/baseline", world.workspace);
    let (status, problem) = world.post(&path, json!({ "reason": "legacy" })).await;
    assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!("run_id")));
    let run = world.trigger("plan").await;
    fail_scan(&FakeExecutor::start(&world.plane).await).await;
    let (status, problem) = world.post(&path, json!({ "reason": " " })).await;
    assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!("reason")));

    // The newer scan of another branch is not the default.
    let body = json!({ "workspace_id": world.workspace, "command": "plan", "branch": "feature" });
    let (_, feature) = world.post("runs", body).await;
    let unmerged = Finding { rule: "CKV_NEW".into(), ..finding(Severity::Block) };
    plan(&FakeExecutor::start(&world.plane).await, GateKind::Scan, Ok(vec![unmerged])).await;
    let named = json!({ "reason": "legacy", "run_id": feature["id"], "dry_run": true });
    assert_eq!(world.post(&path, named).await.1["accepted"][0]["rule"], "CKV_NEW");
    assert_eq!(world.get(&path).await.1["items"], json!([]));

    for accepted in [json!([{ "rule": "CKV_AWS_20", "resource": "aws_s3_bucket.logs" }]), json!([])] {
        let (status, change) = world.post(&path, json!({ "reason": "legacy" })).await;
        assert_eq!((status, &change["accepted"]), (StatusCode::OK, &accepted), "{change}");
        assert_eq!(change["run_id"], run);
    }
    assert_eq!(world.get(&path).await.1["items"][0]["reason"], "legacy");
    let audited = world.audit_actions(&run).await;
    assert_eq!(audited.iter().filter(|action| *action == "gate.baseline_accept").count(), 1);
    assert_eq!(status_with_finding(&world, &world.workspace).await, "planned");

    let other =
        json!({ "name": "other", "environment": "dev", "repo_url": "https://git.example.com/other.git" });
    let (_, other) = world.post("workspaces", other).await;
    let other = other["id"].as_str().unwrap();
    let foreign_run = json!({ "reason": "legacy", "run_id": run });
    assert_eq!(
        world.post(&format!("workspaces/{other}/baseline"), foreign_run).await.0,
        StatusCode::NOT_FOUND
    );
    assert_eq!(status_with_finding(&world, other).await, "failed");

    let cleared = world.plane.call("DELETE", &format!("/api/v1/{path}"), world.token.as_str(), None).await;
    assert_eq!(cleared.0, StatusCode::NO_CONTENT);
    assert_eq!(status_with_finding(&world, &world.workspace).await, "failed");
}

#[tokio::test]
async fn only_the_plan_for_a_first_baseline_passes_with_findings() {
    let world = WorkspaceFixture::new().await;
    world.set_gate(GateKind::Scan, GateMode::Enforce).await;
    let path = format!("workspaces/{}/baseline", world.workspace);
    let first_plan = async |found: Finding| {
        let (_, run) = world.post(&format!("{path}/plan"), json!({})).await;
        plan(&FakeExecutor::start(&world.plane).await, GateKind::Scan, Ok(vec![found])).await;
        world.run(run["id"].as_str().unwrap()).await
    };

    let run = first_plan(finding(Severity::Block)).await;
    assert_eq!(run["status"], "planned");
    assert_eq!(status_with_finding(&world, &world.workspace).await, "failed");

    world.post(&path, json!({ "reason": "legacy", "run_id": run["id"] })).await;
    assert_eq!(status_with_finding(&world, &world.workspace).await, "planned");
    let later = Finding { rule: "CKV_NEW".into(), ..finding(Severity::Block) };
    assert_eq!(first_plan(later).await["status"], "failed");
}
