//! Executors that do not start on a fake ECS: a mistake fails the task at once, and a shortage only delays it.

use std::time::Duration;

use plumbline_core::delivery::runs::notices;
use plumbline_core::formats::ids::RunId;
use plumbline_core::platform::tasks::{TaskClass, TaskKind};
use plumbline_ecs::EcsLauncher;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::queue::desk::{enqueue, enqueue_one, run_task, unit};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::ecs::{self, Shared};

const MINUTE: Duration = Duration::from_secs(60);
const NOT_FOUND: &str = "CannotPullContainerError: failed to resolve ref registry.test/executor: not found";

/// Launches the queued task, gives its ECS task these fields, and sweeps a minute later.
async fn launch(plane: &TestPlane, (launcher, cluster): &(EcsLauncher, Shared), fields: &Value) {
    let task = plane.claim_one(TaskClass::Executor).await;
    plane.launch(launcher, &task).await;
    describe_as(cluster, fields);
    plane.advance(MINUTE).await;
    plane.sweep(launcher).await;
}

fn describe_as(cluster: &Shared, fields: &Value) {
    for task in cluster.lock().unwrap().tasks.values_mut() {
        task.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    }
}

fn stopped(reason: &str) -> Value {
    json!({ "lastStatus": "STOPPED", "stoppedReason": reason })
}

/// The first user must be the superadmin.
async fn world() -> WorkspaceFixture {
    let plane = TestPlane::start().await;
    plane.admin_token().await;
    WorkspaceFixture::on(plane).await
}

async fn startup(plane: &TestPlane) -> Value {
    let (token, headers) = (plane.admin_token().await, [("x-business-unit", "default")]);
    plane.call_with("GET", "/api/v1/admin/executor-startup", token.as_str(), None, &headers).await.2
}

#[tokio::test]
async fn a_wrong_image_fails_the_run_at_the_first_sweep_and_is_reported_until_an_executor_connects() {
    let (world, ecs) = (world().await, ecs::start().await);
    assert_eq!(startup(&world.plane).await["status"], "not_checked");
    for status in ["DEPROVISIONING", "STOPPED"] {
        let id = world.trigger("plan").await;
        launch(&world.plane, &ecs, &json!({ "lastStatus": status, "stoppedReason": NOT_FOUND })).await;

        let run = world.run(&id).await;
        assert_eq!(
            (&run["status"], &run["notices"][0]["code"]),
            (&json!("failed"), &json!("executor_stopped"))
        );
        let error = run["error"].as_str().unwrap();
        assert!(error.starts_with(&format!("the executor cannot start: {NOT_FOUND}; check")), "{error}");
        let reported = startup(&world.plane).await;
        assert_eq!((&reported["status"], &reported["reason"]), (&json!("failed"), &json!(NOT_FOUND)));
    }

    world.trigger("plan").await;
    FakeExecutor::start(&world.plane).await;
    assert_eq!(startup(&world.plane).await["status"], "connected");
}

#[tokio::test]
async fn a_slow_pull_and_interruptions_delay_a_run_that_says_why() {
    let (world, ecs) = (world().await, ecs::start().await);
    let (plane, id) = (&world.plane, world.trigger("plan").await);
    let waiting = async || world.run(&id).await["waiting"]["reason"].as_str().unwrap_or_default().to_owned();
    launch(plane, &ecs, &json!({ "lastStatus": "PENDING" })).await;
    plane.advance(5 * MINUTE).await;
    plane.sweep(&ecs.0).await;
    assert!(waiting().await.starts_with("the executor has not started: Fargate is pulling"));
    assert_eq!(world.run(&id).await["waiting_code"], "executor_delayed");
    assert_eq!(startup(plane).await["status"], "waiting");

    let interrupted = stopped("Your Spot Task was interrupted.");
    describe_as(&ecs.1, &interrupted);
    plane.sweep(&ecs.0).await;
    for _ in 0..4 {
        plane.advance(2 * MINUTE).await;
        launch(plane, &ecs, &interrupted).await;
        assert!(waiting().await.ends_with("Your Spot Task was interrupted."));
    }

    plane.advance(2 * MINUTE).await;
    FakeExecutor::start(plane).await;
    assert_eq!(waiting().await, "");
}

#[tokio::test]
async fn a_doubtful_fault_fails_the_task_at_its_third_launch() {
    let (plane, ecs) = (TestPlane::start().await, ecs::start().await);
    let unit = unit(plane.db(), "unit-a").await;
    enqueue(plane.db(), &run_task(&plane, unit, TaskKind::RunPlan, false).await).await;
    for tasks_left in [1, 1, 0] {
        launch(&plane, &ecs, &stopped("CannotPullContainerError: i/o timeout")).await;
        assert_eq!(plane.count("SELECT count(*) FROM tasks").await, tasks_left);
        plane.advance(MINUTE).await;
    }
    let error = plane.text("SELECT error FROM runs").await.unwrap();
    assert!(error.starts_with("none of 3 executors connected: CannotPullContainerError: i/o"), "{error}");
}

#[tokio::test]
async fn instances_and_inventory_scans_fail_with_the_reason_too() {
    for kind in [TaskKind::InstanceProvision, TaskKind::InventoryKeylessScan] {
        let (plane, ecs) = (TestPlane::start().await, ecs::start().await);
        enqueue_one(plane.db(), kind, unit(plane.db(), "unit-a").await).await;
        launch(&plane, &ecs, &stopped(NOT_FOUND)).await;
        let error = plane.text("SELECT last_error FROM finished_tasks WHERE outcome = 'dead'").await.unwrap();
        assert!(error.contains(NOT_FOUND), "{kind:?}: {error}");
    }
}

#[tokio::test]
async fn a_memory_kill_of_the_container_reaches_the_run_with_its_remedy() {
    let (plane, (launcher, cluster)) = (TestPlane::start().await, ecs::start().await);
    let unit = unit(plane.db(), "unit-a").await;
    enqueue(plane.db(), &run_task(&plane, unit, TaskKind::RunApply, true).await).await;
    let task = plane.claim_one(TaskClass::Executor).await;
    plane.launch(&launcher, &task).await;
    plane.trade(&task).await;
    let mut killed = stopped("Essential container in task exited");
    killed["containers"] = json!([{ "exitCode": 137, "reason": "OutOfMemoryError: Container killed" }]);
    describe_as(&cluster, &killed);
    plane.sweep(&launcher).await;

    let error = plane.text("SELECT error FROM runs").await.unwrap();
    assert!(error.ends_with("exited; OutOfMemoryError: Container killed (exit code 137)"), "{error}");
    let found = notices::of(&plane.db().conn().await.unwrap(), RunId(task.subject_id)).await.unwrap();
    assert!(found[0].remedy.as_ref().unwrap().contains("--profile NAME"), "{found:?}");
}
