//! Retention by kind of run: what it removes, and the verdicts that stay.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::delivery::gates::{GateKind, GateMode, Severity};
use plumbline_core::delivery::runs::retention;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_runtime::Function;
use plumbline_test_support::api::gates::finding;
use plumbline_test_support::executors::{FakeExecutor, NO_CHANGES};
use plumbline_test_support::plane::{ADMIN_EMAIL, slug};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::{GatesExt as _, plan};

async fn unchanged(world: &WorkspaceFixture, command: &str) -> String {
    let run = world.trigger(command).await;
    let executor = FakeExecutor::start(&world.plane).await;
    executor.log(1, 0, b"cloned").await;
    assert_eq!(executor.plan(NO_CHANGES).await.0, StatusCode::NO_CONTENT);
    run
}

async fn applied(world: &WorkspaceFixture) -> String {
    let (run, executor) = world.applying().await;
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    run
}

/// Lets days pass and sweeps. Returns the number of removed objects.
async fn sweep_after(world: &mut WorkspaceFixture, days: u64) -> usize {
    world.run_sql("UPDATE executors SET status = 'stopped'").await;
    world.plane.advance(Duration::from_hours(24 * days)).await;
    world.token = world.plane.user(Role::Admin).await;
    retention::sweep(&world.plane.as_function(Function::Reconciler)).await.unwrap()
}

async fn as_root(world: &WorkspaceFixture, method: &str, path: &str, body: Option<Value>) -> Value {
    let (root, path) = (world.plane.login(ADMIN_EMAIL).await, format!("/api/v1/{path}"));
    let (status, _, answer) =
        world.plane.call_with(method, &path, root.as_str(), body, &[("if-match", "*")]).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    answer
}

async fn set(world: &WorkspaceFixture, name: &str, value: Value) {
    as_root(world, "PUT", &format!("runtime-config/retention.{name}"), Some(json!({ "value": value }))).await;
}

async fn expired(world: &WorkspaceFixture) -> Vec<String> {
    let sql = "SELECT ARRAY(SELECT id::text FROM runs WHERE details_expired_at IS NOT NULL ORDER BY id)";
    world.plane.db().conn().await.unwrap().query_one(sql, &[]).await.unwrap().get(0)
}

#[tokio::test]
async fn each_kind_of_run_has_its_period_and_needed_runs_stay() {
    let mut world = WorkspaceFixture::new().await;
    let old = [unchanged(&world, "drift").await, unchanged(&world, "plan").await, applied(&world).await];
    applied(&world).await;
    let evidence = unchanged(&world, "drift").await;
    world.planned().await;
    set(&world, "apply_days", json!(200)).await;

    for (days, count) in [(6, 0), (2, 1), (90, 2), (400, 3)] {
        sweep_after(&mut world, days).await;
        assert_eq!(expired(&world).await, old[..count], "after {days} more days");
    }
    for table in ["run_steps", "log_chunks", "artifacts"] {
        let sql = format!("SELECT 1 FROM {table} WHERE run_id = '{}'", old[0]);
        assert!(world.plane.db().conn().await.unwrap().query(&sql, &[]).await.unwrap().is_empty(), "{table}");
    }
    assert!(
        world.plane.db().conn().await.unwrap().query("SELECT 1 FROM tickets", &[]).await.unwrap().is_empty()
    );

    unchanged(&world, "drift").await;
    sweep_after(&mut world, 2).await;
    assert!(expired(&world).await.contains(&evidence), "a newer check has replaced it");
}

#[tokio::test]
async fn a_run_that_cannot_expire_does_not_hold_back_its_batch() {
    let mut world = WorkspaceFixture::new().await;
    let (failing, other) = (unchanged(&world, "drift").await, unchanged(&world, "drift").await);
    unchanged(&world, "drift").await;
    world
        .run_sql(&format!(
            "ALTER TABLE runs ADD CONSTRAINT fault CHECK (id <> '{failing}' OR details_expired_at IS NULL)"
        ))
        .await;

    sweep_after(&mut world, 8).await;
    assert_eq!(expired(&world).await, [other.as_str()]);

    world.run_sql("ALTER TABLE runs DROP CONSTRAINT fault").await;
    sweep_after(&mut world, 0).await;
    assert_eq!(expired(&world).await, [failing, other]);
}

