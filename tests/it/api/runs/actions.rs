//! What a run says that its reader can do, compared with what then happens.

use super::*;

const ACTIONS: [&str; 8] =
    ["approve", "break_glass", "reject", "cancel", "repeat", "promote", "release", "comment"];

async fn actions(world: &WorkspaceFixture, token: &str, id: &str) -> Value {
    world.plane.call("GET", &format!("/api/v1/runs/{id}"), token, None).await.2["actions"].clone()
}

async fn perform(world: &WorkspaceFixture, token: &str, id: &str, action: &str) -> (StatusCode, Value) {
    let (path, body) = match action {
        "approve" | "reject" => (format!("approvals/{id}/{action}"), json!({})),
        "break_glass" => (format!("approvals/{id}/approve"), json!({ "break_glass": "an outage" })),
        "comment" => (format!("runs/{id}/comments"), json!({ "text": "why?" })),
        _ => (format!("runs/{id}/{action}"), json!({})),
    };
    post(&world.plane, token, &format!("/api/v1/{path}"), body).await
}

/// Asserts that exactly these actions are offered, and that every other one has a reason and is refused.
async fn assert_offers(world: &WorkspaceFixture, token: &str, id: &str, expected: &[&str]) {
    let offered = actions(world, token, id).await;
    for name in ACTIONS {
        let is_expected = expected.contains(&name);
        assert_eq!(offered[name]["allowed"], is_expected, "{name}: {offered}");
        if !is_expected {
            let reason = offered[name]["reason"].as_str().unwrap();
            assert!(reason.starts_with(char::is_uppercase) && reason.ends_with('.'), "{name}: {reason}");
            let (status, problem) = perform(world, token, id, name).await;
            assert!(status.is_client_error(), "{name}: {status} {problem}");
        }
    }
}

#[tokio::test]
async fn actions_follow_the_role_and_the_status() {
    let world = WorkspaceFixture::new().await;
    let (viewer, operator) = (world.plane.user(Role::Viewer).await, world.plane.user(Role::Operator).await);
    let plan = world.trigger("plan").await;
    assert_offers(&world, &operator, &plan, &["cancel", "comment"]).await;
    FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await;
    assert_offers(&world, &operator, &plan, &["repeat", "promote", "comment"]).await;

    let id = world.planned().await;
    assert_offers(&world, &viewer, &id, &[]).await;
    assert_offers(&world, &operator, &id, &["approve", "reject", "cancel", "comment"]).await;
    assert_offers(&world, &world.token, &id, &["approve", "break_glass", "reject", "cancel", "comment"])
        .await;
    assert_eq!(perform(&world, &operator, &id, "reject").await.0, StatusCode::OK);
    assert_offers(&world, &world.token, &id, &["repeat", "comment"]).await;
    assert!(world.run(&id).await.get("is_stale").is_none());
}

#[tokio::test]
async fn a_stale_plan_says_so_and_cannot_be_approved() {
    let world = WorkspaceFixture::new().await;
    let id = world.planned().await;
    assert_eq!(world.run(&id).await["is_stale"], false);

    world.move_state(7).await;

    assert_eq!(world.run(&id).await["is_stale"], true);
    assert_offers(&world, &world.token, &id, &["reject", "cancel", "comment"]).await;
}

#[tokio::test]
async fn an_expired_plan_cannot_be_approved() {
    let world = WorkspaceFixture::new().await;
    let id = world.planned().await;
    world.plane.advance(Duration::from_secs(25 * 3600)).await;
    let admin = world.plane.user(Role::Admin).await;

    assert_offers(&world, &admin, &id, &["reject", "cancel", "comment"]).await;
    assert_eq!(
        actions(&world, &admin, &id).await["approve"]["reason"],
        "The plan has expired; start a new run."
    );
}

#[tokio::test]
async fn a_gate_that_was_closed_after_the_plan_leaves_only_break_glass() {
    let world = WorkspaceFixture::new().await;
    let id = world.planned().await;
    let (path, enforce) = ("/api/v1/integrations/opa", json!({ "mode": "enforce" }));
    let set = world.plane.call_with("PUT", path, world.token.as_str(), enforce, &[("if-match", "*")]).await;
    assert_eq!(set.0, StatusCode::OK, "{}", set.2);

    assert_offers(&world, &world.token, &id, &["break_glass", "reject", "cancel", "comment"]).await;
    assert_eq!(perform(&world, &world.token, &id, "break_glass").await.1["status"], "applying");
}

#[tokio::test]
async fn rules_exclude_the_author_and_a_second_approval_by_the_same_user() {
    let world = WorkspaceFixture::new().await;
    let rule = json!({ "name": "two", "risk_min": "no_op", "approvers_min": 2, "not_author": true });
    let (_, rule) = world.post("approval-rules", rule).await;
    let id = world.planned().await;
    let operator = world.plane.user(Role::Operator).await;
    assert_offers(&world, &world.token, &id, &["break_glass", "reject", "cancel", "comment"]).await;

    assert_eq!(perform(&world, &operator, &id, "approve").await.1["status"], "awaiting_approval");
    let again = json!({ "allowed": false, "reason": "You have already approved this plan." });
    assert_eq!(actions(&world, &operator, &id).await["approve"], again);

    // Without the rule nothing starts the apply but another approval, even by the same user.
    let path = format!("/api/v1/approval-rules/{}", rule["id"].as_str().unwrap());
    assert_eq!(world.plane.call("DELETE", &path, world.token.as_str(), None).await.0, StatusCode::NO_CONTENT);
    assert_eq!(actions(&world, &operator, &id).await["approve"], json!({ "allowed": true }));
    assert_eq!(perform(&world, &operator, &id, "approve").await.1["status"], "applying");
}
