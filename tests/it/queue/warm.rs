//! Warm executors: which tasks get one, and how they are replaced.

use std::sync::Arc;
use std::time::Duration;

use chrono::Utc;
use futures::future::join_all;
use http::StatusCode;
use plumbline_core::formats::protocol::VERSION;
use plumbline_core::orchestration::executors::{TaskIdentity, warm};
use plumbline_core::platform::ports::LaunchError;
use plumbline_core::platform::tasks::TaskKind;
use plumbline_runtime::Function;
use plumbline_test_support::executors::{nonce, trade};
use plumbline_test_support::fake_sts::FakeSts;
use plumbline_test_support::git_flow::functions::OutboundFunction;
use plumbline_test_support::queue::desk::{enqueue_one, unit};
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::warm::{deps, poll, prepare_warm};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

const MINUTE: Duration = Duration::from_secs(60);
const BOUND: &str = "SELECT count(*) FROM executors WHERE is_warm";

struct Fixture {
    world: WorkspaceFixture,
    launcher: FakeLauncher,
    count: u8,
}

impl Fixture {
    /// With `count` executors that are launched and have not polled.
    async fn start(count: u8) -> Self {
        let fixture = Self { world: WorkspaceFixture::new().await, launcher: FakeLauncher::default(), count };
        fixture.work().await;
        fixture
    }

    async fn work(&self) {
        let plane = &self.world.plane;
        let outbound = OutboundFunction(plane.as_function(Function::Outbound));
        plumbline_worker::handle(&deps(plane, Function::Worker, self.count), &self.launcher, &outbound)
            .await
            .unwrap();
    }

    /// Sweeps and replenishes. Returns the number of launches so far.
    async fn reconcile(&self) -> usize {
        let reconciler = deps(&self.world.plane, Function::Reconciler, self.count);
        warm::sweep(&reconciler, &self.launcher).await.unwrap();
        warm::replenish(&reconciler, &self.launcher).await.unwrap();
        self.launcher.launches()
    }

    /// The ticket of the executor `handle-N`.
    fn ticket(&self, n: usize) -> String {
        self.launcher.requests().remove(n - 1).ticket
    }

    async fn poll(&self, n: usize) -> (StatusCode, Value) {
        poll(&self.world.plane, &self.ticket(n)).await
    }

    async fn trade(&self, n: usize) -> (StatusCode, Value) {
        trade(&self.world.plane, &self.ticket(n), &nonce(1)).await
    }

    async fn check(&self) -> Value {
        let plane = &self.world.plane;
        let (token, headers) = (plane.admin_token().await, [("x-business-unit", "default")]);
        let body = plane.call_with("GET", "/api/v1/admin/checks", token.as_str(), None, &headers).await.2;
        let checks = body["checks"].as_array().unwrap();
        checks.iter().find(|check| check["name"] == "warm executors").cloned().unwrap_or_default()
    }
}

