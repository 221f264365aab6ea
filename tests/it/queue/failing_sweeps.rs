//! Sweeps pass over failing items and report them, and log archiving survives a restore or a crash.

use std::time::Duration;

use plumbline_core::orchestration::{scan_dispatch, sweeps};
use plumbline_core::platform::ports::BlobError;
use plumbline_runtime::Function;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::plane::{ADMIN_EMAIL, TestPlane};
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::run_sweeps;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::Value;

const LOG_KEY: &str = "SELECT key FROM blobs JOIN run_steps ON log_blob_id = blobs.id";
const ATTEMPTS: &str = "SELECT max(failures) FROM sweep_failures";

/// An ended run whose log is still in the database.
async fn with_log() -> (WorkspaceFixture, String) {
    let plane = TestPlane::start().await;
    plane.admin_token().await;
    let world = WorkspaceFixture::on(plane).await;
    let run = world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    executor.log(1, 0, b"first").await;
    executor.fail("permanent", "enough").await;
    (world, run)
}

/// Runs every sweep, and returns the names of those that fail.
async fn tick(plane: &TestPlane) -> Vec<&'static str> {
    let reconciler = plane.as_function(Function::Reconciler);
    let reports = run_sweeps(&reconciler, &FakeLauncher::default()).await;
    reports.iter().filter(|report| report.outcome.is_err()).map(|report| report.name).collect()
}

async fn doctor(plane: &TestPlane) -> Value {
    let (token, headers) = (plane.login(ADMIN_EMAIL).await, [("x-business-unit", "default")]);
    plane.call_with("GET", "/api/v1/admin/checks", token.as_str(), None, &headers).await.2["checks"][0].take()
}

#[tokio::test]
async fn a_whole_batch_of_failing_items_is_passed_over_reported_and_retried() {
    const OLDER_LOGS_WITHOUT_CHUNKS: &str = "
        INSERT INTO runs (id, business_unit_id, workspace_id, command, status, branch, completed_at)
        SELECT '00000000-0000-0000-0000-000000000001', business_unit_id, id, 'plan', 'failed', 'old', plumbline_now()
        FROM workspaces LIMIT 1;
        INSERT INTO run_steps (business_unit_id, run_id, position, phase, name, log_bytes)
        SELECT business_unit_id, id, n, 'plan', 'step', 1 FROM runs, generate_series(1, 50) n WHERE branch = 'old'";
    const REPAIR_ONE_AND_DELETE_THE_REST: &str = "
        DELETE FROM run_steps WHERE name = 'step' AND position > 1;
        INSERT INTO log_chunks (business_unit_id, run_id, position, attempt, offset_bytes, bytes)
        SELECT business_unit_id, id, 1, 0, 0, 'x' FROM runs WHERE branch = 'old'";
    let (world, _) = with_log().await;
    let plane = &world.plane;
    plane.execute(OLDER_LOGS_WITHOUT_CHUNKS).await.unwrap();

    for attempts in [1, 2, 2] {
        assert_eq!(tick(plane).await, ["runs.logs"]);
        assert_eq!(plane.count(ATTEMPTS).await, attempts);
    }
    assert!(plane.text(LOG_KEY).await.is_some(), "the later log is archived");
    assert_eq!(sweeps::count_failures(&plane.as_function(Function::Api)).await.unwrap(), 50);
    let check = doctor(plane).await;
    for part in ["runs.logs", "log 1 of run 00000000-", "other failing items: 49", "chunks"] {
        assert!(check["detail"].as_str().unwrap().contains(part), "{check}");
    }

    plane.execute(REPAIR_ONE_AND_DELETE_THE_REST).await.unwrap();
    assert_eq!(tick(plane).await, ["runs.logs"]);
    assert_eq!(plane.count("SELECT count(*) FROM sweep_failures").await, 1);
    plane.advance(Duration::from_secs(61)).await;
    assert!(tick(plane).await.is_empty());
    assert_eq!(doctor(plane).await["status"], "ok");
}

#[tokio::test]
async fn a_sweep_that_fails_as_a_whole_is_reported_until_it_succeeds() {
    let (world, _) = with_log().await;
    let plane = &world.plane;
    plane.execute("ALTER TABLE schedules RENAME TO hidden").await.unwrap();
    assert!(tick(plane).await.contains(&"schedules.due"));
    let error =
        plane.text("SELECT error FROM sweep_failures WHERE sweep = 'schedules.due' AND item = ''").await;
    assert!(error.unwrap().contains("\"schedules\""));
    plane.execute("ALTER TABLE hidden RENAME TO schedules").await.unwrap();
    assert_eq!(doctor(plane).await["status"], "warning");

    assert!(tick(plane).await.is_empty());
    assert_eq!(doctor(plane).await["status"], "ok");
}

