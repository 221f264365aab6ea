//! Postgres stops abruptly in the middle of a run and comes back later.

use std::time::{Duration, Instant};

use plumbline_core::delivery::gates::GateMode;
use plumbline_core::platform::db::{PgMode, Query as _};
use plumbline_core::platform::limits::Limits;
use plumbline_runtime::Function;
use plumbline_test_support::faults::stage::{NoShortTasks, PATIENCE, RunFaultFixture};
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::store::cluster::PrivateCluster;

use super::points::SLOW_STATE_READ;

const POLL: Duration = Duration::from_millis(100);

async fn stage_on(cluster: &PrivateCluster) -> RunFaultFixture {
    let limits = Limits {
        bcrypt_cost: 4,
        heartbeat: Duration::from_secs(1),
        backoff_base: Duration::from_secs(1),
        scan_mode: GateMode::Off,
        ..Limits::default()
    };
    RunFaultFixture::on(TestPlane::start_on(&cluster.url(), limits, 8, PgMode::Direct).await).await
}

/// One tick, whatever becomes of it: nobody tells the reconciler that the database is away.
async fn tick(stage: &RunFaultFixture) {
    let reconciler = stage.plane.as_function(Function::Reconciler);
    plumbline_reconciler::handle(&reconciler, &stage.launcher, &NoShortTasks).await;
    tokio::time::sleep(POLL).await;
}

/// Ticks until the run has the status; fails at another end.
async fn tick_until(stage: &RunFaultFixture, run: &str, wanted: &str) {
    let deadline = Instant::now() + PATIENCE;
    loop {
        let now = stage.run(run).await;
        let status = now["status"].as_str().unwrap();
        if status == wanted {
            return;
        }
        let is_over = ["applied", "failed", "cancelled"].contains(&status);
        assert!(!is_over && Instant::now() < deadline, "not {wanted}: {now}");
        tick(stage).await;
    }
}

/// Makes the database's clock jump when Postgres restarts, as if the outage had lasted that long.
async fn advance_at_restart(stage: &RunFaultFixture, by: Duration) {
    let conn = stage.plane.db().conn().await.unwrap();
    let now: String = conn.query_one("SELECT now()::text", &[]).await.unwrap().get(0);
    let clock = format!(
        "CREATE OR REPLACE FUNCTION plumbline_now() RETURNS timestamptz LANGUAGE sql VOLATILE PARALLEL SAFE AS $$
         SELECT clock_timestamp() + (pg_postmaster_start_time() > '{now}')::int * interval '{} seconds' $$",
        by.as_secs()
    );
    conn.batch(&clock).await.unwrap();
}

/// Ticks until the control plane has failed three requests to the path.
async fn until_requests_fail(stage: &RunFaultFixture, path: &str) {
    let deadline = Instant::now() + PATIENCE;
    let failed =
        |(name, status): &&(String, http::StatusCode)| name.contains(path) && status.is_server_error();
    while stage.gate.answers().iter().filter(failed).count() < 3 {
        assert!(Instant::now() < deadline, "no request to {path} fails: {:?}", stage.gate.answers());
        tick(stage).await;
    }
}

async fn nobody_was_stopped(stage: &RunFaultFixture) {
    const STOPPED: &str = "
        SELECT count(*) FROM executors x JOIN finished_tasks t ON t.id = x.task_id
        WHERE x.stop_requested_at < t.finished_at OR t.outcome <> 'done' OR t.attempts <> 1";
    assert_eq!(stage.count(STOPPED).await, 0, "nobody was asked to stop before its work was done");
    assert!(!stage.is_blocked().await);
    stage.check_counters("after the outage").await;
    stage.check_history("after the outage").await;
    assert_eq!(stage.get("audit/verify").await["ok"], true);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_apply_survives_postgres_being_away_for_three_leases() {
    let mut cluster = PrivateCluster::start().await;
    let stage = stage_on(&cluster).await;
    let run = stage.trigger().await;
    tick_until(&stage, &run, "awaiting_approval").await;
    stage.approve(&run).await;
    stage.work().await;
    stage.second_begun().await;

    advance_at_restart(&stage, 3 * stage.plane.deps.limits.lease + Duration::from_secs(5)).await;
    cluster.stop_immediately().await;
    until_requests_fail(&stage, "/heartbeat").await;
    // Terraform ends and writes its state while nobody can take it.
    stage.let_go();
    // The first request of a state upload.
    until_requests_fail(&stage, "/secrets/outputs").await;
    cluster.start_again().await;
    tick(&stage).await;

    tick_until(&stage, &run, "applied").await;
    let versions = stage.get(&format!("workspaces/{}/state-versions", stage.workspace)).await;
    assert!(!versions["items"].as_array().unwrap().is_empty(), "its state was accepted");
    nobody_was_stopped(&stage).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_plan_survives_a_restart_of_postgres() {
    let mut cluster = PrivateCluster::start().await;
    let stage = stage_on(&cluster).await;
    stage.let_go();
    let run = stage.trigger().await;
    let mut hold = stage.gate.arm(SLOW_STATE_READ);
    stage.work().await;
    hold.reached().await;

    cluster.stop_immediately().await;
    tick(&stage).await;
    cluster.start_again().await;
    hold.release();

    tick_until(&stage, &run, "awaiting_approval").await;
    stage.approve(&run).await;
    tick_until(&stage, &run, "applied").await;
    nobody_was_stopped(&stage).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn queued_and_waiting_runs_survive_a_restart_of_postgres() {
    let mut cluster = PrivateCluster::start().await;
    let stage = stage_on(&cluster).await;
    stage.let_go();
    let (queued, waiting) = (stage.trigger().await, stage.trigger().await);

    cluster.stop_immediately().await;
    tick(&stage).await;
    cluster.start_again().await;

    for run in [queued, waiting] {
        tick_until(&stage, &run, "awaiting_approval").await;
        stage.approve(&run).await;
        tick_until(&stage, &run, "applied").await;
    }
    nobody_was_stopped(&stage).await;
}
