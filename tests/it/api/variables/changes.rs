//! Variables that change between a plan and its apply.

use http::StatusCode;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor, NO_CHANGES};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::VariablesExt as _;
use super::{SECRET, text};

async fn summaries(world: &WorkspaceFixture, run: &str) -> Vec<String> {
    let run = world.run(run).await;
    run["notices"].as_array().unwrap().iter().map(|notice| text(&notice["summary"]).to_owned()).collect()
}

async fn edit(world: &WorkspaceFixture, variable: &Value, change: Value) {
    let path = format!("{}/{}", world.own(), text(&variable["id"]));
    let (status, _, answer) = world.api("PATCH", &path, change).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
}

#[tokio::test]
async fn only_changes_to_the_values_that_a_new_run_would_get_are_named() {
    let world = WorkspaceFixture::new().await;
    let zones = world.set(&world.own(), json!({ "key": "zones", "value": "c" })).await;
    let removed = world.set("variables", json!({ "key": "removed", "value": "1" })).await;
    let body = json!({ "workspace_id": world.workspace, "command": "apply",
                       "variables": [{ "key": "once", "value": "1" }] });
    let (_, run) = world.post("runs", body).await;
    let id = text(&run["id"]);
    FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await;
    assert_eq!(world.run(id).await["one_off_variables"], json!(["once"]));

    edit(&world, &zones, json!({ "description": "Availability zones" })).await;
    for overridden in ["zones", "once"] {
        world.set("variables", json!({ "key": overridden, "value": "2" })).await;
    }
    assert_eq!(summaries(&world, id).await, [""; 0]);

    edit(&world, &zones, json!({ "value": "a" })).await;
    assert_eq!(summaries(&world, id).await, ["Variables changed since the plan: zones"]);
    edit(&world, &zones, json!({ "value": "c" })).await;
    assert_eq!(summaries(&world, id).await, [""; 0]);

    let set = world.variable_set(json!({ "name": "all", "all_workspaces": true })).await;
    let token = json!({ "key": "TOKEN", "value": SECRET, "is_secret": true, "category": "env" });
    world.set(&format!("variable-sets/{set}/variables"), token).await;
    world.api("DELETE", &format!("variables/{}", text(&removed["id"])), None).await;
    assert_eq!(summaries(&world, id).await, ["Variables changed since the plan: TOKEN, removed"]);
    assert!(!world.run(id).await.to_string().contains(SECRET));
}

#[tokio::test]
async fn an_apply_with_outdated_variables_keeps_its_notice_and_does_not_mark_the_workspace_clean() {
    let world = WorkspaceFixture::new().await;
    let zones = world.set(&world.own(), json!({ "key": "zones", "value": "c" })).await;
    let drift_status =
        async || world.get(&format!("workspaces/{}", world.workspace)).await.1["drift_status"].clone();
    let id = world.planned().await;
    edit(&world, &zones, json!({ "value": "a" })).await;
    assert_eq!(world.post(&format!("approvals/{id}/approve"), json!({})).await.0, StatusCode::OK);
    assert_eq!(summaries(&world, &id).await, ["Variables changed since the plan: zones"]);

    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    world.set("variables", json!({ "key": "late", "value": "1" })).await;
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    world.set("variables", json!({ "key": "afterwards", "value": "1" })).await;
    assert_eq!(summaries(&world, &id).await, ["Variables changed since the plan: late, zones"]);
    assert_ne!(drift_status().await, "clean");

    let (id, executor) = world.applying().await;
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    assert_eq!((summaries(&world, &id).await.len(), drift_status().await), (0, json!("clean")));
}

#[tokio::test]
async fn an_empty_plan_is_not_approved_automatically_if_a_variable_changed_while_it_ran() {
    let world = WorkspaceFixture::new().await;
    let body =
        json!({ "workspace_id": world.workspace, "command": "apply", "auto_approve_if_no_changes": true });
    let (_, run) = world.post("runs", body).await;
    let executor = FakeExecutor::start(&world.plane).await;
    world.set("variables", json!({ "key": "size", "value": "2" })).await;
    assert_eq!(executor.plan(NO_CHANGES).await.0, StatusCode::NO_CONTENT);

    assert_eq!(world.status(text(&run["id"])).await, "awaiting_approval");
    let why = "Not approved automatically, because the plan is in doubt (variables changed)";
    assert_eq!(summaries(&world, text(&run["id"])).await, ["Variables changed since the plan: size", why]);
}