#[tokio::test]
async fn a_run_takes_a_warm_executor_which_is_replaced_at_once() {
    let it = Fixture::start(1).await;
    let run = it.world.trigger("plan").await;
    assert_eq!(it.trade(1).await.0, StatusCode::GONE, "the ticket is not bound yet");
    assert_eq!(it.poll(1).await, (StatusCode::OK, json!({ "task_id": null })));

    it.work().await;

    let (polled, bundle) = (it.poll(1).await.1, it.trade(1).await.1);
    assert_eq!((&bundle["run_id"], &bundle["task_id"]), (&json!(run), &polled["task_id"]));
    assert_eq!(it.world.plane.text("SELECT handle FROM executors").await.unwrap(), "handle-1");
    assert_eq!((it.launcher.launches(), it.poll(2).await.1), (2, json!({ "task_id": null })));
    assert_eq!(it.check().await["detail"], "1 of 1 ready");
    assert_eq!(poll(&it.world.plane, "warm-unknown").await.0, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn concurrent_workers_keep_to_the_count_and_use_each_executor_once() {
    let mut it = Fixture::start(0).await;
    assert_eq!((it.reconcile().await, it.check().await), (0, Value::Null));
    it.count = 3;
    join_all((0..6).map(|_| it.work())).await;
    assert_eq!(it.launcher.launches(), 3);

    let plane = &it.world.plane;
    for n in 0..5 {
        enqueue_one(plane.db(), TaskKind::RunPlan, unit(plane.db(), &format!("unit-{n}")).await).await;
    }
    join_all((1..=3).map(|n| it.poll(n))).await;
    join_all((0..6).map(|_| it.work())).await;
    it.work().await;

    assert_eq!(plane.count(BOUND).await, 3);
    assert_eq!(plane.count("SELECT count(DISTINCT handle) FROM executors").await, 5);
    assert_eq!(it.launcher.launches(), 8, "three warm, two cold, three replacements");
}

#[tokio::test]
async fn a_run_starts_cold_unless_it_is_urgent_and_a_matching_executor_is_ready() {
    for change in [
        "UPDATE tasks SET priority = 150",
        "UPDATE tasks SET priority = 300",
        "UPDATE runs SET executor_profile = 'large'",
        "UPDATE warm_executors SET last_seen_at = NULL",
        "UPDATE warm_executors SET last_seen_at = last_seen_at - interval '6 seconds'",
        "UPDATE warm_executors SET handle = NULL",
        "UPDATE warm_executors SET revision = ''",
        "UPDATE installation SET epoch = epoch + 1",
    ] {
        let mut it = Fixture::start(1).await;
        it.world.plane.define_profiles(&json!({ "large": { "business_units": ["*"] } }));
        it.world.trigger("plan").await;
        it.poll(1).await;
        it.world.run_sql(change).await;

        it.work().await;

        assert_eq!((it.world.plane.count(BOUND).await, it.launcher.launches()), (0, 2), "{change}");
    }
}

#[tokio::test]
async fn an_executor_that_dies_after_binding_costs_seconds_and_no_attempt() {
    let it = Fixture::start(1).await;
    let run = it.world.trigger("plan").await;
    it.poll(1).await;
    it.work().await;

    it.world.plane.advance(Duration::from_secs(16)).await;
    it.poll(2).await;
    it.work().await;

    assert_eq!((it.poll(1).await.0, it.trade(1).await.0), (StatusCode::UNAUTHORIZED, StatusCode::GONE));
    let bundle = it.trade(3).await.1;
    assert_eq!((&bundle["run_id"], &bundle["attempt"]), (&json!(run), &json!(1)), "the retry starts cold");
    it.world.plane.sweep(&it.launcher).await;
    assert!(it.launcher.stopped().iter().any(|handle| handle == "handle-1"));
}

#[tokio::test]
async fn an_executor_that_exits_just_before_binding_does_not_fail_the_run() {
    let it = Fixture::start(1).await;
    it.world.trigger("plan").await;
    it.poll(1).await;
    it.launcher.exit("handle-1", 0);
    it.work().await;

    let plane = &it.world.plane;
    plane.sweep(&it.launcher).await;

    assert_eq!(plane.count("SELECT count(*) FROM executors WHERE is_warm AND status = 'stopped'").await, 1);
    assert_eq!(plane.count("SELECT count(*) FROM runs WHERE completed_at IS NULL").await, 1);
}

#[tokio::test]
async fn an_unwanted_executor_exits_even_if_the_platform_cannot_describe_it() {
    let it = Fixture::start(1).await;
    it.launcher.deploy("another cluster");

    it.launcher.fail_next_describe(LaunchError::Unavailable("timeout".into()));
    assert_eq!((it.reconcile().await, it.poll(1).await.0), (1, StatusCode::UNAUTHORIZED));

    it.launcher.fail_next_describe(LaunchError::Refused("cluster identifiers mismatch".into()));
    assert_eq!(it.reconcile().await, 2);
}

#[tokio::test]
async fn outdated_and_silent_executors_are_stopped_and_replaced() {
    let it = Fixture::start(1).await;
    let changes = [
        "UPDATE warm_executors SET launched_at = launched_at - interval '7 hours'",
        "UPDATE warm_executors SET last_seen_at = last_seen_at - interval '1 minute'",
        "UPDATE installation SET epoch = epoch + 1",
        "UPDATE warm_executors SET last_seen_at = NULL, launched_at = launched_at - interval '1 hour'",
        "UPDATE warm_executors SET revision = ''",
        "UPDATE warm_executors SET handle = NULL, launched_at = launched_at - interval '1 minute'",
    ];
    for (n, change) in (1..).zip(changes) {
        assert_eq!((it.reconcile().await, it.poll(n).await.0), (n, StatusCode::OK));
        it.world.run_sql(change).await;

        assert_eq!((it.reconcile().await, it.poll(n).await.0), (n + 1, StatusCode::UNAUTHORIZED), "{change}");
        assert_eq!(it.launcher.stopped().pop(), Some(format!("handle-{n}")));
    }
}

#[tokio::test]
async fn a_lower_count_and_a_pause_stop_only_waiting_executors() {
    let mut it = Fixture::start(2).await;
    it.world.trigger("plan").await;
    it.poll(1).await;
    it.work().await;

    it.count = 1;
    assert_eq!((it.reconcile().await, it.launcher.stopped().len()), (3, 1));
    it.world.run_sql("UPDATE launch_budget SET paused_at = plumbline_now()").await;
    assert_eq!((it.reconcile().await, it.launcher.stopped().len()), (3, 2));
    assert_eq!(it.check().await, Value::Null, "the check of the pause replaces it");
    it.count = 0;
    it.reconcile().await;

    assert_eq!(it.world.plane.count("SELECT count(*) FROM warm_executors").await, 0);
    assert!(it.launcher.stopped().iter().all(|handle| handle != "handle-1"));
}

#[tokio::test]
async fn repeated_failures_back_off_and_are_reported_until_a_new_image_works() {
    let it = Fixture::start(1).await;
    it.launcher.end("handle-1");
    assert_eq!(it.reconcile().await, 2);
    it.launcher.end("handle-2");
    assert_eq!(it.reconcile().await, 2);
    let check = it.check().await;
    assert_eq!(check["status"], "warning");
    assert_eq!(check["detail"], "0 of 1 ready: the executor stopped: exit code 137");

    it.launcher.refuse_next(LaunchError::NoCapacity("vCPU limit".into()));
    for _ in 0..3 {
        it.world.plane.advance(MINUTE).await;
        assert_eq!(it.reconcile().await, 2);
    }
    assert_eq!(it.check().await["detail"], "0 of 1 ready: no capacity for the executor: vCPU limit");

    it.launcher.deploy("another image");
    assert_eq!(it.reconcile().await, 3);
    it.poll(3).await;
    assert_eq!(it.check().await["status"], "ok");
}

#[tokio::test]
async fn on_ecs_only_the_launched_task_can_redeem_a_warm_ticket() {
    let (mut world, sts) = (WorkspaceFixture::new().await, FakeSts::start().await);
    let callers = Arc::new(sts.callers());
    world.plane.deps.task_identity = Some(TaskIdentity { callers, role: "executor".into() });
    world.trigger("plan").await;
    let (_, launch) = prepare_warm(&world.plane).await.unwrap();
    let on_ecs =
        "UPDATE executors SET launcher = 'ecs', handle = 'arn:aws:ecs:eu-central-1:123456789012:task/c/aa'
        WHERE is_warm";
    world.run_sql(on_ecs).await;

    for (task, expected) in [("bb", StatusCode::FORBIDDEN), ("aa", StatusCode::OK)] {
        let principal = sts.task("123456789012", "executor", task);
        let proof = principal.sign_in().await.prove(&launch.ticket, Utc::now());
        let body =
            json!({ "protocol": VERSION, "ticket": launch.ticket, "nonce": nonce(1), "identity": proof });
        assert_eq!(world.plane.call("POST", "/executor/v1/trade", None, body).await.0, expected);
    }
}
