//! The permissions that `GET /me` lists.

use plumbline_core::platform::access::Role;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::json;

#[tokio::test]
async fn each_role_is_told_its_permissions() {
    let world = WorkspaceFixture::new().await;
    let viewer = world.read_as(&world.plane.user(Role::Viewer).await, "me").await;
    assert_eq!(viewer["permissions"], json!(["read", "view_audit"]));

    let admin = world.read_as(&world.token, "me").await;
    let has = |name: &str| admin["permissions"].as_array().unwrap().contains(&json!(name));
    assert!(has("read_audit") && has("break_glass") && !has("administer_platform"), "{admin}");

    // The schema is derived from the enum, so this also finds a variant that `Permission::ALL` lacks.
    let superadmin = world.read_as(&world.plane.admin_token().await, "me").await;
    let document = json!(plumbline_api::openapi::document());
    assert_eq!(superadmin["permissions"], document["components"]["schemas"]["Permission"]["enum"]);
}
