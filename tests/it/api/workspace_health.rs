//! Workspace health, in a workspace, in the list and in the overview.

use http::{Method, StatusCode};
use plumbline_core::delivery::gates::{GateKind, GateMode};
use plumbline_core::formats::notices::{Notice, Notices, UNADOPTED_STATE};
use plumbline_test_support::api::gates::fail_scan;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor, NO_CHANGES};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use crate::api::gates::GatesExt as _;

/// The health of the fixture's workspace, on which the three routes must agree.
async fn health(world: &WorkspaceFixture) -> Value {
    let health = world.get(&format!("workspaces/{}", world.workspace)).await.1["health"].clone();
    let status = health["status"].as_str().unwrap();
    let (_, list) = world.get(&format!("workspaces?health={status}")).await;
    assert_eq!(list["items"][0]["health"], health, "{list}");
    let (_, overview) = world.get("overview").await;
    assert_eq!((&overview["health"]["status"], &overview["health"][status]), (&json!(status), &json!(1)));
    let listed = if status == "attention" { &health } else { &Value::Null };
    assert_eq!(&overview["attention"]["items"][0]["health"], listed, "{overview}");
    health
}

/// The status and the codes of its reasons.
async fn codes(world: &WorkspaceFixture) -> String {
    let health = health(world).await;
    let reasons = health["reasons"].as_array().unwrap().iter().map(|reason| &reason["code"]);
    let words = [&health["status"]].into_iter().chain(reasons).map(|word| word.as_str().unwrap());
    words.collect::<Vec<_>>().join(" ")
}

pub(super) async fn start<'w>(world: &'w WorkspaceFixture, mut run: Value) -> (String, FakeExecutor<'w>) {
    run["workspace_id"] = json!(world.workspace);
    let (status, run) = world.post("runs", run).await;
    assert_eq!(status, StatusCode::CREATED, "{run}");
    (run["id"].as_str().unwrap().to_owned(), FakeExecutor::start(&world.plane).await)
}

/// Completes a run with this plan, and applies it if it awaits approval.
pub(super) async fn complete(world: &WorkspaceFixture, run: Value, plan: &str) -> String {
    let (id, executor) = start(world, run).await;
    assert_eq!(executor.plan(plan).await.0, StatusCode::NO_CONTENT);
    if world.status(&id).await == "awaiting_approval" {
        assert_eq!(world.post(&format!("approvals/{id}/approve"), json!({})).await.0, StatusCode::OK);
        let executor = FakeExecutor::start(&world.plane).await;
        assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
        assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    }
    id
}

async fn fail_an_apply(world: &WorkspaceFixture) -> String {
    let (run, executor) = world.applying().await;
    assert_eq!(executor.fail("permanent", "quota exceeded").await.0, StatusCode::NO_CONTENT);
    run
}

#[tokio::test]
async fn a_failed_apply_needs_attention_until_a_full_apply_or_an_empty_plan_of_the_branch() {
    let world = WorkspaceFixture::new().await;
    assert_eq!(codes(&world).await, "not_checked");
    let failed = fail_an_apply(&world).await;
    let summary = "An apply failed and may be incomplete: quota exceeded";
    let reason = json!({ "code": "apply_failed", "summary": summary, "run_id": failed });
    assert_eq!(
        health(&world).await,
        json!({ "status": "attention", "summary": summary, "reasons": [reason] })
    );

    for (run, plan) in [
        (json!({ "command": "plan" }), ADDS_ONE),
        (json!({ "command": "plan", "branch": "feature" }), NO_CHANGES),
        (json!({ "command": "plan", "options": { "targets": ["a.b"] } }), NO_CHANGES),
        (json!({ "command": "plan", "options": { "refresh_only": true } }), NO_CHANGES),
        (json!({ "command": "plan", "variables": [{ "key": "size", "value": "once" }] }), NO_CHANGES),
        (json!({ "command": "apply", "options": { "targets": ["a.b"] } }), ADDS_ONE),
        (json!({ "command": "apply", "branch": "feature" }), ADDS_ONE),
    ] {
        complete(&world, run.clone(), plan).await;
        assert_eq!(codes(&world).await, "attention apply_failed", "{run}");
    }
    complete(&world, json!({ "command": "plan" }), NO_CHANGES).await;
    assert_eq!(codes(&world).await, "not_checked");

    fail_an_apply(&world).await;
    assert_eq!(codes(&world).await, "attention apply_failed");
    complete(&world, json!({ "command": "apply" }), ADDS_ONE).await;
    let healthy =
        json!({ "status": "ok", "summary": "Matched at the last apply, moments ago.", "reasons": [] });
    assert_eq!(health(&world).await, healthy);
}

