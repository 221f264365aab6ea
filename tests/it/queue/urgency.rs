//! The order in which runs get executors, and what they report while they wait.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::delivery::gates::GateMode;
use plumbline_core::formats::ids::TaskId;
use plumbline_core::platform::limits::Limits;
use plumbline_core::platform::tasks::{NewTask, TaskClass, TaskKind};
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::plane::databases::POOL_SIZE;
use plumbline_test_support::queue::desk::{cheap_limits, enqueue, new_task, units};
use plumbline_test_support::world::WorkspaceFixture;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

const APPROVED: i32 = 40;
const INTERACTIVE: i32 = 100;
const OVERTAKES_MAX: usize = 3;

async fn fixture(limits: Limits) -> WorkspaceFixture {
    WorkspaceFixture::on(
        TestPlane::start_with(Limits { scan_mode: GateMode::Off, ..limits }, POOL_SIZE).await,
    )
    .await
}

async fn trigger_bulk(world: &WorkspaceFixture, command: &str) -> String {
    let body = json!({ "workspace_id": world.workspace, "command": command, "bulk": true });
    let (status, run) = world.post("runs", body).await;
    assert_eq!(status, StatusCode::CREATED, "{run}");
    run["id"].as_str().unwrap().to_owned()
}

/// Claims a task, frees its slot again, and returns its run.
async fn next_run(world: &WorkspaceFixture) -> String {
    let task = world.plane.claim_one(TaskClass::Executor).await;
    world.plane.finish(task.lease).await.unwrap();
    task.subject_id.to_string()
}

/// The run's waiting code and position.
async fn wait(world: &WorkspaceFixture, id: &str) -> Value {
    let run = world.run(id).await;
    json!([run["waiting_code"], run["waiting"]["position"]])
}

