//! The one status of a workspace. The simulation predicts it for sequences of operations.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::delivery::evidence;
use plumbline_runtime::Function;
use plumbline_test_support::executors::{ADDS_ONE, NO_CHANGES};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::workspace_health::{complete, start};

/// The status, its action and its reason, on which every route agrees before and after its evidence is stored.
async fn status(world: &WorkspaceFixture) -> String {
    let status = world.get(&format!("workspaces/{}", world.workspace)).await.1["status"].take();
    let code = status["code"].as_str().unwrap();
    evidence::refresh(&world.plane.as_function(Function::Reconciler)).await.unwrap();
    assert_eq!(world.get("workspaces").await.1["items"][0]["status"], status);
    assert_eq!(world.get(&format!("workspaces?status={code}")).await.1["items"][0]["status"], status);
    assert_eq!(world.get(&format!("estate/graph?status={code}")).await.1["nodes"][0]["status"], status);
    assert_eq!(world.get("overview").await.1["statuses"], json!([{ "code": code, "count": 1 }]));
    let action = status["action"]["command"].as_str().or(status["action"]["kind"].as_str());
    format!("{code}, {}: {}", action.unwrap_or("-"), status["reason"].as_str().unwrap())
}

fn matched(run: &str) -> String {
    format!("in_sync, -: Matched commit c0ffee0 at the last {run}, moments ago.")
}

async fn in_sync() -> WorkspaceFixture {
    let world = WorkspaceFixture::new().await;
    world.move_state(1).await;
    world.run_sql("UPDATE tfstates SET head_resource_count = 1").await;
    assert_eq!(status(&world).await, "unknown, plan: The tracked branch has not been planned.");
    complete(&world, json!({ "command": "apply" }), ADDS_ONE).await;
    assert_eq!(status(&world).await, matched("apply"));
    world
}

fn experiments() -> [Value; 6] {
    [
        json!({ "command": "plan", "branch": "feature" }),
        json!({ "command": "plan", "options": { "targets": ["a.b"] } }),
        json!({ "command": "plan", "options": { "replace": ["a.b"] } }),
        json!({ "command": "plan", "options": { "refresh": false } }),
        json!({ "command": "plan", "options": { "refresh_only": true } }),
        json!({ "command": "plan", "variables": [{ "key": "size", "value": "once" }] }),
    ]
}

#[tokio::test]
async fn an_experiment_neither_causes_nor_clears_a_failure() {
    let world = in_sync().await;
    let before = status(&world).await;
    for run in experiments() {
        let (_, executor) = start(&world, run.clone()).await;
        assert_eq!(status(&world).await, before, "{run}");
        executor.fail("permanent", "typo").await;
        assert_eq!(status(&world).await, before, "{run}");
    }

    start(&world, json!({ "command": "apply" })).await.1.fail("permanent", "no such type").await;
    for run in experiments() {
        complete(&world, run.clone(), NO_CHANGES).await;
        assert_eq!(status(&world).await, "failed, show_run: The latest run failed: no such type", "{run}");
    }
    complete(&world, json!({ "command": "plan" }), NO_CHANGES).await;
    assert_eq!(status(&world).await, matched("plan"));
}

#[tokio::test]
async fn a_run_that_awaits_approval_comes_before_a_later_plan_and_its_failure() {
    let world = in_sync().await;
    let (waiting, executor) = start(&world, json!({ "command": "apply" })).await;
    assert_eq!(status(&world).await, "running, show_run: An apply is being planned.");
    executor.plan(ADDS_ONE).await;
    start(&world, json!({ "command": "plan" })).await.1.fail("permanent", "typo").await;

    assert_eq!(status(&world).await, "awaiting_approval, review_run: An apply needs approval: 1 to add.");
    let shown = world.get(&format!("workspaces/{}", world.workspace)).await.1["status"].take();
    assert_eq!((&shown["run_id"], &shown["others"][0]["code"]), (&json!(waiting), &json!("failed")));
}

#[tokio::test]
async fn a_rejected_change_is_not_applied_and_a_lock_holds_the_next_run() {
    let world = in_sync().await;
    let (run, executor) = start(&world, json!({ "command": "apply" })).await;
    executor.plan(ADDS_ONE).await;
    world.post(&format!("approvals/{run}/reject"), json!({})).await;
    let pending = "not_applied, apply: Changes are not deployed, according to the last plan, moments ago.";
    assert_eq!(status(&world).await, pending);

    complete(&world, json!({ "command": "apply", "options": { "refresh_only": true } }), NO_CHANGES).await;
    world.post(&format!("workspaces/{}/lock", world.workspace), json!({ "reason": "migration" })).await;
    assert_eq!(status(&world).await, pending);
    world.trigger("apply").await;
    assert_eq!(status(&world).await, "waiting, show_run: An apply is waiting: the workspace is locked.");
}

#[tokio::test]
async fn a_changed_input_ends_in_sync() {
    let since = |clause: &str| format!("unknown, plan: Since the last apply, moments ago, {clause}.");
    let world = in_sync().await;
    world.run_sql("UPDATE runs SET settings_md5 = 'of another directory'").await;
    assert_eq!(status(&world).await, since("the settings have changed"));

    world
        .post(&format!("workspaces/{}/variables", world.workspace), json!({ "key": "size", "value": "2" }))
        .await;
    assert_eq!(status(&world).await, since("the variables have changed"));

    complete(&world, json!({ "command": "apply", "options": { "targets": ["a.b"] } }), ADDS_ONE).await;
    assert_eq!(
        status(&world).await,
        since("a later apply deployed other code, one-off variables or only some resources")
    );
}

#[tokio::test]
async fn a_write_from_elsewhere_is_drift_until_a_plan_matches() {
    let world = in_sync().await;
    world.plane.advance(Duration::from_secs(1)).await;
    world.move_state(2).await;
    assert_eq!(
        status(&world).await,
        "drifted, plan: The state was written outside a run after the last apply."
    );

    complete(&world, json!({ "command": "plan" }), NO_CHANGES).await;
    assert_eq!(status(&world).await, matched("plan"));
}

#[tokio::test]
async fn a_list_is_sorted_by_status_or_last_run_across_pages_and_filtered_by_lock() {
    let mut world = WorkspaceFixture::new().await;
    assert_eq!(status(&world).await, "not_applied, apply: Nothing is deployed.");
    for name in ["b", "a", "c"] {
        world.workspace = world.add_workspace(json!({ "name": name, "tf_working_dir": name })).await;
        match name {
            "b" => _ = world.planned().await,
            "a" => {
                _ = world
                    .post(&format!("workspaces/{}/lock", world.workspace), json!({ "reason": "x" }))
                    .await
            }
            _ => _ = start(&world, json!({ "command": "plan" })).await.1.fail("permanent", "typo").await,
        }
    }
    let names = async |query: &str| {
        let (mut names, mut cursor) = (Vec::new(), String::new());
        loop {
            let page = world.read_as(&world.token, &format!("workspaces?limit=1&{query}{cursor}")).await;
            names.push(page["items"][0]["name"].as_str().unwrap().to_owned());
            let Some(next) = page["next_cursor"].as_str() else { return names.join(" ") };
            cursor = format!("&cursor={next}");
        }
    };

    assert_eq!(names("order=status").await, "b c a net");
    assert_eq!(names("order=last_run").await, "c b a net");
    assert_eq!(names("order=name&status=failed,not_applied&locked=false").await, "c net");
    assert_eq!(names("locked=true").await, "a");
    assert_eq!(world.get("workspaces?status=ok").await.0, StatusCode::UNPROCESSABLE_ENTITY);
}
