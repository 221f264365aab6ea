//! A workspace cannot take the release of a catalog instance or of another business unit.

use http::{Method, StatusCode};
use plumbline_core::platform::access::Role;
use plumbline_test_support::api::cloud_accounts::cluster;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::instances::world::CatalogFixture;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::json;

/// Starts the plan of a new Helm workspace, with its own registration of the catalog's cluster.
async fn start_plan(world: &mut WorkspaceFixture) -> FakeExecutor<'_> {
    let (status, made) = world.post("clusters", cluster()).await;
    assert_eq!(status, StatusCode::CREATED, "{made}");
    world.workspace = world.add_workspace(json!({ "kind": "helm", "cluster_id": made["id"] })).await;
    world.trigger("plan").await;
    FakeExecutor::start(&world.plane).await
}

async fn refusal(executor: &FakeExecutor<'_>, name: &str) -> String {
    let release = json!({ "namespace": "services-blue", "name": name });
    let (status, answer) = executor.call(Method::POST, "release", release).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    answer["refusal"].as_str().unwrap_or_default().to_owned()
}

#[tokio::test]
async fn a_release_of_an_instance_or_of_another_business_unit_is_refused_and_no_foreign_owner_is_named() {
    let catalog = CatalogFixture::start().await;
    catalog.insert_ready(1).await;
    let token = catalog.plane.member(catalog.blue, Role::Admin).await;
    let mut world = WorkspaceFixture { plane: catalog.plane, token, workspace: String::new() };

    let why = refusal(&start_plan(&mut world).await, "web-1").await;
    assert!(why.contains("services-blue/web-1 is managed by the catalog instance "), "{why}");

    world
        .run_sql(r#"UPDATE workspaces SET helm_release = '{"namespace": "services-blue", "name": "shop"}'"#)
        .await;
    world.token = world.plane.user(Role::Admin).await;
    let foreign = start_plan(&mut world).await;
    for name in ["web-1", "shop"] {
        let why = refusal(&foreign, name).await;
        assert!(why.ends_with("by another business unit; choose another release_name or namespace"), "{why}");
    }
    assert_eq!(refusal(&foreign, "unused").await, "");
}
