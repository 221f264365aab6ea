//! Batches of reports between the real executor and the real server.

use plumbline_core::delivery::gates::GateMode;
use plumbline_core::delivery::runs::pipeline::names;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::platform::db::{Connect, Db, PgMode, Query as _};
use plumbline_core::platform::limits::Limits;
use plumbline_test_support::faults::gate::{Side, Wanted};
use plumbline_test_support::faults::stage::{PATIENCE, RunFaultFixture};
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::polling::{INTERVAL, ensure, poll};
use plumbline_tests::wire::Wire;
use serde_json::json;

use super::points::SLOW_STATE_READ;

/// Runs a plan without polling the database. Returns its ID and the executor's requests, including those for objects.
async fn plan(stage: &RunFaultFixture) -> (String, Vec<String>) {
    let before = stage.gate.answers().len();
    let (_, run) = stage.post("runs", json!({ "workspace_id": stage.workspace, "command": "plan" })).await;
    stage.work().await;
    let requests = poll(PATIENCE, INTERVAL, || async {
        let requests = Vec::from_iter(stage.gate.answers().into_iter().skip(before).map(|(name, _)| name));
        let has_ended = requests.iter().any(|name| name.ends_with("/plan/result") || name.ends_with("/fail"));
        if has_ended { Ok(requests) } else { Err(format!("the plan has not ended: {requests:?}")) }
    })
    .await;
    // The end of a plan wakes the worker.
    stage.work().await;
    (run["id"].as_str().unwrap().to_owned(), requests)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_small_plan_takes_at_most_15_requests_and_100_statements_from_its_creation() {
    // No timer fires, however slow the machine is.
    let (heartbeat, lease) = (PATIENCE, PATIENCE * 4);
    let limits = Limits { bcrypt_cost: 4, scan_mode: GateMode::Off, heartbeat, lease, ..Limits::default() };
    let mut plane = TestPlane::start_with(limits, 8).await;
    let wire = Wire::before(&plane.database_url).await.unwrap();
    // This mode prepares nothing, so each round trip is a statement.
    plane.share(Db::new(&Connect { url: wire.url.clone(), pool_size: 8, mode: PgMode::Pooled }).unwrap());
    let stage = RunFaultFixture::on(plane).await;
    stage.gate.set_batch_terms(json!({ "bytes_max": 1 << 20, "delay_ms": 3_600_000 }));
    stage.commit(r#"resource "terraform_data" "one" {}"#);
    stage.drive(&stage.trigger().await, "applied").await;
    // The tasks that follow the apply end with this plan at the latest.
    plan(&stage).await;

    wire.take();
    let (run, requests) = plan(&stage).await;
    let statements = wire.take();

    assert_eq!(stage.status(&run).await, "planned");
    // Room for two batches that the timer sends, with three statements each.
    assert!(requests.len() + 2 <= 15 && statements + 6 <= 100, "{statements} statements, {requests:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_plan_keeps_to_a_small_body_limit_and_works_without_batches() {
    let stage = RunFaultFixture::start().await;
    for terms in [json!({ "bytes_max": 400, "delay_ms": 10 }), json!({ "bytes_max": 0, "delay_ms": 10 })] {
        stage.gate.set_batch_terms(terms.clone());
        let (run, requests) = plan(&stage).await;
        assert_eq!(stage.status(&run).await, "planned");
        assert_eq!(
            requests.iter().any(|name| name.ends_with("/reports")),
            terms["bytes_max"] != 0,
            "{requests:?}"
        );
        assert!(requests.iter().any(|name| name.ends_with("/plan_file/commit")), "{requests:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_long_step_is_live_and_a_lost_part_of_its_log_is_sent_again() {
    let stage = RunFaultFixture::start().await;
    let run = stage.trigger().await;
    let mut hold = stage.gate.arm(SLOW_STATE_READ);
    stage.work().await;
    hold.reached().await;
    let step = format!("FROM run_steps WHERE name = '{}'", names::PLAN);
    let live = format!("SELECT count(*) {step} AND status = 'running' AND log_bytes > 0");
    poll(PATIENCE, INTERVAL, || async { ensure(stage.count(&live).await == 1, "the step has no log") }).await;
    assert_eq!(stage.status(&run).await, "planning");

    // As after a failover to a replica that lagged.
    let lose = "UPDATE run_steps SET log_bytes = 0; DELETE FROM log_chunks";
    stage.plane.db().conn().await.unwrap().batch(lose).await.unwrap();
    hold.release();

    stage.drive(&run, "awaiting_approval").await;
    assert_eq!(stage.attempts_of(&run, "run_plan").await, 1);
    let first = format!(
        "SELECT count(*) FROM log_chunks WHERE position = (SELECT position {step}) AND offset_bytes = 0
         AND bytes LIKE '%Reading...%'"
    );
    assert_eq!(stage.count(&first).await, 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rejected_report_fails_the_plan() {
    let stage = RunFaultFixture::start().await;
    let run = stage.trigger().await;
    let wanted = Wanted { method: "POST", path_end: "/reports", step_status: None, side: Side::Before };
    let mut hold = stage.gate.arm(wanted);
    stage.work().await;
    hold.reached().await;
    let pin = "UPDATE runs SET tool_version = '0.0.1'";
    stage.plane.db().conn().await.unwrap().execute(pin, &[]).await.unwrap();
    hold.release();

    stage.drive(&run, "failed").await;

    assert!(stage.run(&run).await["error"].as_str().unwrap().contains("pinned to another commit or tool"));
    assert!(stage.gate.answers().iter().all(|(name, _)| !name.ends_with("/plan/result")));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_plan_frees_its_user_for_the_apply_before_its_last_report() {
    let stage = RunFaultFixture::start().await;
    let run = stage.trigger().await;
    let [a, b, c, d, ..] = Sha256Digest::of(uuid::Uuid::parse_str(&run).unwrap().as_bytes()).0;
    let socket = format!("@plumbline-user-{}\n", 1_000_000 + u32::from_be_bytes([a, b, c, d]) % (1 << 28));
    let is_reserved = || String::from_utf8_lossy(&std::fs::read("/proc/net/unix").unwrap()).contains(&socket);
    let mut planning = stage.gate.arm(SLOW_STATE_READ);
    stage.work().await;
    planning.reached().await;
    if !is_reserved() {
        eprintln!("SKIP: runs have no user in the preferred range here");
    }
    let wanted = Wanted { method: "POST", path_end: "/plan/result", step_status: None, side: Side::Before };
    let mut reporting = stage.gate.arm(wanted);
    planning.release();
    reporting.reached().await;

    assert!(!is_reserved());
    reporting.release();
    stage.drive(&run, "awaiting_approval").await;
}
