//! Agents that restart, die, are cut off or lose their token.

use std::time::Duration;

use http::{Method, StatusCode};
use plumbline_core::formats::protocol::agents::{LaunchFailure, Status};
use plumbline_core::orchestration::executors::agents::{end_abandoned, purge};
use plumbline_runtime::Function;
use plumbline_test_support::api::pools::pool_path;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::fake_agent::{FakeAgent, RUNNING, stopped, try_register};
use plumbline_test_support::plane::slug;
use plumbline_test_support::store::state_client::{lock_info, state};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::agents::{admin, approved, fixture, redeem, revoke};

const LOCKS: &str = "SELECT count(*) FROM tfstates WHERE lock_id IS NOT NULL";

/// Moves the clock, and sweeps the leases. A step of more than 90 seconds is an outage.
async fn pass(world: &WorkspaceFixture, steps_seconds: &[u64]) {
    for seconds in steps_seconds {
        world.plane.advance(Duration::from_secs(*seconds)).await;
        world.plane.judge().await;
    }
}

/// The status and the attempts of the pool's only task.
async fn task(world: &WorkspaceFixture) -> String {
    let sql = "SELECT coalesce(lease_phase, status) || ' ' || attempts FROM tasks WHERE class = 'agent'";
    world.plane.text(sql).await.unwrap_or_default()
}

/// Begins the queued apply, and locks the state.
async fn begin<'p>(agent: &FakeAgent<'p>) -> Box<FakeExecutor<'p>> {
    let executor = Box::new(agent.start().await);
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    assert_eq!(
        executor.call(Method::POST, "state/lock", lock_info("l").parse().unwrap()).await.0,
        StatusCode::OK
    );
    executor
}

async fn write_state(executor: &FakeExecutor<'_>) -> (StatusCode, Value) {
    executor.call(Method::POST, "state?ID=l", state(1, "lineage", "new").parse().unwrap()).await
}

#[tokio::test]
async fn a_restarted_agent_is_told_its_executors_and_unknown_is_not_stopped() {
    let (world, pool) = fixture().await;
    let agent = FakeAgent::register(&world.plane, &pool["token"], 1).await;
    world.trigger("plan").await;
    let executor = agent.start().await;
    for _ in 0..6 {
        pass(&world, &[30]).await;
        assert_eq!(executor.heartbeat().await.0, StatusCode::OK);
    }
    let found = agent.sync().await.remove(0);
    assert!(found.handle.is_some() && found.ticket.is_none() && found.stop.is_none());
    for _ in 0..6 {
        agent.report(found.executor_id, Status::Unknown).await;
        pass(&world, &[30]).await;
        assert_eq!(executor.heartbeat().await.0, StatusCode::OK);
    }
    assert_eq!(task(&world).await, "live 1");
    agent.report(found.executor_id, stopped()).await;
    world.plane.judge().await;
    assert_eq!(task(&world).await, "queued 1");
}

#[tokio::test]
async fn a_silent_executor_that_its_agent_cannot_find_is_retried_unless_its_apply_has_begun() {
    for (has_begun, status, expected) in [
        (false, Status::Unknown, ["live 1", "queued 1"]),
        (false, RUNNING, ["live 1"; 2]),
        (true, Status::Unknown, ["unresponsive 1"; 2]),
    ] {
        let (world, pool) = fixture().await;
        let agent = FakeAgent::register(&world.plane, &pool["token"], 1).await;
        let executor = if has_begun {
            approved(&world, &agent).await;
            begin(&agent).await
        } else {
            world.trigger("plan").await;
            Box::new(agent.start().await)
        };
        for after_lease in expected {
            agent.report(executor.launch.executor_id, status.clone()).await;
            pass(&world, &[61]).await;
            assert_eq!(task(&world).await, after_lease);
        }
        assert_eq!(world.plane.count(LOCKS).await, i64::from(has_begun));
    }
}

#[tokio::test]
async fn an_unredeemed_launch_is_requeued_a_minute_after_the_last_sync() {
    let (world, pool) = fixture().await;
    let agent = FakeAgent::register(&world.plane, &pool["token"], 1).await;
    world.trigger("plan").await;
    let launch = agent.sync().await.remove(0);
    for _ in 0..4 {
        pass(&world, &[30]).await;
        agent.report(launch.executor_id, RUNNING).await;
    }
    assert_eq!(task(&world).await, "launching 1");
    pass(&world, &[61]).await;
    assert_eq!(task(&world).await, "queued 0");
    assert_eq!(redeem(&world, &launch).await, StatusCode::GONE);

    let reconciler = world.plane.as_function(Function::Reconciler);
    world.plane.advance(Duration::from_secs(25 * 3600)).await;
    FakeAgent::register(&world.plane, &pool["token"], 1).await.start().await;
    assert_eq!(purge(&reconciler).await.unwrap(), 0, "it still has an executor");
    assert_eq!(end_abandoned(&reconciler).await.unwrap(), 1);
    assert_eq!(purge(&reconciler).await.unwrap(), 1);
}