#[tokio::test]
async fn the_drift_function_records_a_failing_unit_and_retries_it_soon() {
    let (world, _) = with_log().await;
    let (plane, drift) = (&world.plane, world.plane.as_function(Function::Drift));
    plane.execute("ALTER TABLE inventory_scopes RENAME TO hidden").await.unwrap();
    for attempts in 1..=9 {
        assert_eq!(scan_dispatch::enqueue_due(&drift).await.unwrap().failed_units, 1);
        assert_eq!(plane.count(ATTEMPTS).await, attempts);
        plane.advance(Duration::from_secs(31)).await;
    }
    plane.execute("ALTER TABLE hidden RENAME TO inventory_scopes").await.unwrap();
    assert_eq!(scan_dispatch::enqueue_due(&drift).await.unwrap().failed_units, 0);
    assert_eq!(doctor(plane).await["status"], "ok");
}

#[tokio::test]
async fn a_log_that_is_written_again_after_a_restore_gets_a_new_key() {
    const RELEASED_KEY: &str = "
        SELECT format('runs/%s/%s/logs/1-%s', business_unit_id, run_id, attempt) FROM run_steps WHERE position = 1";
    const RESTORE_AND_RUN_AGAIN: &str = "
        UPDATE run_steps SET log_blob_id = NULL; DELETE FROM blobs WHERE key LIKE '%/logs/%'; DELETE FROM object_removals;
        INSERT INTO log_chunks (business_unit_id, run_id, position, attempt, offset_bytes, bytes)
        SELECT business_unit_id, run_id, 1, attempt, 0, 'again' FROM run_steps WHERE position = 1";
    let (world, run) = with_log().await;
    let (plane, blobs) = (&world.plane, &world.plane.deps.blobs);
    // Release 0.3.0 is stuck on this object.
    let released = plane.text(RELEASED_KEY).await.unwrap();
    blobs.put(&released, "other".into(), "text/plain").await.unwrap();
    assert!(tick(plane).await.is_empty());
    let first = plane.text(LOG_KEY).await.unwrap();

    plane.execute(RESTORE_AND_RUN_AGAIN).await.unwrap();
    assert!(tick(plane).await.is_empty());

    assert_eq!(plane.count("SELECT count(*) FROM log_chunks").await, 0);
    assert_eq!(world.get(&format!("runs/{run}/logs?position=1&offset=0")).await.1["text"], "again");
    assert_eq!(blobs.get(&first).await.unwrap(), "first");
    assert_eq!(blobs.get(&released).await.unwrap(), "other");
}

#[tokio::test]
async fn a_log_object_that_was_never_committed_is_removed_and_the_error_quotes_no_data() {
    const FAIL_COMMIT: &str = "
        CREATE FUNCTION planted() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'hunter2'; END $$;
        CREATE TRIGGER planted BEFORE DELETE ON log_chunks FOR EACH ROW EXECUTE FUNCTION planted()";
    let (world, _) = with_log().await;
    let (plane, blobs) = (&world.plane, &world.plane.deps.blobs);
    plane.execute(FAIL_COMMIT).await.unwrap();
    assert_eq!(tick(plane).await, ["runs.logs"]);
    assert_eq!(
        plane.text("SELECT error FROM sweep_failures").await.unwrap(),
        "database error: SQLSTATE P0001"
    );
    let abandoned = plane.text("SELECT key FROM object_removals WHERE key LIKE '%/logs/%'").await.unwrap();
    assert_eq!(blobs.get(&abandoned).await.unwrap(), "first");

    plane.execute("DROP FUNCTION planted CASCADE").await.unwrap();
    assert!(tick(plane).await.is_empty());
    plane.advance(Duration::from_secs(25 * 3600)).await;
    assert!(tick(plane).await.is_empty());

    assert!(matches!(blobs.get(&abandoned).await, Err(BlobError::NotFound(_))));
    assert_eq!(blobs.get(&plane.text(LOG_KEY).await.unwrap()).await.unwrap(), "first");
}
