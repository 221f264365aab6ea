//! A workspace's description, deployed commit and cost.

use http::StatusCode;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

#[tokio::test]
async fn a_description_is_set_validated_and_removed() {
    let world = WorkspaceFixture::new().await;
    let path = format!("/api/v1/workspaces/{}/description", world.workspace);
    let set = async |text: &str| {
        let answer =
            world.plane.call("PUT", &path, world.token.as_str(), json!({ "description": text })).await;
        (answer.0.as_u16(), answer.2["description"].clone())
    };
    assert_eq!(set(" Core network.\r\nAsk #net. ").await, (200, json!("Core network.\nAsk #net.")));
    for invalid in ["x".repeat(1_001), "a\0".into()] {
        assert_eq!(set(&invalid).await.0, 422);
    }
    assert_eq!(world.get("workspaces").await.1["items"][0]["description"], "Core network.\nAsk #net.");
    assert_eq!(set(" ").await, (200, Value::Null));
}

#[tokio::test]
async fn the_deployment_is_that_of_the_last_successful_apply() {
    let world = WorkspaceFixture::new().await;
    let deployment = async || world.get(&format!("workspaces/{}/deployment", world.workspace)).await.1;
    assert_eq!(deployment().await, json!({ "applied": null, "incomplete_run_id": null, "release": null }));

    let run = world.trigger("apply").await;
    let planner = FakeExecutor::start(&world.plane).await;
    planner.estimate_costs().await;
    assert_eq!(planner.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    assert_eq!(world.post(&format!("approvals/{run}/approve"), json!({})).await.0, StatusCode::OK);
    assert_eq!(deployment().await["applied"], Value::Null);
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    let applied = deployment().await["applied"].clone();
    assert_eq!(applied["commit_sha"], world.run(&run).await["commit_sha"]);
    assert_eq!(applied["cost"], json!({ "monthly": 2.5, "currency": "USD", "unpriced": 1 }));

    world.run_sql(r#"UPDATE runs SET options = '{"targets": ["a.b"]}'"#).await;
    let targeted = deployment().await["applied"].clone();
    assert_eq!((&targeted["is_targeted"], &targeted["cost"]), (&json!(true), &Value::Null));

    let (failed, executor) = world.applying().await;
    assert_eq!(executor.fail("permanent", "quota exceeded").await.0, StatusCode::NO_CONTENT);
    let after = deployment().await;
    assert_eq!([&after["applied"]["run_id"], &after["incomplete_run_id"]], [run.as_str(), failed.as_str()]);
}
