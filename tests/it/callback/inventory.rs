//! The routes of inventory scans, called by the test in place of an executor.

use plumbline_core::formats::protocol::SCAN_REPORT_BYTES_MAX;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::api::issuer_keys::{served_plane, trusting_azure};
use plumbline_test_support::executors::{claim_and_prepare, nonce, trade};
use plumbline_test_support::keyless_scans::queue_scans;

use super::*;

/// A business unit with one keyless scope.
async fn keyless_world() -> WorkspaceFixture {
    let world = WorkspaceFixture::on(served_plane().await).await;
    let (status, created) = world.post("azure-subscriptions", trusting_azure()).await;
    assert_eq!(status, StatusCode::CREATED, "{created}");
    world
}

/// Starts a scan and returns its executor's ticket.
async fn ticket(world: &WorkspaceFixture) -> String {
    assert_eq!(world.post("inventory/scans", json!({})).await.0, StatusCode::ACCEPTED);
    queue_scans(&world.plane, world.plane.unit("default").await, 1).await;
    claim_and_prepare(&world.plane).await.expect("a scan is due").1.ticket
}

async fn token(world: &WorkspaceFixture) -> String {
    let (status, bundle) = trade(&world.plane, &ticket(world).await, &nonce(1)).await;
    assert_eq!(status, StatusCode::OK, "{bundle}");
    bundle["token"].as_str().unwrap().to_owned()
}

async fn call(world: &WorkspaceFixture, token: &str, route: &str, body: &Value) -> Answer {
    send(world, "POST", &format!("/executor/v1/inventory/{route}"), Some(token), body.to_string()).await
}

async fn scope(world: &WorkspaceFixture) -> Value {
    world.get("inventory/scans").await.1["items"][0].clone()
}

async fn assert_ended_with(world: &WorkspaceFixture, expected: &str) {
    let scope = scope(world).await;
    assert!(scope["stale_reason"].as_str().is_some_and(|reason| reason.contains(expected)), "{scope}");
    assert_eq!(world.live_tasks("inventory_keyless_scan").await, 0);
}

async fn execute(world: &WorkspaceFixture, sql: &str) {
    world.plane.db().conn().await.unwrap().execute(sql, &[]).await.unwrap();
}

#[tokio::test]
async fn a_scan_token_opens_only_inventory_routes_and_no_other_token_does() {
    let world = keyless_world().await;
    let of_scan = token(&world).await;
    let run = world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;

    let routes = plumbline_callback::routes();
    for (method, pattern) in routes.iter().filter(|(_, pattern)| !pattern.ends_with("/trade")) {
        let path = pattern.replace("{position}", "1").replace("{kind}", "plan_file").replace("{id}", &run);
        let foreign = if path.contains("/inventory/") { &executor.bundle.token } else { &of_scan };
        let answer = send(&world, method, &path, Some(foreign), "{}").await;
        assert_eq!(answer.0, StatusCode::UNAUTHORIZED, "{method} {path}");
    }
    let state = format!("/api/v1/state/{}", world.workspace);
    assert_eq!(send(&world, "GET", &state, Some(&of_scan), "").await.0, StatusCode::UNAUTHORIZED);
    for (cloud, status) in [("azure", 200), ("aws", 404), ("cluster", 404), ("gcp", 404)] {
        let answer = call(&world, &of_scan, "identity-token", &json!({ "for": cloud })).await;
        assert_eq!(answer.0.as_u16(), status, "{cloud}");
    }
    untouched(&world, &executor, &run).await;

    execute(&world, "UPDATE executors SET kind = 'instance_provision' WHERE kind = 'inventory_keyless_scan'")
        .await;
    let answer = call(&world, &of_scan, "heartbeat", &json!({})).await;
    refused("an instance task's token", &answer, StatusCode::UNAUTHORIZED, "token-invalid");
}

#[tokio::test]
async fn reports_can_be_large_and_repeated_and_the_last_one_ends_the_lease() {
    let world = keyless_world().await;
    let token = token(&world).await;
    let page = |step: i32, tag: String, next: Option<&str>| {
        let assets =
            json!([{ "id": format!("/subscriptions/s/resourceGroups/g{step}"), "tags": { "note": tag } }]);
        json!({ "step": step, "event": { "page": { "assets": assets, "next_cursor": next } } })
    };
    let oversized = call(&world, &token, "report", &page(0, "x".repeat(SCAN_REPORT_BYTES_MAX), None)).await;
    refused("an oversized page", &oversized, StatusCode::PAYLOAD_TOO_LARGE, "body-too-large");
    let malformed = call(&world, &token, "report", &json!({ "step": 0 })).await;
    refused("no event", &malformed, StatusCode::BAD_REQUEST, "malformed-body");

    let large = page(0, "x".repeat(world.plane.deps.limits.body_bytes_max), Some("more"));
    let last = page(1, "a\0b".into(), None);
    for (report, next) in [(large, json!({ "step": 1, "cursor": "more" })), (last, Value::Null)] {
        for _ in 0..2 {
            let (status, _, progress) = call(&world, &token, "report", &report).await;
            assert_eq!((status, &progress["next"]), (StatusCode::OK, &next), "{progress}");
        }
    }

    assert_eq!(scope(&world).await["asset_count"], 2);
    let late = call(&world, &token, "identity-token", &json!({ "for": "azure" })).await;
    refused("an identity token after the scan", &late, StatusCode::CONFLICT, "lease-not-live");
}

#[tokio::test]
async fn a_scan_that_cannot_run_ends_and_leaves_the_reason_on_its_scope() {
    let mut world = keyless_world().await;

    let token = token(&world).await;
    let failed = call(&world, &token, "fail", &json!({ "kind": "permanent", "error": "it broke" })).await;
    assert_eq!(failed.0, StatusCode::NO_CONTENT);
    assert_ended_with(&world, "it broke").await;
    let late = call(&world, &token, "report", &json!({ "step": 0, "event": "cursor_expired" })).await;
    refused("a report after the failure", &late, StatusCode::CONFLICT, "lease-lost");

    let old = json!({ "protocol": 1, "ticket": ticket(&world).await, "nonce": nonce(1) });
    assert_eq!(
        send(&world, "POST", "/executor/v1/trade", None, old.to_string()).await.0,
        StatusCode::BAD_REQUEST
    );
    assert_ended_with(&world, "protocol version 1").await;

    let launched = ticket(&world).await;
    world.plane.deps.public_url = "http://plumbline.test".into();
    assert_eq!(trade(&world.plane, &launched, &nonce(1)).await.0, StatusCode::GONE);
    assert_ended_with(&world, "PLUMBLINE_PUBLIC_URL").await;

    let launched = ticket(&world).await;
    execute(&world, "DELETE FROM azure_subscriptions").await;
    assert_eq!(trade(&world.plane, &launched, &nonce(1)).await.0, StatusCode::GONE);
    assert_ended_with(&world, "no longer registered").await;
}

#[tokio::test]
async fn the_task_of_a_removed_scope_ends_when_its_ticket_is_redeemed() {
    let world = keyless_world().await;
    let launched = ticket(&world).await;
    execute(&world, "DELETE FROM inventory_scopes").await;

    assert_eq!(trade(&world.plane, &launched, &nonce(1)).await.0, StatusCode::GONE);
    assert_eq!(world.live_tasks("inventory_keyless_scan").await, 0);
}