#[tokio::test]
async fn a_failed_launch_counts_once_and_a_refused_one_fails_the_run() {
    let (world, pool) = fixture().await;
    let agent = FakeAgent::register(&world.plane, &pool["token"], 1).await;
    let run = world.trigger("plan").await;
    let failed = |kind| Status::LaunchFailed { kind, reason: "no such image".into() };
    let first = agent.sync().await.remove(0);
    agent.report(first.executor_id, failed(LaunchFailure::Unavailable)).await;
    let second = agent.report(first.executor_id, failed(LaunchFailure::Unavailable)).await.remove(0);
    assert_eq!(task(&world).await, "launching 2");
    assert!(agent.report(second.executor_id, failed(LaunchFailure::Refused)).await.is_empty());
    assert_eq!(world.status(&run).await, "failed");
}

#[tokio::test]
async fn a_dead_host_is_fenced_and_retried_after_two_leases_before_the_apply_begins() {
    let (world, pool) = fixture().await;
    let agent = FakeAgent::register(&world.plane, &pool["token"], 1).await;
    approved(&world, &agent).await;
    let executor = agent.start().await;
    pass(&world, &[61]).await;
    assert_eq!(task(&world).await, "live 1");
    pass(&world, &[61]).await;
    assert_eq!(task(&world).await, "queued 1");
    assert_eq!(executor.begin_apply().await.0, StatusCode::CONFLICT);
    begin(&FakeAgent::register(&world.plane, &pool["token"], 1).await).await;
}

#[tokio::test]
async fn a_begun_apply_on_a_silent_host_keeps_its_lock_and_is_never_retried() {
    for end in ["report", "confirmation", "time limit"] {
        let (world, pool) = fixture().await;
        let agent = FakeAgent::register(&world.plane, &pool["token"], 2).await;
        let run = approved(&world, &agent).await;
        let executor = begin(&agent).await;
        pass(&world, &[61; 4]).await;
        assert_eq!(task(&world).await, "unresponsive 1");
        assert_eq!(world.plane.count(LOCKS).await, 1);

        if end == "report" {
            agent.report(executor.launch.executor_id, stopped()).await;
        } else if end == "confirmation" {
            let path = format!("{}/agents/{}/confirm-stopped", pool_path(&pool), agent.id);
            admin(&world, "POST", &path, None).await;
        } else {
            pass(&world, &[world.plane.deps.limits.apply_wall_clock.as_secs()]).await;
        }
        pass(&world, &[61]).await;
        assert_eq!(end_abandoned(&world.plane.deps).await.unwrap(), 0);

        assert_eq!(world.status(&run).await, "failed", "{end}");
        assert_eq!(task(&world).await, "", "{end}");
        let blocked = world.plane.text("SELECT max(blocked_reason) FROM workspaces").await.unwrap();
        assert!(blocked.contains(&format!("check the agent {}", agent.description.name)), "{blocked}");
        if end == "time limit" {
            assert_eq!(world.plane.count(LOCKS).await, 1, "the executor may still write");
        } else {
            assert_eq!(slug(&write_state(&executor).await.1), "state-quarantined", "{end}");
        }
    }
}

#[tokio::test]
async fn an_outage_of_the_control_plane_ends_no_attempt() {
    let (world, pool) = fixture().await;
    let agent = FakeAgent::register(&world.plane, &pool["token"], 2).await;
    world.trigger("plan").await;
    let executor = agent.start().await;
    world.trigger("plan").await;
    let launch = agent.sync().await.remove(1);
    pass(&world, &[0, 900, 20]).await;
    assert_eq!(executor.heartbeat().await.0, StatusCode::OK);
    assert_eq!(redeem(&world, &launch).await, StatusCode::OK);
}

