//! Drift verdicts: a result is confirmed only while it is recent and its inputs are unchanged.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::delivery::runs::notices;
use plumbline_core::formats::ids::RunId;
use plumbline_core::formats::notices::Notice;
use plumbline_core::platform::access::Role;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::DriftExt as _;
use super::evidence::refresh;
use super::fleet::{dispatch, fleet, scan, set_interval, summary, tick};
use super::reports::{apply, report, start};
use super::{CLEAN, DRIFTED, execute};

/// The verdict as one line. The summary must agree, before and after its stored evidence is refreshed.
async fn verdict(world: &WorkspaceFixture) -> String {
    let verdict = &report(world).await["verdict"];
    for _ in 0..2 {
        let all = Box::pin(summary(world)).await;
        assert_eq!(&all["by_workspace"][0]["verdict"], verdict);
        Box::pin(refresh(world)).await;
    }
    ["outcome", "code", "summary"].map(|field| verdict[field].as_str().unwrap()).join(" ")
}

async fn assert_verdict(world: &WorkspaceFixture, start: &str) {
    let verdict = verdict(world).await;
    assert!(verdict.starts_with(start), "{verdict}");
}

async fn advance(world: &mut WorkspaceFixture, hours: u64) {
    world.plane.advance(Duration::from_hours(hours)).await;
    world.token = world.plane.user(Role::Admin).await;
}

async fn call(world: &WorkspaceFixture, method: &str, path: &str, body: impl Into<Option<Value>>) -> Value {
    let path = format!("/api/v1/{path}");
    let (status, _, body) =
        world.plane.call_with(method, &path, world.token.as_str(), body, &[("if-match", "*")]).await;
    assert!(status.is_success(), "{method} {path}: {body}");
    body
}

async fn doubt(world: &WorkspaceFixture, run: &str) {
    let notice = Notice::warning("outdated_upstream_outputs", "The outputs of net are outdated.");
    let conn = world.plane.db().conn().await.unwrap();
    notices::add(&conn, RunId(run.parse().unwrap()), &[notice]).await.unwrap();
}

#[tokio::test]
async fn an_apply_is_not_a_check_and_both_age_while_checks_are_off() {
    let mut world = fleet(4, &["app"]).await;
    set_interval(&world, 0).await;
    assert_eq!(verdict(&world).await, "not_checked never_checked Never checked for drift.");

    let (run, executor) = world.applying().await;
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    advance(&mut world, 3).await;
    assert_eq!(
        verdict(&world).await,
        "not_checked matched_at_last_apply Matched at the last apply, 3 hours ago."
    );
    let examined = &report(&world).await["verdict"]["examined"];
    assert_eq!((&examined["by"], &examined["run_id"]), (&json!("apply"), &json!(run)));
    let all = summary(&world).await;
    assert_eq!(
        (&all["verdict"]["outcome"], &all["verdict"]["not_checked"]),
        (&json!("not_checked"), &json!(2))
    );
    let notice = all["verdict"]["schedule_notice"].as_str().unwrap();
    assert!(notice.contains("off for 2 of 2") && notice.contains("interval_hours=24"), "{notice}");

    let check = world.look(CLEAN).await;
    advance(&mut world, 47).await;
    assert_eq!(verdict(&world).await, "confirmed no_drift No drift in the last check, 47 hours ago.");
    let examined = &report(&world).await["verdict"]["examined"];
    assert_eq!((&examined["commit_sha"], &examined["state_serial"]), (&check["commit_sha"], &json!(1)));
    let (_, confirmed) = world.get("drift/summary?outcome=confirmed").await;
    assert_eq!(confirmed["by_workspace"].as_array().map(Vec::len), Some(1), "{confirmed}");
    assert_eq!(confirmed["workspaces_total"], 2);

    advance(&mut world, 25).await;
    let old = "not_checked too_old Not checked: scheduled drift checks are off. It last matched 3 days ago.";
    assert_eq!(verdict(&world).await, old);
    let released = report(&world).await;
    assert_eq!((&released["drift_status"], &released["stale_reason"]), (&json!("clean"), &Value::Null));
    set_interval(&world, 7 * 24).await;
    assert_verdict(&world, "confirmed").await;
    assert_eq!(summary(&world).await["verdict"]["schedule_notice"], Value::Null);

    world.look(DRIFTED).await;
    advance(&mut world, 30 * 24).await;
    assert_verdict(&world, "problem drifted Drift found 30 days ago: 1 modified. The result may be outdated")
        .await;
}

