//! The summary of a Helm apply: the release for later runs, and the differences from the plan.

use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::plans::summarise;
use plumbline_test_support::api::cloud_accounts::cluster;

use super::*;

/// Runs a command to its end. Returns the run, and the release in its bundle.
async fn apply(world: &WorkspaceFixture, command: &str, summary: Value) -> (Value, Value) {
    let body = json!({ "workspace_id": world.workspace, "command": command, "allow_destroy": true });
    let (_, run) = world.post("runs", body).await;
    let id = run["id"].as_str().unwrap();
    let planner = FakeExecutor::start(&world.plane).await;
    planner.step(1, json!({ "status": "succeeded", "commit": "c".repeat(40) })).await;
    planner.step(3, json!({ "status": "succeeded", "tool_version": "3.19.0" })).await;
    planner.step(planner.position(names::HELM_DIFF), json!({ "status": "running" })).await;
    let (status, answer) = planner.report_plan(ADDS_ONE, summarise(ADDS_ONE.as_bytes()).ok()).await;
    assert_eq!(status, StatusCode::NO_CONTENT, "{answer}");
    let (status, answer) = world.post(&format!("approvals/{id}/approve"), json!({})).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    let (status, answer) = executor.call(Method::POST, "apply/complete", json!({ "summary": summary })).await;
    assert_eq!(status, StatusCode::NO_CONTENT, "{answer}");
    (world.run(id).await, json!(planner.bundle.release))
}

async fn update(world: &WorkspaceFixture, change: Value) {
    let path = format!("/api/v1/workspaces/{}", world.workspace);
    let (status, _, answer) =
        world.plane.call_with("PUT", &path, world.token.as_str(), change, &[("if-match", "*")]).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
}

#[tokio::test]
async fn the_installed_release_is_kept_until_a_destroy_or_a_change_of_cluster() {
    let mut world = WorkspaceFixture::new().await;
    let (_, first) = world.post("clusters", cluster()).await;
    let (_, second) =
        world.post("clusters", json!({ "name": "other", "kubeconfig": cluster()["kubeconfig"] })).await;
    world.workspace = world.add_workspace(json!({ "kind": "helm", "cluster_id": first["id"] })).await;
    let release = json!({ "namespace": "shop", "name": "web" });
    let installed = json!({ "release": release, "differences": [] });

    let long = format!("a\nb{}", "c".repeat(1_000));
    let (run, before) =
        apply(&world, "apply", json!({ "release": release, "differences": vec![long; 23] })).await;
    assert_eq!(before, Value::Null);
    assert_eq!(run["apply_differences"][0], format!("a b{}", "c".repeat(497)));
    assert_eq!(run["apply_differences"][20], "The apply log lists 3 more.");

    update(&world, json!({ "name": "shop" })).await;
    let (run, before) = apply(&world, "destroy", installed.clone()).await;
    assert_eq!((&before, &run["apply_differences"]), (&release, &json!([])));

    let invalid = json!({ "release": { "namespace": "shop", "name": "--all" }, "differences": 1 });
    assert_eq!(apply(&world, "apply", invalid).await.1, Value::Null, "it was destroyed");
    assert_eq!(apply(&world, "apply", installed).await.1, Value::Null, "the name was invalid");

    update(&world, json!({ "cluster_id": second["id"] })).await;
    assert_eq!(apply(&world, "apply", Value::Null).await.1, Value::Null, "the cluster changed");
}

#[tokio::test]
async fn the_deployment_shows_the_revision_that_the_last_apply_reported() {
    let mut world = WorkspaceFixture::new().await;
    let (_, cluster) = world.post("clusters", cluster()).await;
    world.workspace = world.add_workspace(json!({ "kind": "helm", "cluster_id": cluster["id"] })).await;
    let shown =
        async || world.get(&format!("workspaces/{}/deployment", world.workspace)).await.1["release"].clone();
    let release = json!({ "namespace": "shop", "name": "web" });
    let revision = json!({ "revision": 7, "updated": "2026-01-01T00:00:00Z", "status": "deployed", "chart": "web-1.2.0" });
    let summary = json!({ "release": release, "revision": revision, "objects": ["Service shop/web"], "object_count": 1 });

    let (run, _) = apply(&world, "apply", summary).await;
    let installed = json!({ "run_id": run["id"], "applied_at": run["completed_at"], "chart": "web-1.2.0", "revision": 7,
                            "objects": ["Service shop/web"], "object_count": 1 });
    assert_eq!(shown().await, json!({ "name": "web", "namespace": "shop", "installed": installed }));

    apply(&world, "apply", json!({ "release": release })).await;
    assert_eq!(
        shown().await,
        json!({ "name": "web", "namespace": "shop", "installed": null }),
        "the revision was not reported"
    );
    apply(&world, "destroy", Value::Null).await;
    assert_eq!(shown().await, Value::Null);
}
