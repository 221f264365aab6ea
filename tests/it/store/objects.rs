//! Stored objects are removed a stated time after their rows, and no others are.

use std::time::Duration;

use bytes::Bytes;
use plumbline_core::formats::protocol::ArtifactKind;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_runtime::Function;
use plumbline_test_support::executors::{FakeExecutor, NO_CHANGES};
use plumbline_test_support::plane::{ADMIN_EMAIL, TestPlane};
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::run_sweeps;
use plumbline_test_support::store::state_client::{Backend, state};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

/// What the migration does to an installation that is in use.
const UPGRADED: &str = "UPDATE installation SET default_retention_enabled = false";

async fn texts(plane: &TestPlane, sql: &str) -> Vec<String> {
    plane.db().conn().await.unwrap().query(sql, &[]).await.unwrap().iter().map(|row| row.get(0)).collect()
}

async fn execute(plane: &TestPlane, sql: &str) {
    plane.db().conn().await.unwrap().batch(sql).await.unwrap();
}

async fn set(plane: &TestPlane, name: &str, value: Value) {
    let (admin, path) = (plane.login(ADMIN_EMAIL).await, format!("/api/v1/runtime-config/retention.{name}"));
    let body = json!({ "value": value });
    assert_eq!(plane.call_with("PUT", &path, admin.as_str(), body, &[("if-match", "*")]).await.0, 200);
}

/// Advances the clock, runs every sweep, and returns whether the object exists.
async fn exists_after(plane: &TestPlane, days: u64, key: &str) -> bool {
    plane.advance(Duration::from_hours(24 * days)).await;
    let reconciler = plane.as_function(Function::Reconciler);
    let reports = run_sweeps(&reconciler, &FakeLauncher::default()).await;
    assert!(reports.iter().all(|report| report.outcome.is_ok()), "{reports:?}");
    plane.deps.blobs.head(key).await.unwrap().is_some()
}

/// A plane, and the key of the state of its deleted workspace.
async fn with_deleted_state() -> (TestPlane, String) {
    let backend = Backend::start().await;
    assert_eq!(backend.write(None, &state(1, "l", "a")).await.0, 200);
    let key = texts(&backend.plane, "SELECT key FROM state_versions").await.remove(0);
    assert_eq!(backend.api("DELETE", &format!("workspaces/{}?force=true", backend.workspace)).await.0, 204);
    (backend.plane, key)
}

/// An upgraded installation, the ID of an ended run with a variable, and the key of its unredacted plan.
async fn upgraded_with_plan() -> (WorkspaceFixture, String, String) {
    let world = WorkspaceFixture::new().await;
    world.run_sql(UPGRADED).await;
    world.post("variables", json!({ "key": "a", "value": "plain" })).await;
    let run = world.trigger("plan").await;
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(NO_CHANGES).await.0, 204);
    let key = texts(&world.plane, "SELECT key FROM blobs WHERE key LIKE '%/plan_json'").await.remove(0);
    (world, run, key)
}

#[tokio::test]
async fn a_deleted_state_is_removed_after_seven_days_and_an_unknown_object_stays() {
    let (plane, key) = with_deleted_state().await;
    let unknown = format!("{key}-after-the-backup");
    plane.deps.blobs.put(&unknown, Bytes::from_static(b"{}"), "application/json").await.unwrap();

    assert!(exists_after(&plane, 6, &key).await);
    assert!(!exists_after(&plane, 2, &key).await);
    assert!(exists_after(&plane, 400, &unknown).await);
}

#[tokio::test]
async fn an_upgraded_installation_removes_nothing_until_it_opts_in_and_is_not_paused() {
    let (plane, key) = with_deleted_state().await;
    execute(&plane, UPGRADED).await;
    assert!(exists_after(&plane, 400, &key).await);

    set(&plane, "enabled", json!(true)).await;
    execute(&plane, "UPDATE launch_budget SET paused_at = plumbline_now(), pause_reason = 'restore'").await;
    assert!(exists_after(&plane, 0, &key).await);
    execute(&plane, "UPDATE launch_budget SET paused_at = NULL, pause_reason = NULL").await;
    assert!(!exists_after(&plane, 0, &key).await);
}

