//! The Git settings of workspaces, and runs that wait for upstream workspaces.

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_test_support::store::state_client::insert_workspace;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use crate::api::git_rows::hold;

async fn edit(world: &WorkspaceFixture, token: &str, workspace: &str, change: Value) -> (StatusCode, Value) {
    let path = format!("/api/v1/workspaces/{workspace}/git");
    let (status, _, body) = world.plane.call("PATCH", &path, token, change).await;
    (status, body)
}

async fn workspace_in(world: &WorkspaceFixture, unit: &str) -> String {
    insert_workspace(&world.plane, world.plane.unit(unit).await, "runs_only").await.to_string()
}

#[tokio::test]
async fn an_operator_can_toggle_the_webhook_and_change_nothing_else() {
    let world = WorkspaceFixture::new().await;
    let operator = world.plane.user(Role::Operator).await;

    for is_enabled in [true, false] {
        let (status, git) =
            edit(&world, &operator, &world.workspace, json!({ "webhook_enabled": is_enabled })).await;
        assert_eq!((status, &git["webhook_enabled"]), (StatusCode::OK, &json!(is_enabled)), "{git}");
    }
    for (field, value) in [
        ("apply_mode", json!("before_merge")),
        ("trigger_paths", json!(["scripts/**"])),
        ("depends_on", json!([])),
    ] {
        let change = json!({ "webhook_enabled": true, field: value });
        assert_eq!(edit(&world, &operator, &world.workspace, change.clone()).await.0, StatusCode::FORBIDDEN);
        let (status, git) = edit(&world, &world.token, &world.workspace, change).await;
        assert_eq!((status, &git[field]), (StatusCode::OK, &value), "{git}");
    }
}

#[tokio::test]
async fn dependencies_have_no_cycles_and_stay_within_what_the_caller_can_see() {
    let world = WorkspaceFixture::new().await;
    let (first, second) = (&world.workspace, &workspace_in(&world, "default").await);
    let (third, foreign) =
        (&workspace_in(&world, "default").await, &workspace_in(&world, "other-unit").await);
    for (workspace, upstream) in [(second, first), (third, second)] {
        let (status, git) = edit(&world, &world.token, workspace, json!({ "depends_on": [upstream] })).await;
        assert_eq!((status, &git["depends_on"]), (StatusCode::OK, &json!([upstream])), "{git}");
    }
    let (_, key) =
        world.post("api-keys", json!({ "name": "k", "capability": "admin", "workspace_ids": [third] })).await;
    let (admin, scoped) = (world.token.as_str(), key["token"].as_str().unwrap());

    for (token, workspace, upstream, reason) in [
        (admin, first, first, "depend on itself"),
        (admin, first, third, "depend on itself"),
        (admin, first, foreign, "has no workspace"),
        (scoped, third, first, "has no workspace"),
    ] {
        let (status, problem) = edit(&world, token, workspace, json!({ "depends_on": [upstream] })).await;
        assert_eq!((status.as_u16(), &problem["field"]), (422, &json!("depends_on")), "{problem}");
        assert!(problem["detail"].as_str().unwrap().contains(reason), "{problem}");
    }
    assert_eq!(world.get(&format!("workspaces/{first}/git")).await.1["depends_on"], json!([]));
}

#[tokio::test]
async fn a_held_run_starts_when_it_is_released_and_only_a_held_run_can_be() {
    let world = WorkspaceFixture::new().await;
    let (first, held) = (world.trigger("apply").await, world.trigger("apply").await);
    hold(&world.plane, &held).await;
    assert_eq!(world.post(&format!("runs/{first}/cancel"), json!({})).await.0, StatusCode::OK);
    assert_eq!(world.live_tasks("run_plan").await, 0, "the workspace is free, but the run is held");

    let release = format!("runs/{held}/release");
    let (status, run) = world.post(&release, json!({})).await;

    assert_eq!((status, &run["waiting"]), (StatusCode::OK, &json!(null)), "{run}");
    assert_eq!(world.live_tasks("run_plan").await, 1);
    assert_eq!(world.post(&release, json!({})).await.0, StatusCode::UNPROCESSABLE_ENTITY);
}
