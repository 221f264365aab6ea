//! Time windows and expiry between a plan's approval and its apply, and the rules that the run shows afterwards.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::delivery::gates::GateMode;
use plumbline_core::delivery::schedules::sweeps::start_due;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::limits::Limits;
use plumbline_runtime::Function;
use plumbline_test_support::api::auto_apply::auto_apply_rule;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor, claim_and_prepare, nonce, trade};
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::plane::databases::POOL_SIZE;
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::run_sweeps;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

const HOUR: Duration = Duration::from_secs(3600);

async fn send(world: &WorkspaceFixture, method: &str, path: &str, body: Value) -> Value {
    let (path, any) = (format!("/api/v1/{path}"), [("if-match", "*")]);
    let (status, _, answer) = world.plane.call_with(method, &path, world.token.as_str(), body, &any).await;
    assert!(status.is_success(), "{method} {path}: {status} {answer}");
    answer
}

async fn at_noon_on_monday() -> WorkspaceFixture {
    const SECONDS: &str = "
        SELECT extract(epoch FROM date_trunc('week', plumbline_now(), 'UTC') + '180 hours' - plumbline_now())::float8";
    let limits = Limits {
        bcrypt_cost: 4,
        scan_mode: GateMode::Off,
        access_token_age: HOUR * 720,
        refresh_token_age: HOUR * 720,
        ..Limits::default()
    };
    let world = WorkspaceFixture::on(TestPlane::start_with(limits, POOL_SIZE).await).await;
    let seconds: f64 = world.plane.db().conn().await.unwrap().query_one(SECONDS, &[]).await.unwrap().get(0);
    world.plane.advance(Duration::from_secs_f64(seconds + 1.0)).await;
    world
}

/// Returns the rule's path.
async fn add_window(
    world: &WorkspaceFixture,
    days: &[&str],
    [from, to]: [&str; 2],
    early_votes: bool,
) -> String {
    let window = json!({ "days": days, "from": from, "to": to, "zone": "UTC" });
    let rule = json!({ "name": from, "risk_min": "tag_only", "window": window, "early_votes": early_votes, "confirm_windows": true });
    format!("approval-rules/{}", send(world, "POST", "approval-rules", rule).await["id"].as_str().unwrap())
}

async fn approved(world: &WorkspaceFixture, approval: Value) -> String {
    let run = world.planned().await;
    send(world, "POST", &format!("approvals/{run}/approve"), approval).await;
    run
}

async fn sweep_after(world: &WorkspaceFixture, hours: u32) {
    world.plane.advance(HOUR * hours).await;
    let reconciler = world.plane.as_function(Function::Reconciler);
    for report in run_sweeps(&reconciler, &FakeLauncher::default()).await {
        assert!(report.outcome.is_ok(), "{report:?}");
    }
}

async fn assert_held(world: &WorkspaceFixture, run: &str, until: &str) {
    let run = world.run(run).await;
    assert_eq!([&run["status"], &run["waiting_code"]], ["applying", "window"], "{run}");
    assert!(run["waiting"]["reason"].as_str().unwrap().ends_with(&format!("{until} UTC")), "{run}");
    assert!(claim_and_prepare(&world.plane).await.is_none());
}

async fn apply(world: &WorkspaceFixture) {
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
}

/// An executor starts before or after the delay, and must not apply.
async fn arrive_late(world: &WorkspaceFixture, hours: u32, has_started: bool) {
    if has_started {
        let executor = FakeExecutor::start(&world.plane).await;
        world.plane.advance(HOUR * hours).await;
        assert!(executor.begin_apply().await.0.is_client_error());
    } else {
        world.plane.advance(HOUR * hours).await;
        let (_, launch) = claim_and_prepare(&world.plane).await.unwrap();
        assert!(trade(&world.plane, &launch.ticket, &nonce(1)).await.0.is_client_error());
    }
}

#[tokio::test]
async fn an_apply_that_misses_its_window_waits_for_the_next() {
    for has_started in [false, true] {
        let world = at_noon_on_monday().await;
        add_window(&world, &["mon", "tue"], ["09:00", "13:00"], false).await;
        let run = approved(&world, json!({})).await;
        arrive_late(&world, 1, has_started).await;
        assert_held(&world, &run, "09:00").await;
        world.plane.advance(HOUR * 20).await;
        apply(&world).await;
    }
}

#[tokio::test]
async fn an_early_vote_lasts_until_its_window() {
    let world = at_noon_on_monday().await;
    add_window(&world, &["thu"], ["22:00", "02:00"], true).await;
    let run = approved(&world, json!({})).await;
    sweep_after(&world, 3 * 24 + 9).await;
    assert_held(&world, &run, "22:00").await;
    sweep_after(&world, 1).await;
    apply(&world).await;
}