#[tokio::test]
async fn a_failed_run_of_the_branch_needs_attention_until_a_later_one_has_a_plan() {
    let world = WorkspaceFixture::new().await;
    start(&world, json!({ "command": "plan", "branch": "feature" })).await.1.fail("permanent", "typo").await;
    assert_eq!(codes(&world).await, "not_checked");

    let (_, executor) = start(&world, json!({ "command": "plan" })).await;
    executor.fail("permanent", "Unsupported argument (main.tf:3)").await;
    complete(&world, json!({ "command": "plan", "branch": "feature" }), NO_CHANGES).await;
    let (_, running) = start(&world, json!({ "command": "plan" })).await;
    assert_eq!(health(&world).await["summary"], "The latest run failed: Unsupported argument (main.tf:3)");

    assert_eq!(running.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    assert_eq!(codes(&world).await, "not_checked");
}

#[tokio::test]
async fn a_failed_gate_needs_attention_also_after_a_drift_check() {
    let world = WorkspaceFixture::new().await;
    world.set_gate(GateKind::Scan, GateMode::Enforce).await;
    let (failed, executor) = start(&world, json!({ "command": "plan" })).await;
    fail_scan(&executor).await;
    assert_eq!(codes(&world).await, "attention run_failed");

    complete(&world, json!({ "command": "drift" }), NO_CHANGES).await;
    assert_eq!(codes(&world).await, "attention gate_failed");
    assert_eq!(health(&world).await["reasons"][0]["run_id"], failed);

    world.set_gate(GateKind::Scan, GateMode::Off).await;
    complete(&world, json!({ "command": "plan" }), NO_CHANGES).await;
    assert_eq!(codes(&world).await, "ok");
}

#[tokio::test]
async fn an_unaccepted_backend_does_not_hide_a_failed_gate() {
    let world = WorkspaceFixture::new().await;
    world.run_sql("UPDATE workspaces SET state_mode = 'external'").await;
    world.set_gate(GateKind::Scan, GateMode::Enforce).await;
    let (_, executor) = start(&world, json!({ "command": "plan" })).await;
    let report = plumbline_test_support::executors::external_report("app", None);
    assert_eq!(executor.call(Method::POST, "external-state", report).await.0, StatusCode::OK);

    fail_scan(&executor).await;

    assert_eq!(codes(&world).await, "attention unaccepted_backend run_failed");
}

#[tokio::test]
async fn a_failed_check_block_needs_attention_until_a_later_full_run_passes() {
    let world = WorkspaceFixture::new().await;
    let failing = async |command: &str, plan: &str| {
        let (id, executor) = start(&world, json!({ "command": command })).await;
        let notice = Notice::warning("check_failed", "Check block assertion failed").at("main.tf", 8);
        executor.report_notices(&[notice.address("check.up").detail("service is down")]).await;
        assert_eq!(executor.plan(plan).await.0, StatusCode::NO_CONTENT);
        id
    };
    let check = failing("drift", NO_CHANGES).await;
    let summary = "A check block failed: main.tf:8, check.up";
    let reason = json!({ "code": "check_failed", "summary": summary, "run_id": check });
    assert_eq!(health(&world).await["reasons"], json!([reason]));
    for run in [
        json!({ "command": "plan", "branch": "feature" }),
        json!({ "command": "plan", "options": { "targets": ["a.b"] } }),
    ] {
        complete(&world, run, NO_CHANGES).await;
        assert_eq!(codes(&world).await, "attention check_failed");
    }
    complete(&world, json!({ "command": "plan" }), NO_CHANGES).await;
    assert_eq!(codes(&world).await, "ok");

    let repair = failing("apply", ADDS_ONE).await;
    assert_eq!(codes(&world).await, "attention check_failed");
    assert_eq!(world.post(&format!("approvals/{repair}/approve"), json!({})).await.0, StatusCode::OK);
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    assert_eq!(codes(&world).await, "ok");
}

#[tokio::test]
async fn unadopted_state_needs_attention_until_there_is_a_state() {
    let world = WorkspaceFixture::new().await;
    let (_, executor) = start(&world, json!({ "command": "plan" })).await;
    let notices = Notices::from_iter([Notice::warning(UNADOPTED_STATE, "The state is in another backend")]);
    let (status, answer) = executor.call(Method::PUT, "steps/2/notices", json!(notices)).await;
    assert!(status.is_success(), "{answer}");
    assert_eq!(executor.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    assert_eq!(codes(&world).await, "attention unadopted_state");

    world.move_state(1).await;
    assert_eq!(codes(&world).await, "not_checked");
}

#[tokio::test]
async fn every_problem_is_a_reason_and_a_scoped_key_counts_only_its_workspaces() {
    let world = WorkspaceFixture::new().await;
    complete(&world, json!({ "command": "drift" }), NO_CHANGES).await;
    assert_eq!(codes(&world).await, "ok");
    complete(&world, json!({ "command": "drift" }), ADDS_ONE).await;
    world
        .run_sql(
            "UPDATE workspaces SET path_status = 'orphaned', blocked_at = now(), blocked_reason = 'lost'",
        )
        .await;
    assert_eq!(codes(&world).await, "attention blocked directory_missing drifted");

    let key = world.scoped_key(&world.add_workspace(json!({})).await).await;
    assert_eq!(world.get("overview").await.1["health"]["summary"], "1 of 2 workspaces needs attention.");
    let overview = world.read_as(&key, "overview").await;
    assert_eq!((&overview["health"]["attention"], &overview["attention"]["total"]), (&json!(0), &json!(0)));
    assert_eq!(world.read_as(&key, "workspaces?health=attention").await["items"], json!([]));
}

#[tokio::test]
async fn an_approved_run_that_was_stopped_before_its_apply_began_needs_no_attention() {
    let world = WorkspaceFixture::new().await;
    let (id, executor) = start(&world, json!({ "command": "apply" })).await;
    assert_eq!(executor.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    assert_eq!(world.post(&format!("approvals/{id}/approve"), json!({})).await.0, StatusCode::OK);
    assert!(world.post(&format!("runs/{id}/cancel"), json!({})).await.0.is_success());
    assert_eq!((world.status(&id).await.as_str(), codes(&world).await.as_str()), ("failed", "not_checked"));

    world.run_sql("UPDATE runs SET status_reason = 'superseded'").await;
    assert_eq!(codes(&world).await, "not_checked");
    assert_eq!(world.get("overview").await.1["failed"]["total"], 0);
}

#[tokio::test]
async fn a_failure_whose_cause_is_resolved_only_advises_a_new_plan() {
    let world = WorkspaceFixture::new().await;
    let summary = async || health(&world).await["summary"].as_str().unwrap().to_owned();
    let (_, executor) = start(&world, json!({ "command": "apply" })).await;
    let notices = Notices::from_iter([Notice::error(UNADOPTED_STATE, "The state is in another backend")]);
    assert!(executor.call(Method::PUT, "steps/2/notices", json!(notices)).await.0.is_success());
    assert_eq!(executor.fail("permanent", "adopt the state").await.0, StatusCode::NO_CONTENT);
    assert_eq!(codes(&world).await, "attention unadopted_state");
    world.move_state(1).await;
    assert!(summary().await.ends_with("That is resolved; plan again."));
}

#[tokio::test]
async fn a_failed_gate_is_summarized_from_its_result() {
    let world = WorkspaceFixture::new().await;
    world.set_gate(GateKind::Scan, GateMode::Enforce).await;
    let (_, executor) = start(&world, json!({ "command": "plan" })).await;
    fail_scan(&executor).await;
    world.run_sql("UPDATE runs SET error = 'other wording'").await;
    assert_eq!(
        health(&world).await["summary"],
        "The latest run failed: the scan gate failed: 1 blocking finding"
    );

    let baseline = format!("workspaces/{}/baseline", world.workspace);
    assert!(world.post(&baseline, json!({ "reason": "Existing code" })).await.0.is_success());
    assert!(health(&world).await["summary"].as_str().unwrap().ends_with("since then; plan again."));
}
