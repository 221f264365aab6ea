//! Executor profiles: who may select one, and which one a run is launched with.

use async_trait::async_trait;
use http::StatusCode;
use plumbline_core::Deps;
use plumbline_core::platform::limits::Limits;
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use plumbline_runtime::Function;
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::world::WorkspaceFixture;
use plumbline_worker::Outbound;
use serde_json::{Value, json};

struct Idle;

#[async_trait]
impl Outbound for Idle {
    async fn handle(&self, _deps: &Deps, _task: &ClaimedTask) -> Result<Value, FailedAttempt> {
        Ok(json!({}))
    }
}

/// The workspace `net` with the profile `large`.
async fn start() -> WorkspaceFixture {
    let mut world = WorkspaceFixture::new().await;
    world.plane.define_profiles(&json!({
        "large": { "business_units": ["default"], "description": "16 GiB" },
        "private": { "business_units": ["other"] },
    }));
    let (status, workspace) = world.select_profile("large").await;
    assert_eq!((status, &workspace["executor_profile"]), (StatusCode::OK, &json!("large")), "{workspace}");
    world
}

/// Runs the worker once.
async fn launch(world: &WorkspaceFixture) -> FakeLauncher {
    let mut worker = world.plane.as_function(Function::Worker);
    worker.limits = Limits { launches_per_second: 1000.0, ..(*worker.limits).clone() }.into();
    let launcher = FakeLauncher::default();
    plumbline_worker::handle(&worker, &launcher, &Idle).await.unwrap();
    launcher
}

#[tokio::test]
async fn a_business_unit_sees_and_selects_only_its_own_profiles_and_each_change_is_audited() {
    let world = start().await;
    let listed = world.get("executor-profiles").await.1;
    assert_eq!(listed, json!({ "items": [{ "name": "large", "description": "16 GiB" }] }));
    for name in ["private", "missing", ""] {
        assert_eq!(world.select_profile(name).await.0, StatusCode::UNPROCESSABLE_ENTITY, "{name}");
    }
    let before = world.get("workspaces").await.1["items"][0].take();
    assert_eq!(before["executor_profile"], "large");

    let (_, after) = world.select_profile("default").await;

    assert_eq!(after["executor_profile"], Value::Null);
    assert!(after["version"].as_i64() > before["version"].as_i64(), "{after}");
    let entries = world.get("audit?action=workspace.update").await.1["items"].take();
    let changes =
        entries.as_array().unwrap().iter().map(|entry| entry["details"]["executor_profile"].clone());
    let expected = json!([{ "from": "large", "to": "default" }, { "from": "default", "to": "large" }]);
    assert_eq!(Value::from_iter(changes), expected);
}

#[tokio::test]
async fn an_apply_keeps_the_profile_that_its_run_was_created_with() {
    let world = start().await;
    let run = world.planned().await;
    world.select_profile("default").await;
    assert_eq!(world.post(&format!("approvals/{run}/approve"), json!({})).await.0, StatusCode::OK);

    assert_eq!(launch(&world).await.profiles(), ["large"]);
    assert_eq!(world.run(&run).await["executor_profile"], "large");
}

#[tokio::test]
async fn plans_and_drift_checks_use_the_profile_until_it_is_reset() {
    for command in ["plan", "drift"] {
        let world = start().await;
        world.trigger(command).await;
        assert_eq!(launch(&world).await.profiles(), ["large"], "{command}");

        world.select_profile("default").await;
        world.trigger("apply").await;
        let launcher = launch(&world).await;
        assert_eq!((launcher.launches(), launcher.profiles()), (1, vec![]), "{command}");
    }
}

#[tokio::test]
async fn a_run_whose_profile_was_removed_or_withdrawn_fails_at_once_with_the_remedy() {
    let mut world = start().await;
    for profiles in [json!({}), json!({ "large": { "business_units": ["other"] } })] {
        let id = world.trigger("apply").await;
        world.plane.define_profiles(&profiles);

        assert_eq!(launch(&world).await.launches(), 0);

        let run = world.run(&id).await;
        let error = run["error"].as_str().unwrap_or_default();
        assert_eq!(run["status"], "failed", "{run}");
        assert!(
            error.contains("`large`") && error.contains("plumb workspace update net --profile"),
            "{error}"
        );
    }
}