#[tokio::test]
async fn a_held_apply_follows_edits_of_its_rules() {
    let world = at_noon_on_monday().await;
    let rule = add_window(&world, &["mon"], ["20:00", "23:00"], true).await;
    let run = approved(&world, json!({})).await;
    let other = add_window(&world, &["mon"], ["22:00", "02:00"], true).await;
    sweep_after(&world, 9).await;
    assert_held(&world, &run, "22:00").await;
    for rule in [rule, other] {
        assert_eq!(send(&world, "PATCH", &rule, json!({ "window": null })).await["early_votes"], false);
    }
    sweep_after(&world, 0).await;
    apply(&world).await;
}

#[tokio::test]
async fn windows_that_never_overlap_refuse_a_vote_but_not_break_glass() {
    let world = at_noon_on_monday().await;
    add_window(&world, &["mon"], ["09:00", "17:00"], true).await;
    add_window(&world, &["mon"], ["22:00", "23:00"], true).await;
    let run = world.planned().await;
    let path = format!("approvals/{run}/approve");
    let (status, refusal) = world.post(&path, json!({})).await;
    assert!(status.is_client_error() && refusal.to_string().contains("does not overlap"), "{refusal}");
    send(&world, "POST", &path, json!({ "break_glass": "outage" })).await;
    apply(&world).await;
    assert_eq!(world.get(&format!("runs/{run}/approvals")).await.1["rules"][0]["counted"], 0);
}

#[tokio::test]
async fn an_approval_expires_a_day_after_it_was_given() {
    let world = at_noon_on_monday().await;
    for executor_has_started in [None, Some(false), Some(true)] {
        let run = world.planned().await;
        world.plane.advance(HOUR * 23).await;
        send(&world, "POST", &format!("approvals/{run}/approve"), json!({})).await;
        sweep_after(&world, 23).await;
        assert_eq!(world.status(&run).await, "applying");
        match executor_has_started {
            None => sweep_after(&world, 1).await,
            Some(has_started) => arrive_late(&world, 1, has_started).await,
        }
        let run = world.run(&run).await;
        assert_eq!([&run["status"], &run["status_reason"]], ["failed", "expired"], "{run}");
        assert_eq!(world.live_tasks("run_apply").await, 0);
    }
}

#[tokio::test]
async fn a_finished_run_shows_the_rules_that_it_met() {
    let world = at_noon_on_monday().await;
    let rule = add_window(&world, &["mon"], ["09:00", "17:00"], false).await;
    let path = format!("runs/{}/approvals", approved(&world, json!({})).await);
    apply(&world).await;
    send(&world, "PATCH", &rule, json!({ "name": "two", "approvers_min": 2 })).await;
    let met =
        json!([{ "name": "09:00", "counted": 1, "needed": 1, "teams": [], "users": [], "obstacle": null }]);
    assert_eq!(world.get(&path).await.1["rules"], met);

    world.run_sql("UPDATE runs SET rules_at_approval = NULL").await;
    let (_, older) = world.get(&path).await;
    assert_eq!(json!([older["rules"], older["are_rules_known"]]), json!([[], false]));
}

#[tokio::test]
async fn a_run_that_would_wait_in_vain_ends_at_once() {
    let world = at_noon_on_monday().await;
    add_window(&world, &["mon"], ["09:00", "13:00"], true).await;
    let late = approved(&world, json!({})).await;
    arrive_late(&world, 1, false).await;
    assert_eq!(world.run(&late).await["status_reason"], "expired");

    let held = approved(&world, json!({})).await;
    world.move_state(3).await;
    sweep_after(&world, 0).await;
    assert_eq!(world.run(&held).await["status_reason"], "stale_plan");
}

#[tokio::test]
async fn a_window_is_also_open_in_its_other_hours() {
    let world = at_noon_on_monday().await;
    let rule = add_window(&world, &["thu"], ["09:00", "17:00"], false).await;
    let other_hours = json!([{ "days": ["mon"], "from": "14:00", "to": "15:00" }]);
    send(&world, "PATCH", &rule, json!({ "other_hours": other_hours })).await;
    let run = world.planned().await;
    let path = format!("approvals/{run}/approve");
    let (_, refusal) = world.post(&path, json!({})).await;
    assert!(refusal.to_string().contains("on thu and from 14:00 to 15:00 on mon (UTC)"), "{refusal}");

    world.plane.advance(HOUR * 2).await;

    send(&world, "POST", &path, json!({})).await;
    apply(&world).await;
    assert_eq!(send(&world, "PATCH", &rule, json!({ "window": null })).await["other_hours"], json!([]));
}

#[tokio::test]
async fn a_window_that_never_overlaps_with_another_needs_a_confirmation() {
    let world = at_noon_on_monday().await;
    add_window(&world, &["mon", "tue", "wed", "thu"], ["09:00", "17:00"], false).await;
    let window = json!({ "days": ["fri"], "from": "09:00", "to": "12:00", "zone": "UTC" });
    let mut rule = json!({ "name": "friday", "risk_min": "destroy", "window": window });
    assert_eq!(world.post("approval-rules", rule.clone()).await.1["field"], "confirm_windows");

    rule["environment"] = json!("elsewhere");
    let path = format!(
        "approval-rules/{}",
        send(&world, "POST", "approval-rules", rule).await["id"].as_str().unwrap()
    );

    let (url, any) = (format!("/api/v1/{path}"), [("if-match", "*")]);
    let moved = world
        .plane
        .call_with("PATCH", &url, world.token.as_str(), json!({ "environment": null }), &any)
        .await;
    assert_eq!(moved.2["field"], "confirm_windows");
    send(&world, "PATCH", &path, json!({ "environment": null, "confirm_windows": true })).await;
    send(&world, "PATCH", &path, json!({ "approvers_min": 2 })).await;
}

