//! Which plan decides a workspace's verdict, and when it is outdated.

use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor, NO_CHANGES};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

#[tokio::test]
async fn only_a_current_and_full_plan_of_the_tracked_branch_gives_a_verdict() {
    let world = WorkspaceFixture::new().await;
    let own = format!("workspaces/{}", world.workspace);
    let verdict = async || {
        let (_, found) = world.get(&format!("{own}/verdict")).await;
        found[if found["status"] == "unknown" { "cause" } else { "status" }].clone()
    };
    let after = async |mut body: Value, plan: &str| {
        (body["workspace_id"], body["command"]) = (json!(world.workspace), json!("plan"));
        world.post("runs", body).await;
        FakeExecutor::start(&world.plane).await.plan(plan).await;
        verdict().await
    };
    assert_eq!(verdict().await, "not_planned");
    assert_eq!(after(json!({}), NO_CHANGES).await, "new");
    world.move_state(1).await;
    world.run_sql("UPDATE state_versions SET resource_count = 1").await;
    assert_eq!(verdict().await, "outdated");
    assert_eq!(after(json!({}), ADDS_ONE).await, "differs");
    for partial in [
        json!({ "branch": "feature" }),
        json!({ "options": { "targets": ["a.b"] } }),
        json!({ "options": { "refresh": false } }),
        json!({ "options": { "refresh_only": true } }),
        json!({ "variables": [{ "key": "size", "value": "s" }] }),
    ] {
        assert_eq!(after(partial.clone(), NO_CHANGES).await, "differs", "{partial}");
    }
    assert_eq!(after(json!({}), NO_CHANGES).await, "matches");
    let check = world.trigger("drift").await;
    assert_eq!(verdict().await, "matches");
    world.post(&format!("runs/{check}/cancel"), json!({})).await;
    world.post(&format!("{own}/variables"), json!({ "key": "size", "value": "xl" })).await;
    assert_eq!(verdict().await, "outdated");
    world.trigger("plan").await;
    assert_eq!(verdict().await, "planning");
    FakeExecutor::start(&world.plane).await.fail("permanent", "no provider").await;
    assert_eq!(verdict().await, "failed");
}
