//! Pausing, freezing and recovering after a restore.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply};
use serde_json::json;

const ID: &str = "0190f3c2-0000-7000-8000-0000000000b1";

#[tokio::test]
async fn a_pause_can_wait_for_the_last_executor() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let status = |running: i64| {
        Reply::json(
            &json!({ "paused": { "reason": "upgrade" }, "executors_running": running, "executors_queued": 0 }),
        )
    };
    server.on("POST", "/admin/pause", [status(1)]);
    server.on("GET", "/admin/status", [status(0)]);

    let paused = plumb.run(&["admin", "pause", "--reason", "upgrade", "--wait", "--json"]).await;
    assert_eq!((paused.code, &paused.json()["executors_running"]), (0, &json!(0)), "{paused:?}");
}

#[tokio::test]
async fn a_freeze_is_sent_to_the_named_unit() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let unit = json!({ "id": ID, "slug": "blue", "name": "Blue" });
    server.on("GET", "/business-units", [Reply::json(&json!({ "items": [unit] }))]);
    server.on("PUT", "/freeze", [Reply::json(&unit)]);

    let frozen =
        plumb.run(&["unit", "freeze", "blue", "--reason", "release", "--business-unit", "red"]).await;
    assert_eq!(frozen.code, 0, "{frozen:?}");
    assert_eq!(server.asked("PUT", "/freeze")[0].header("x-business-unit"), Some("blue"));
}

#[tokio::test]
async fn after_restore_follows_every_page_and_fails_if_a_state_is_unverified() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let finding = json!({ "kind": "state_unverified", "business_unit": "blue", "id": ID, "name": "net", "detail": "no list" });
    let next = json!({ "step": "states", "after": ID });
    let pages = [json!({ "findings": [finding], "next": next }), json!({ "findings": [], "next": null })];
    server.on("POST", "/admin/after-restore", pages.iter().map(Reply::json));

    assert_eq!(plumb.run(&["admin", "after-restore"]).await.code, 2, "it needs a confirmation");
    let ran = plumb.run(&["admin", "after-restore", "--yes"]).await;
    assert_eq!(ran.code, 1, "{ran:?}");
    assert!(ran.stdout.contains("blue/net") && ran.stderr.contains("NOT checked"), "{ran:?}");
    let bodies: Vec<_> = server.asked("POST", "/admin/after-restore").into_iter().map(|it| it.body).collect();
    assert_eq!(bodies, [json!({}), next]);
}