/// The IDs of the held applies that a filter selects.
async fn listed(world: &WorkspaceFixture, filter: &str) -> Vec<String> {
    let (status, page) = world.get(&format!("held-applies?{filter}")).await;
    assert_eq!(status, StatusCode::OK, "{page}");
    page["items"].as_array().unwrap().iter().map(|run| run["id"].as_str().unwrap().to_owned()).collect()
}

#[tokio::test]
async fn the_applies_that_a_window_a_freeze_or_a_lock_holds_are_listed() {
    let world = at_noon_on_monday().await;
    let filter = |path: String| path.replace("approval-rules/", "approval_rule_id=");
    let night = filter(add_window(&world, &["mon"], ["20:00", "23:00"], true).await);
    let unrelated = add_window(&world, &["mon"], ["21:00", "23:00"], true).await;
    send(&world, "PATCH", &unrelated, json!({ "environment": "elsewhere" })).await;
    let run = approved(&world, json!({})).await;
    assert_eq!([listed(&world, "").await, listed(&world, &night).await], [[run.clone()], [run.clone()]]);
    assert!(listed(&world, &filter(unrelated)).await.is_empty());
    let key = world.scoped_key(&world.add_workspace(json!({})).await).await;
    assert_eq!(world.read_as(&key, "held-applies").await["items"], json!([]));

    sweep_after(&world, 8).await;
    assert!(listed(&world, "").await.is_empty());
    send(&world, "PUT", "freeze", json!({ "reason": "year end" })).await;
    assert_eq!(listed(&world, "").await, [run.as_str()]);

    let (destroy, lock) =
        (world.trigger("destroy").await, format!("locked_workspace_id={}", world.workspace));
    assert!(listed(&world, &lock).await.is_empty());
    send(&world, "POST", &format!("workspaces/{}/lock", world.workspace), json!({ "reason": "repair" }))
        .await;
    assert_eq!(listed(&world, &lock).await, [destroy, run]);
    assert_eq!(world.get(&format!("held-applies?{lock}&{night}")).await.1["field"], "approval_rule_id");
}

#[tokio::test]
async fn the_held_apply_of_a_schedule_is_listed() {
    let world = at_noon_on_monday().await;
    let schedule = world.schedule("nightly", json!({ "command": "apply", "auto_approve": true })).await;
    let filter = format!("schedule_id={}", schedule["id"].as_str().unwrap());
    world.run_sql("UPDATE schedules SET next_due_at = plumbline_now()").await;
    start_due(&world.plane.as_function(Function::Reconciler)).await.unwrap();
    let executor = FakeExecutor::start(&world.plane).await;
    assert!(listed(&world, &filter).await.is_empty());

    executor.plan(ADDS_ONE).await;

    assert_eq!(listed(&world, &filter).await, [executor.bundle.run_id.to_string()]);
}

#[tokio::test]
async fn a_held_apply_belongs_to_its_auto_apply_rule_whatever_the_rule_is_named() {
    let world = at_noon_on_monday().await;
    let id = send(&world, "POST", "auto-apply-rules", auto_apply_rule("dev")).await["id"].take();
    let id = id.as_str().unwrap();
    let rule = format!("auto-apply-rules/{id}");
    send(&world, "PUT", "freeze", json!({ "reason": "year end" })).await;
    let run = world.planned().await;

    send(&world, "PATCH", &rule, json!({ "name": "renamed" })).await;
    sweep_after(&world, 0).await;
    assert_eq!(listed(&world, &format!("auto_apply_rule_id={id}")).await, [run.as_str()]);

    send(&world, "POST", "auto-apply-rules", auto_apply_rule("dev")).await;
    world.plane.call("DELETE", &format!("/api/v1/{rule}"), world.token.as_str(), None).await;
    sweep_after(&world, 0).await;
    assert_eq!(world.status(&run).await, "failed");
}

#[tokio::test]
async fn an_executor_gets_no_apply_whose_approval_has_lapsed() {
    let world = at_noon_on_monday().await;
    let run = approved(&world, json!({})).await;
    let stricter = json!({ "name": "two", "risk_min": "tag_only", "approvers_min": 2 });
    send(&world, "POST", "approval-rules", stricter).await;

    arrive_late(&world, 0, false).await;

    let run = world.run(&run).await;
    assert!(run["error"].as_str().unwrap().starts_with("the approval no longer holds"), "{run}");
    assert_eq!(world.live_tasks("run_apply").await, 0);
}
