//! Assigning and editing agent pools, and redeeming their tickets.

use http::StatusCode;
use plumbline_core::formats::protocol::VERSION;
use plumbline_core::formats::protocol::agents::{Description, Platform, SyncRequest};
use plumbline_core::orchestration::executors::agents;
use plumbline_runtime::Function;
use serde_json::{Value, json};

use crate::executors::{nonce, trade};
use crate::plane::TestPlane;
use crate::world::WorkspaceFixture;

/// Creates the pool `dc`, assigns it to the fixture's workspace, and returns it with its token.
pub async fn assign_pool(world: &WorkspaceFixture) -> Value {
    let (status, pool) = world.post("pools", json!({ "name": "dc" })).await;
    assert_eq!(status, StatusCode::CREATED, "{pool}");
    assert_eq!(edit(world, json!({ "pool": "dc" })).await.1["pool"], "dc");
    pool
}

/// Registers an agent with two slots, and returns the tickets of its first sync.
pub async fn tickets(plane: &TestPlane, pool: &Value) -> Vec<String> {
    let callback = plane.as_function(Function::Callback);
    let platform = Platform { architecture: "x86_64".into(), user: "root".into(), tmpdir: "/tmp".into() };
    let agent = Description {
        name: "host".into(),
        version: "1".into(),
        protocol: VERSION,
        platform,
        profiles: vec!["gpu".into()],
        slots: 2,
    };
    let secret = agents::register(&callback, text(&pool["token"]["secret"]), &agent).await.unwrap().secret;
    let response =
        agents::sync(&callback, &secret, &SyncRequest { agent, executors: Vec::new() }).await.unwrap();
    response.executors.into_iter().filter_map(|executor| executor.ticket).collect()
}

/// The response to the executor of the pool's queued run.
pub async fn redeem(plane: &TestPlane, pool: &Value) -> (StatusCode, Value) {
    trade(plane, &tickets(plane, pool).await[0], &nonce(1)).await
}

pub fn pool_path(pool: &Value) -> String {
    format!("pools/{}", text(&pool["id"]))
}

pub async fn update_pool(world: &WorkspaceFixture, pool: &Value, change: Value) -> (StatusCode, Value) {
    call(world, &world.token, "PATCH", &pool_path(pool), Some(change)).await
}

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

pub async fn call(
    world: &WorkspaceFixture,
    token: &str,
    method: &str,
    path: &str,
    body: Option<Value>,
) -> (StatusCode, Value) {
    let answer =
        world.plane.call_with(method, &format!("/api/v1/{path}"), token, body, &[("if-match", "*")]).await;
    (answer.0, answer.2)
}

pub async fn edit(world: &WorkspaceFixture, change: Value) -> (StatusCode, Value) {
    call(world, &world.token, "PUT", &format!("workspaces/{}", world.workspace), Some(change)).await
}