#[tokio::test]
async fn a_revoked_token_gets_nothing_but_a_running_apply_saves_its_state() {
    let (world, pool) = fixture().await;
    let agent = FakeAgent::register(&world.plane, &pool["token"], 2).await;
    approved(&world, &agent).await;
    let executor = begin(&agent).await;
    world.trigger("plan").await;
    let launch = agent.sync().await.remove(1);

    revoke(&world, &pool).await;

    assert_eq!(agent.try_sync(&[]).await.0, StatusCode::UNAUTHORIZED);
    let (status, _) = try_register(&world.plane, &pool["token"], json!(agent.description)).await;
    assert_eq!(status, StatusCode::UNAUTHORIZED);
    assert_eq!(redeem(&world, &launch).await, StatusCode::GONE);
    assert_eq!(write_state(&executor).await.0, StatusCode::OK);
    executor.call(Method::DELETE, "state/lock", lock_info("l").parse().unwrap()).await;
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    pass(&world, &[61]).await;
    assert_eq!(task(&world).await, "queued 0");
}

#[tokio::test]
async fn a_restore_requeues_a_pools_plan_and_revokes_its_tokens() {
    let (world, pool) = fixture().await;
    let agent = FakeAgent::register(&world.plane, &pool["token"], 1).await;
    world.trigger("plan").await;
    agent.start().await;
    let mut next = json!({});
    while !next.is_null() {
        next = admin(&world, "POST", "admin/after-restore", Some(next)).await["next"].clone();
    }
    assert_eq!(task(&world).await, "queued 0");
    assert!(world.plane.count("SELECT lease_token FROM tasks WHERE class = 'agent'").await > 1_000);
    assert_eq!(agent.try_sync(&[]).await.0, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn a_retry_waits_a_limited_time_for_an_agent_that_has_not_tried_it() {
    for end in ["free slot", "silence", "time limit"] {
        let (world, pool) = fixture().await;
        let healthy = FakeAgent::register(&world.plane, &pool["token"], 1).await;
        world.trigger("plan").await;
        let busy = healthy.sync().await.remove(0).executor_id;
        let broken = FakeAgent::register(&world.plane, &pool["token"], 1).await;
        let run = world.trigger("plan").await;
        let first = broken.sync().await.remove(0);
        let failed = |kind| Status::LaunchFailed { kind, reason: "no such image".into() };
        healthy.sync().await;
        broken.report(first.executor_id, failed(LaunchFailure::Unavailable)).await;
        assert!(broken.sync().await.is_empty());
        assert_eq!(world.run(&run).await["waiting_code"], "pool_busy");

        let assigned = if end == "free slot" {
            healthy.report(busy, failed(LaunchFailure::Refused)).await
        } else if end == "silence" {
            world.plane.advance(Duration::from_secs(21)).await;
            broken.sync().await
        } else {
            world.plane.advance(Duration::from_secs(601)).await;
            healthy.sync().await;
            broken.sync().await
        };
        assert_eq!(assigned[0].task_id, first.task_id, "{end}");
    }
}

#[tokio::test]
async fn a_finished_apply_of_a_revoked_agent_is_not_busy() {
    let (world, pool) = fixture().await;
    let agent = FakeAgent::register(&world.plane, &pool["token"], 2).await;
    approved(&world, &agent).await;
    let executor = begin(&agent).await;
    revoke(&world, &pool).await;
    assert_eq!(world.get(&pool_path(&pool)).await.1["agents"][0]["executors"], 1);
    write_state(&executor).await;
    executor.call(Method::DELETE, "state/lock", lock_info("l").parse().unwrap()).await;
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);

    assert_eq!(world.get(&pool_path(&pool)).await.1["agents"][0]["executors"], 0);
    world.run_sql("UPDATE workspaces SET pool_id = NULL").await;
    admin(&world, "DELETE", &pool_path(&pool), None).await;
    world.plane.advance(Duration::from_secs(601)).await;
    assert_eq!(end_abandoned(&world.plane.deps).await.unwrap(), 1);
}

#[tokio::test]
async fn a_saved_plan_keeps_the_platform_and_an_offline_agent_does_not() {
    let (world, pool) = fixture().await;
    let agent = FakeAgent::register(&world.plane, &pool["token"], 1).await;
    let run = approved(&world, &agent).await;
    world.plane.advance(Duration::from_secs(61)).await;
    let register = async |body: Value| try_register(&world.plane, &pool["token"], body).await.0;
    let mut other = json!(agent.description);
    other["platform"]["tmpdir"] = json!("/other");
    assert_eq!(register(other.clone()).await, StatusCode::CONFLICT);

    assert_eq!(world.post(&format!("runs/{run}/cancel"), json!({})).await.0, StatusCode::OK);
    assert_eq!(register(other).await, StatusCode::OK);
    assert_eq!(agent.try_sync(&[]).await.0, StatusCode::UNAUTHORIZED);
    assert_eq!(register(json!(agent.description)).await, StatusCode::CONFLICT);
}