#[tokio::test]
async fn expired_values_name_their_copies_until_those_are_purged() {
    let (mut world, run, key) = upgraded_with_plan().await;
    let variables = format!("runs/{run}/variables");
    assert!(exists_after(&world.plane, 8, &key).await);
    world.token = world.plane.user(Role::Admin).await;
    assert_eq!(world.read_as(&world.token, &variables).await["copies"], json!(["plan_json"]));

    set(&world.plane, "enabled", json!(true)).await;

    assert!(!exists_after(&world.plane, 0, &key).await);
    assert!(world.read_as(&world.token, &variables).await["copies"].is_null());
    assert!(world.get(&format!("runs/{run}/artifacts/plan_json")).await.0.is_client_error());
}

#[tokio::test]
async fn artifact_retention_covers_deleted_workspaces_without_the_opt_in() {
    let (world, _, key) = upgraded_with_plan().await;
    world.run_sql("DELETE FROM workspaces").await;
    assert!(exists_after(&world.plane, 30, &key).await);
    set(&world.plane, "run_artifact_days", json!(20)).await;
    assert!(!exists_after(&world.plane, 0, &key).await);
}

#[tokio::test]
async fn an_attempt_whose_rows_were_lost_does_not_reuse_a_key() {
    let world = WorkspaceFixture::new().await;
    world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.upload(ArtifactKind::PlanText, b"before the restore").await, 204);
    world.run_sql("DELETE FROM artifacts; DELETE FROM blobs; DELETE FROM object_removals").await;
    assert_eq!(executor.upload(ArtifactKind::PlanText, b"after the restore").await, 204);
}

#[tokio::test]
async fn the_dry_run_counts_compressed_bytes() {
    let (world, _, key) = upgraded_with_plan().await;
    assert!(exists_after(&world.plane, 8, &key).await);
    world.run_sql("UPDATE blobs SET stored_bytes = 1").await;
    let admin = world.plane.login(ADMIN_EMAIL).await;
    for setting in ["retention.run_secrets_hours", "retention.deleted_days"] {
        let preview = world.plane.call("GET", "/api/v1/admin/retention", admin.as_str(), None).await.2;
        let effect =
            preview["effects"].as_array().unwrap().iter().find(|it| it["setting"] == setting).unwrap();
        assert!(effect["objects"] != 0 && effect["bytes"] == effect["objects"], "{effect}");
        world.run_sql("DELETE FROM workspaces").await;
        assert!(exists_after(&world.plane, 0, &key).await);
    }
}

#[tokio::test]
async fn every_foreign_key_to_runs_has_an_index() {
    const UNINDEXED: &str = "
        SELECT conname::text FROM pg_constraint WHERE confrelid = 'runs'::regclass AND NOT EXISTS (
            SELECT FROM pg_index WHERE indrelid = conrelid AND conkey[cardinality(conkey)] IN (indkey[0], indkey[1]))";
    assert_eq!(texts(&TestPlane::start().await, UNINDEXED).await, Vec::<String>::new());
}

const KEYS_WITHOUT_TRIGGER: &str = "
    SELECT c.relname || '.' || a.attname FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid
    WHERE c.relnamespace = 'public'::regnamespace AND c.relkind = 'r'
      AND (a.attname ~ '(^|_)key$' AND a.atttypid = 'text'::regtype OR a.attname ~ '(^|_)(blob|store)_id$')
      AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = c.oid AND tgname = 'release_objects')
      -- A row that is deleted with its parent does not own the parent's object.
      AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND a.attnum = ANY (conkey) AND confdeltype = 'c')";
const NOT_OBJECT_KEYS: &str = "
    deliveries.delivery_key finished_tasks.dedupe_key git_credentials.public_key idempotency_keys.key issuer_keys.kms_key
    login_attempts.key modules.repository_key platform_config.key platform_config_history.key repositories.key
    resources.index_key tasks.dedupe_key unit_config.key unit_config_history.key variables.key";
const NOT_OWNERS: &str = "
    workspaces.newer_state_key module_versions.archive_key object_removals.key tfstates.head_key tfstates.head_store_id";

#[tokio::test]
async fn every_table_with_an_object_key_records_its_objects_for_removal() {
    let plane = TestPlane::start().await;
    execute(&plane, "CREATE TABLE planted (report_key text)").await;
    let known = Vec::from_iter(NOT_OBJECT_KEYS.split_whitespace().chain(NOT_OWNERS.split_whitespace()));
    let mut columns = texts(&plane, KEYS_WITHOUT_TRIGGER).await;
    columns.retain(|column| !known.contains(&column.as_str()));
    assert_eq!(columns, ["planted.report_key"], "add a trigger `release_objects`, or list the column above");
}