#[tokio::test]
async fn an_expired_run_keeps_its_record_and_says_that_the_details_expired() {
    let mut world = WorkspaceFixture::new().await;
    world.set_gate(GateKind::Policy, GateMode::Warn).await;
    let run = world.trigger("plan").await;
    plan(&FakeExecutor::start(&world.plane).await, GateKind::Policy, Ok(vec![finding(Severity::Warn)])).await;
    unchanged(&world, "plan").await;
    let (before, audited) = (world.run(&run).await, world.audit_actions(&run).await);

    sweep_after(&mut world, 91).await;

    let after = world.run(&run).await;
    assert!(before["expired"].is_null() && after["expired"]["steps"] == true, "{after}");
    for field in ["status", "plan_summary", "gates", "approval_digest", "notices"] {
        assert_eq!(before[field], after[field], "{field}");
    }
    assert_eq!(world.audit_actions(&run).await, audited);
    assert_eq!(world.findings(&run).await.iter().map(|report| report.findings_left_out).sum::<u32>(), 1);
    for path in
        ["plan", "plan/changes", "plan/graph", "progress", "costs", "logs?position=1", "artifacts/plan_json"]
    {
        let (status, problem) = world.get(&format!("runs/{run}/{path}")).await;
        assert_eq!((status, slug(&problem)), (StatusCode::NOT_FOUND, "details-expired"), "{path}");
    }
    let (status, problem) = world.post("policies/test", json!({ "run_id": run })).await;
    assert_eq!((status, slug(&problem)), (StatusCode::NOT_FOUND, "details-expired"));
}

#[tokio::test]
async fn the_installation_checks_suggest_retention_until_it_is_enabled() {
    let world = WorkspaceFixture::new().await;
    world.run_sql("UPDATE installation SET default_retention_enabled = false").await;
    let checks = as_root(&world, "GET", "admin/checks", None).await;
    let check = checks["checks"].as_array().unwrap().iter().find(|it| it["name"] == "retention").unwrap();
    assert_eq!(check["status"], "warning");
    assert!(check["remedy"].as_str().unwrap().contains("retention.enabled true"), "{check}");

    set(&world, "enabled", json!(true)).await;
    let checks = as_root(&world, "GET", "admin/checks", None).await;
    assert!(checks["checks"].as_array().unwrap().iter().all(|it| it["name"] != "retention"), "{checks}");
}

#[tokio::test]
async fn nothing_expires_before_the_opt_in_and_the_dry_run_predicts_the_sweep() {
    let mut world = WorkspaceFixture::new().await;
    world.run_sql("UPDATE installation SET default_retention_enabled = false").await;
    let old = unchanged(&world, "drift").await;
    unchanged(&world, "drift").await;
    sweep_after(&mut world, 30).await;

    // A chosen period for all logs, or "forever", outlasts the period of the kind.
    for (query, runs) in
        [("clean_check_days=60", json!(0)), ("run_log_days=60", json!(0)), ("run_log_days=0", Value::Null)]
    {
        let proposed = as_root(&world, "GET", &format!("admin/retention?{query}"), None).await;
        assert_eq!(proposed["effects"][0]["runs"], runs, "{query}");
    }
    let preview = as_root(&world, "GET", "admin/retention", None).await;
    assert_eq!(json!([preview["is_enabled"], preview["effects"][0]["runs"]]), json!([false, 1]));
    assert!(expired(&world).await.is_empty());

    set(&world, "enabled", json!(true)).await;
    let removed = sweep_after(&mut world, 0).await;
    assert_eq!(preview["effects"][0]["objects"], removed);
    assert_eq!(expired(&world).await, [old]);
}