#[tokio::test]
async fn an_approved_apply_takes_the_next_slot_although_500_plans_have_waited_for_hours() {
    let world =
        fixture(Limits { unit_executors_max: 1, requests_per_second: 10_000, ..cheap_limits() }).await;
    let hotfix = world.planned().await;
    world.trigger("plan").await;
    let busy = FakeExecutor::start(&world.plane).await;
    let mut backlog = Vec::new();
    for _ in 0..500 {
        backlog.push(trigger_bulk(&world, "plan").await);
    }
    world.run_sql("UPDATE tasks SET run_after = run_after - interval '5 hours'").await;
    let manual = world.trigger("plan").await;

    let (_, approved) = world.post(&format!("approvals/{hotfix}/approve"), json!({})).await;

    assert_eq!(approved["status"], "applying");
    assert_eq!(approved["waiting"]["reason"], "the business unit is at its executor limit of 1");
    assert_eq!(wait(&world, &hotfix).await, json!(["unit_limit", 0]));
    assert_eq!(wait(&world, &backlog[499]).await, json!(["unit_limit", 501]));
    let (_, home) = world.get("overview").await;
    assert_eq!(home["active"]["items"][0]["waiting"]["position"], 1, "the manual plan: {home}");
    assert_eq!(busy.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    for expected in [&hotfix, &manual, &backlog[0]] {
        assert_eq!(&next_run(&world).await, expected);
    }
}

#[tokio::test]
async fn a_bulk_run_stays_bulk_after_waiting_until_a_users_run_waits_behind_it() {
    let world = fixture(cheap_limits()).await;
    let first = world.trigger("apply").await;
    let second = trigger_bulk(&world, "apply").await;
    let third = trigger_bulk(&world, "apply").await;
    let older = trigger_bulk(&world, "plan").await;
    trigger_bulk(&world, "plan").await;

    world.post(&format!("runs/{first}/cancel"), json!({})).await;
    assert_eq!(next_run(&world).await, older);

    world.trigger("apply").await;
    assert_eq!(next_run(&world).await, second);
    world.post(&format!("runs/{second}/cancel"), json!({})).await;
    assert_eq!(next_run(&world).await, third);
}

#[tokio::test]
async fn a_run_without_an_executor_says_what_it_waits_for() {
    let hour = Duration::from_secs(3600);
    let world =
        fixture(Limits { executors_max: 1, backoff_base: hour, backoff_max: hour, ..cheap_limits() }).await;
    let id = world.trigger("apply").await;
    assert_eq!(wait(&world, &id).await, json!([null, null]));
    let behind = world.trigger("apply").await;
    assert_eq!(wait(&world, &behind).await, json!(["workspace", 1]));

    // Each reason takes precedence over those before it.
    for (change, code) in [
        ("UPDATE tasks SET run_after = run_after - interval '2 minutes'", "worker"),
        (
            "UPDATE launch_budget SET tokens = 0, refilled_at = plumbline_now() + interval '1 hour'",
            "launch_rate",
        ),
        ("UPDATE queue_units SET running_max = 0", "unit_limit"),
        ("UPDATE launch_budget SET paused_at = plumbline_now()", "pause"),
        ("UPDATE queue_units SET held_kinds = '{run_plan}'", "freeze"),
    ] {
        world.run_sql(change).await;
        assert_eq!(wait(&world, &id).await, json!([code, 0]));
    }
    world.run_sql("UPDATE queue_units SET running_max = NULL, held_kinds = '{}'").await;
    world.run_sql("UPDATE launch_budget SET paused_at = NULL, refilled_at = 'epoch'").await;

    let task = world.plane.claim_one(TaskClass::Executor).await;
    assert_eq!(wait(&world, &id).await, json!(["executor_starting", 0]));
    world.plane.give_back(task.lease).await.unwrap();
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(wait(&world, &id).await, json!([null, null]));
    let plan = world.trigger("plan").await;
    assert_eq!(wait(&world, &plan).await, json!(["installation_limit", 0]));
    executor.fail("transient", "the network is down").await;
    assert_eq!(wait(&world, &id).await, json!(["retry_backoff", 0]));
    let reason = &world.run(&id).await["waiting"]["reason"];
    assert!(reason.as_str().unwrap().ends_with("did not complete: the network is down"), "{reason}");
}

/// The model of one business unit's queue.
#[derive(Default)]
struct Line {
    /// Priorities and tasks, oldest first.
    queued: Vec<(i32, TaskId)>,
    overtakes: usize,
    turns_missed: usize,
    was_early: bool,
}

impl Line {
    fn is_early(&self) -> bool {
        !self.was_early && self.queued.iter().any(|task| task.0 == APPROVED)
    }

    /// Removes the tasks that a claim must return, in its order.
    fn take(&mut self, count: usize) -> Vec<(i32, TaskId)> {
        (self.was_early, self.turns_missed) = (self.is_early(), 0);
        let oldest = self.queued.iter().copied().find(|task| task.0 > INTERACTIVE);
        let owed = oldest.filter(|_| self.overtakes >= OVERTAKES_MAX);
        let mut taken = self.queued.clone();
        taken.sort_by_key(|task| (task.0 >= INTERACTIVE, Some(*task) != owed, task.0));
        taken.truncate(count);
        taken.sort_by_key(|task| task.0);
        self.queued.retain(|task| !taken.contains(task));
        self.overtakes += taken.iter().filter(|task| task.0 >= INTERACTIVE).count();
        if oldest.is_none_or(|task| taken.contains(&task)) {
            self.overtakes = 0;
        }
        taken
    }
}

#[tokio::test]
async fn random_claims_follow_urgency_and_starve_no_unit_and_no_bulk_task() {
    const UNITS: usize = 3;
    const PRIORITIES: [i32; 8] = [APPROVED, 50, INTERACTIVE, INTERACTIVE, INTERACTIVE, INTERACTIVE, 150, 300];
    let plane = TestPlane::start_with(cheap_limits(), 8).await;
    let units = units(plane.db(), UNITS).await;
    // From a nearly empty queue to more user work than the claims take.
    for seed in 0..3_u64 {
        plane.execute("DELETE FROM tasks; DELETE FROM queue_units").await.unwrap();
        let mut rng = StdRng::seed_from_u64(seed);
        let mut lines: [Line; UNITS] = Default::default();
        for step in 0..80 {
            for _ in 0..=seed {
                let unit: usize = rng.random_range(0..UNITS);
                let priority: i32 = PRIORITIES[rng.random_range(0..PRIORITIES.len())];
                let task = NewTask { priority, ..new_task(TaskKind::RunPlan, units[unit]) };
                let id = enqueue(plane.db(), &task).await.task_id();
                lines[unit].queued.push((priority, id));
            }
            let batch: u8 = rng.random_range(1..=2);
            let claimed = plane.claim(TaskClass::Executor, batch.into()).await;

            let at = format!("seed {seed}, step {step}");
            let served = units.iter().position(|unit| *unit == claimed[0].business_unit_id).unwrap();
            assert_eq!(lines[served].is_early(), lines.iter().any(Line::is_early), "{at}");
            for line in lines.iter_mut().filter(|line| !line.queued.is_empty()) {
                assert!(line.turns_missed <= 2 * (UNITS - 1), "{at}");
                line.turns_missed += 1;
            }
            let expected = lines[served].take(batch.into());
            assert_eq!(claimed.len(), expected.len(), "{at}");
            for (task, entry) in claimed.iter().zip(expected) {
                assert_eq!(task.lease.task_id, entry.1, "{at}");
                if rng.random_bool(0.1) {
                    plane.give_back(task.lease).await.unwrap();
                    lines[served].queued.push(entry);
                } else {
                    plane.finish(task.lease).await.unwrap();
                }
            }
        }
    }
}
