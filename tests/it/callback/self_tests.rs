//! The self-test, with the test in place of its executor.

use std::time::Duration;

use plumbline_core::orchestration::executors::service::mark_stopped;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::executors::{claim_and_prepare, nonce, trade};

use super::*;

async fn as_root(world: &WorkspaceFixture, method: &str, path: &str, body: Option<Value>) -> Answer {
    let root = world.plane.admin_token().await;
    world.plane.call(method, &format!("/api/v1/{path}"), root.as_str(), body).await
}

async fn start(world: &WorkspaceFixture) -> Answer {
    as_root(world, "POST", "admin/self-test", Some(json!({}))).await
}

async fn started() -> WorkspaceFixture {
    let world = WorkspaceFixture::new().await;
    let (status, _, test) = start(&world).await;
    assert_eq!((status, &test["is_finished"]), (StatusCode::OK, &json!(false)), "{test}");
    world
}

async fn current(world: &WorkspaceFixture) -> Value {
    as_root(world, "GET", "admin/self-test", None).await.2["current"].clone()
}

async fn assert_executor_failed(world: &WorkspaceFixture, expected: &str) {
    let test = current(world).await;
    assert_eq!(
        (&test["is_finished"], &test["checks"][0]["status"]),
        (&json!(true), &json!("failed")),
        "{test}"
    );
    assert!(test["checks"][0]["detail"].as_str().unwrap().contains(expected), "{test}");
    assert_eq!(test["checks"][1]["status"], "not_checked");
}

#[tokio::test]
async fn a_self_test_locks_its_own_workspace_reports_and_leaves_nothing_in_lists() {
    let world = started().await;
    refused("a second test", &start(&world).await, StatusCode::CONFLICT, "self-test-running");
    let (_, launch) = claim_and_prepare(&world.plane).await.unwrap();
    let (_, bundle) = trade(&world.plane, &launch.ticket, &nonce(1)).await;
    let call = async |path: &str, body: Value| {
        let path = format!("/executor/v1/{path}");
        send(&world, "POST", &path, bundle["token"].as_str(), body.to_string()).await.0.as_u16()
    };

    assert_eq!(call("inventory/heartbeat", json!({})).await, 200);
    assert_eq!(call("state/lock", json!({ "ID": "a" })).await, 200);
    assert_eq!(call("state/lock", json!({ "ID": "b" })).await, 423);
    assert_eq!(call("state/unlock", json!({ "ID": "a" })).await, 200);
    for of_runs in ["state", "artifacts", "identity-token", "heartbeat"] {
        assert_eq!(call(of_runs, json!({})).await, 401, "{of_runs}");
    }
    assert_eq!(call("self-test/report", json!({ "tmp": "yes" })).await / 100, 4);
    for _ in 0..2 {
        assert_eq!(call("self-test/report", json!({ "tmp": { "failed": "read-only" } })).await, 204);
    }

    let checks = current(&world).await["checks"].clone();
    let statuses: Vec<_> = (0..3).map(|index| checks[index]["status"].clone()).collect();
    assert_eq!(statuses, ["ok", "failed", "not_checked"], "{checks}");
    assert_eq!(world.get("workspaces").await.1["items"].as_array().unwrap().len(), 1);
    assert_eq!(world.get("tasks?kind=self_test").await.1["items"], json!([]));
    assert_eq!(as_root(&world, "DELETE", "admin/self-test", None).await.0, StatusCode::NO_CONTENT);
    assert_eq!(current(&world).await, Value::Null);
    assert_eq!(call("state/lock", json!({ "ID": "a" })).await, 401);
}

#[tokio::test]
async fn the_task_of_a_self_test_is_shown_only_to_superadmins() {
    let world = started().await;
    let (_, _, page) = as_root(&world, "GET", "tasks?kind=self_test", None).await;
    let task = &page["items"][0];
    assert_eq!([&task["kind"], &task["job"]], ["self_test"; 2], "{page}");
    let path = format!("tasks/{}", task["id"].as_str().unwrap());
    assert_eq!(world.get(&path).await.0, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_missing_worker_and_a_pause_are_named_and_a_finished_test_is_replaced() {
    let world = started().await;
    world.plane.advance(Duration::from_secs(100)).await;
    assert_executor_failed(&world, "no worker claimed").await;

    as_root(&world, "POST", "admin/pause", Some(json!({ "reason": "upgrade" }))).await;
    assert_eq!(start(&world).await.0, StatusCode::OK);

    assert_executor_failed(&world, "paused: upgrade").await;
    assert_eq!(world.live_tasks("self_test").await, 1);
}

#[tokio::test]
async fn an_executor_that_cannot_start_shows_the_platforms_reason() {
    let world = started().await;
    let (_, launch) = claim_and_prepare(&world.plane).await.unwrap();
    assert_eq!(current(&world).await["checks"][0]["detail"], "waiting for the executor");

    let stop =
        world.plane.db().transaction(async |tx| mark_stopped(tx, launch.executor_id, "ErrImagePull").await);
    stop.await.unwrap();

    assert_executor_failed(&world, "ErrImagePull").await;
}

#[tokio::test]
async fn an_old_executor_gets_no_self_test_and_its_version_is_named() {
    let world = started().await;
    let (_, launch) = claim_and_prepare(&world.plane).await.unwrap();
    let old = json!({ "protocol": 1, "ticket": launch.ticket, "nonce": nonce(1) });

    let (status, ..) = send(&world, "POST", "/executor/v1/trade", None, old.to_string()).await;

    assert!(status.is_client_error(), "{status}");
    assert_executor_failed(&world, "protocol version 1").await;
}

#[tokio::test]
async fn an_unknown_profile_starts_nothing() {
    let world = WorkspaceFixture::new().await;
    let answer = as_root(&world, "POST", "admin/self-test", Some(json!({ "profile": "large" }))).await;
    refused("an unknown profile", &answer, StatusCode::UNPROCESSABLE_ENTITY, "invalid-field");
    let conn = world.plane.db().conn().await.unwrap();
    assert_eq!(conn.query("SELECT 1 FROM workspaces", &[]).await.unwrap().len(), 1);
}
