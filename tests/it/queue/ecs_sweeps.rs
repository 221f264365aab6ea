//! The sweeps against a fake ECS: what happens to an apply that holds the state lock.

use std::time::Duration;

use plumbline_core::platform::tasks::{TaskClass, TaskKind};
use plumbline_ecs::EcsLauncher;
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::queue::desk::{enqueue, run_task, unit};

use super::ecs::start;

const MINUTE: Duration = Duration::from_secs(60);

/// Launches an apply that has started and holds its workspace's state lock.
async fn start_apply(plane: &TestPlane, launcher: &EcsLauncher) {
    let unit = unit(plane.db(), "unit-a").await;
    enqueue(plane.db(), &run_task(plane, unit, TaskKind::RunApply, true).await).await;
    let task = plane.claim_one(TaskClass::Executor).await;
    plane.launch(launcher, &task).await;
    plane.trade(&task).await;
    let lock = "
        INSERT INTO tfstates (workspace_id, business_unit_id) SELECT id, business_unit_id FROM workspaces
        ON CONFLICT DO NOTHING;
        UPDATE tfstates SET lock_id = 'lock', lock_info = '{}', locked_at = plumbline_now(),
            lock_run_id = x.subject_id, lock_executor_id = x.id FROM executors x";
    plane.execute(lock).await.unwrap();
}

async fn is_locked(plane: &TestPlane) -> bool {
    plane.count("SELECT count(*) FROM tfstates WHERE lock_id IS NOT NULL").await == 1
}

#[tokio::test]
async fn a_lost_apply_with_the_state_lock_gets_ten_minutes_before_ecs_stops_it() {
    let plane = TestPlane::start().await;
    let (launcher, cluster) = start().await;
    let is_running = || cluster.lock().unwrap().tasks.values().all(|task| task["lastStatus"] == "RUNNING");
    start_apply(&plane, &launcher).await;
    plane.advance(plane.deps.limits.apply_wall_clock + MINUTE).await;
    plane.sweep(&launcher).await;
    assert_eq!(plane.text("SELECT status FROM runs").await.as_deref(), Some("failed"));

    plane.advance(8 * MINUTE).await;
    plane.sweep(&launcher).await;
    assert!(is_running(), "it may be uploading its state");
    assert!(is_locked(&plane).await);

    plane.advance(3 * MINUTE).await;
    plane.sweep(&launcher).await;
    assert!(!is_running());
    plane.sweep(&launcher).await;
    assert!(!is_locked(&plane).await);
}

#[tokio::test]
async fn a_task_that_stays_missing_and_silent_has_stopped_and_releases_its_lock() {
    let plane = TestPlane::start().await;
    let (launcher, cluster) = start().await;
    start_apply(&plane, &launcher).await;
    let is_locked_after = async |minutes: u32| {
        plane.advance(minutes * MINUTE).await;
        plane.sweep(&launcher).await;
        is_locked(&plane).await
    };
    let tasks = std::mem::take(&mut cluster.lock().unwrap().tasks);
    assert!(is_locked_after(0).await);
    assert!(is_locked_after(15).await, "it was launched recently");
    plane.advance(50 * MINUTE).await;
    plane.execute("UPDATE executors SET last_seen_at = plumbline_now()").await.unwrap();
    assert!(is_locked_after(0).await, "it sent a heartbeat recently");
    cluster.lock().unwrap().tasks = tasks;
    assert!(is_locked_after(1).await);

    cluster.lock().unwrap().tasks.clear();
    assert!(is_locked_after(70).await, "ECS knew it at the previous check");
    assert!(!is_locked_after(11).await);

    assert_eq!(plane.count("SELECT count(*) FROM workspaces WHERE blocked_at IS NOT NULL").await, 1);
}
