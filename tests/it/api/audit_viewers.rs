//! The audit log as viewers and operators see it.

use http::StatusCode;
use plumbline_core::platform::access::{Actor, Role};
use plumbline_core::platform::audit::{self, Action, Entry};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::json;

#[tokio::test]
async fn viewers_and_operators_see_actions_without_restricted_details() {
    let world = WorkspaceFixture::new().await;
    let unit = world.plane.unit("default").await;
    for action in [Action::CiLoginFailed, Action::RunCancel] {
        let entry = Entry {
            business_unit_id: Some(unit),
            actor: Actor::System,
            action,
            resource_type: "example",
            resource_id: "1".into(),
            workspace_id: None,
            run_id: None,
            details: json!({"reason": "why", "address": "192.0.2.7", "user_agent": "browser"}),
        };
        audit::service::record(&world.plane.db().conn().await.unwrap(), &entry).await.unwrap();
    }
    let path = "audit?resource_type=example";
    let full = world.read_as(&world.token, path).await;
    assert_eq!(full["items"][1]["details"]["address"], "192.0.2.7");
    assert_ne!(full["items"][1]["hash"], "0".repeat(64));

    for role in [Role::Viewer, Role::Operator] {
        let log = world.read_as(&world.plane.user(role).await, path).await;
        let (cancel, login) = (&log["items"][0], &log["items"][1]);
        assert_eq!(
            (&cancel["action"], &cancel["details"]),
            (&json!("run.cancel"), &json!({"reason": "why"}))
        );
        assert_eq!((&login["action"], &login["details"]), (&json!("ci.login_failed"), &json!({})));
        assert_eq!(cancel["hash"], "0".repeat(64));
        assert_eq!(login["hash"], "0".repeat(64));
    }
}

#[tokio::test]
async fn an_admin_key_loses_the_log_when_its_owner_is_demoted() {
    let world = WorkspaceFixture::new().await;
    let (_, key) = world.post("api-keys", json!({"name": "audit", "capability": "admin"})).await;
    let token = key["token"].as_str().unwrap();
    world.read_as(token, "audit").await;

    world.run_sql("UPDATE memberships SET role = 'operator'").await;

    assert_eq!(world.plane.call("GET", "/api/v1/audit", token, None).await.0, StatusCode::FORBIDDEN);
}