#[tokio::test]
async fn a_partial_apply_never_reads_as_a_match() {
    let world = fleet(4, &["app"]).await;
    for options in [json!({ "targets": ["a.b"] }), json!({ "refresh": false })] {
        world.look(CLEAN).await;
        let run = start(&world, json!({ "command": "apply", "options": options })).await;
        assert_eq!(FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
        apply(&world, &run).await;
        assert_verdict(&world, "not_checked stale Not checked: a run was applied after").await;
    }
}

#[tokio::test]
async fn a_new_state_variable_or_plan_with_changes_ends_a_confirmation() {
    let world = fleet(4, &["app"]).await;
    let ends_it = async |why: &str| {
        assert_verdict(&world, &format!("not_checked inputs_changed Not checked: {why}")).await;
        world.look(CLEAN).await;
        assert_verdict(&world, "confirmed").await;
    };
    let own = format!("workspaces/{}/variables", world.workspace);
    let set = call(&world, "POST", "variable-sets", json!({ "name": "shared" })).await;
    let set = format!("variable-sets/{}", set["id"].as_str().unwrap());
    let size = json!({ "key": "size", "value": "1" });
    world.look(CLEAN).await;

    call(&world, "POST", &format!("{set}/variables"), size.clone()).await;
    assert_verdict(&world, "confirmed").await;
    let attachment = format!("{set}/workspaces/{}", world.workspace);
    call(&world, "PUT", &attachment, None).await;
    ends_it("the variables have changed").await;
    let variable = format!("{own}/{}", call(&world, "POST", &own, size).await["id"].as_str().unwrap());
    ends_it("the variables have changed").await;
    for (method, path, body) in [
        ("PATCH", &variable, Some(json!({ "value": "2" }))),
        ("DELETE", &variable, None),
        ("DELETE", &attachment, None),
    ] {
        call(&world, method, path, body).await;
        ends_it("the variables have changed").await;
    }

    world.move_state(2).await;
    ends_it("the state has changed").await;

    for (run, expected) in [
        (json!({ "command": "plan", "branch": "feature" }), "confirmed"),
        (json!({ "command": "plan", "variables": [{ "key": "size", "value": "once" }] }), "confirmed"),
        (json!({ "command": "plan" }), "not_checked inputs_changed Not checked: a later plan has changes"),
    ] {
        start(&world, run).await;
        assert_eq!(FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
        assert_verdict(&world, expected).await;
    }
}

#[tokio::test]
async fn a_new_commit_ends_a_confirmation_unless_the_workspace_is_known_to_be_unaffected() {
    const LINKED: &str = r#"
        INSERT INTO repositories (id, business_unit_id, key, url, branches, synced_at)
        SELECT id, id, 'key', 'url', '{"main": {"commit": "other"}}', plumbline_now() FROM business_units;
        UPDATE workspaces SET repository_id = business_unit_id, linked_url = repo_url, path_checked_at = plumbline_now()"#;
    let changed = "not_checked inputs_changed Not checked: the branch has new commits";
    let world = fleet(4, &["app"]).await;
    execute(&world, LINKED).await;
    world.look(CLEAN).await;
    for (statement, expected) in [
        ("SELECT 'the last sync is older than the check'", "confirmed"),
        ("UPDATE repositories SET synced_at = plumbline_now()", changed),
        // No sync has seen the commit of the check, so equal fingerprints say nothing about it.
        ("UPDATE workspaces SET fingerprint = 'unchanged'", changed),
        ("UPDATE runs SET is_commit_unsynced = false", "confirmed"),
        ("UPDATE workspaces SET fingerprint = 'changed', path_checked_at = plumbline_now()", changed),
    ] {
        execute(&world, statement).await;
        assert_verdict(&world, expected).await;
    }
}

#[tokio::test]
async fn a_plan_that_is_in_doubt_can_find_drift_but_cannot_rule_it_out() {
    let world = fleet(4, &["app"]).await;
    let check = async |plan: &str| {
        let run = world.trigger("drift").await;
        let executor = FakeExecutor::start(&world.plane).await;
        doubt(&world, &run).await;
        assert_eq!(executor.plan(plan).await.0, StatusCode::NO_CONTENT);
    };
    let doubted = "not_checked stale Not checked: The outputs of net are outdated.";
    check(CLEAN).await;
    assert_eq!((verdict(&world).await.as_str(), world.drift().await.0.as_str()), (doubted, "unknown"));

    let (run, executor) = world.applying().await;
    doubt(&world, &run).await;
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    assert_eq!((verdict(&world).await.as_str(), world.drift().await.0.as_str()), (doubted, "unknown"));

    check(DRIFTED).await;
    assert_verdict(&world, "problem drifted").await;
    assert!(verdict(&world).await.ends_with("may be outdated: The outputs of net are outdated."));
}

#[tokio::test]
async fn a_skipped_or_cancelled_check_is_not_a_result_and_a_skipped_one_starts_later() {
    let world = fleet(4, &["app"]).await;
    set_interval(&world, 0).await;
    world.look(CLEAN).await;
    execute(&world, "UPDATE tfstates SET lock_id = 'l', lock_info = '{}'").await;

    let skipped = scan(&world).await["skipped_workspaces"].clone();
    assert_eq!((&skipped[0]["code"], &skipped[1]["code"]), (&json!("not_applied"), &json!("state_locked")));
    assert_verdict(&world, "not_checked skipped").await;
    assert!(!tick(&world).await);

    execute(&world, "UPDATE tfstates SET lock_id = NULL, lock_info = NULL").await;
    tick(&world).await;
    assert_eq!(dispatch(&world).await, ["app"]);
    assert_eq!(scan(&world).await["skipped_workspaces"][1]["code"], "already_running");
    let run = world.get("runs?command=drift").await.1["items"][0]["id"].clone();
    call(&world, "POST", &format!("runs/{}/cancel", run.as_str().unwrap()), json!({})).await;
    assert_verdict(&world, "not_checked stale Not checked: the latest drift check ended without a result")
        .await;
}

#[tokio::test]
async fn a_blocked_workspace_is_not_confirmed() {
    let world = fleet(4, &["app"]).await;
    world.look(CLEAN).await;
    assert_verdict(&world, "confirmed").await;
    execute(&world, "UPDATE workspaces SET blocked_at = plumbline_now(), blocked_reason = 'restored'").await;
    assert_verdict(&world, "not_checked stale Not checked: the workspace is blocked.").await;
}

#[tokio::test]
async fn a_new_installation_checks_daily_and_an_upgraded_one_keeps_its_default() {
    let world = fleet(4, &["app"]).await;
    let interval = async || world.get("integrations/drift").await.1["interval_hours"].clone();
    execute(&world, "UPDATE installation SET default_drift_interval_hours = 0").await;
    set_interval(&world, 12).await;
    assert_eq!(
        call(&world, "PUT", "integrations/drift", json!({ "interval_hours": null })).await["interval_hours"],
        0
    );
    assert_eq!((interval().await, tick(&world).await), (json!(0), false));

    execute(&world, "UPDATE installation SET default_drift_interval_hours = DEFAULT").await;
    assert_eq!((interval().await, tick(&world).await), (json!(24), true));
    assert_eq!(dispatch(&world).await, ["app"]);
}

#[tokio::test]
async fn the_untracked_count_is_known_only_where_an_account_was_scanned() {
    const SCOPE: &str = "
        UPDATE workspaces SET aws_account_id = '111111111111', region = 'us-east-1';
        UPDATE workspaces SET region = 'eu-west-1' WHERE name = 'app';
        INSERT INTO inventories (business_unit_id) SELECT id FROM business_units;
        INSERT INTO inventory_scopes (id, business_unit_id, source, account_id, region, is_keyless, interval_seconds)
        SELECT id, id, 'tagging_api', '111111111111', 'eu-west-1', false, 0 FROM business_units";
    let world = fleet(4, &["app"]).await;
    let known = async || {
        let all = summary(&world).await;
        [&all, &all["by_workspace"][0], &all["by_workspace"][1]].map(|one| one["is_untracked_known"] == true)
    };
    execute(&world, SCOPE).await;
    assert_eq!(known().await, [false; 3]);
    execute(&world, "UPDATE inventory_scopes SET scanned_at = plumbline_now()").await;
    assert_eq!(known().await, [true, true, false]);
    let key = world.scoped_key(&world.workspace).await;
    assert_eq!(world.read_as(&key, "drift/summary").await["is_untracked_known"], false);
    execute(&world, "UPDATE workspaces SET region = 'global'").await;
    assert_eq!(known().await, [false; 3]);
}
