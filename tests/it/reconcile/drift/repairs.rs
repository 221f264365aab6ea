//! Drift repair, on plans that the real AWS provider made: when one starts, who approves it, and when repairing stops.

use std::time::Duration;

use http::{Method, StatusCode};
use plumbline_core::formats::plans::find_restoration;
use plumbline_core::platform::access::Role;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor, NO_CHANGES};
use plumbline_test_support::world::{WorkspaceFixture, post};
use serde_json::{Value, json};

use super::DriftExt as _;
use super::reports::{apply, report, start};
use super::{CLEAN, is, subscribe};

const RECORDED: &str = include_str!("../../../fixtures/plans/repairs/aws-6.json");
/// The commit that a fake executor reports unless its run is pinned.
const APPLIED: &str = "c0ffee0000000000000000000000000000000000";
const TAG: &str = r#"aws_sqs_queue.tags["changed"]"#;
const OTHER_TAG: &str = r#"aws_sqs_queue.tags["added"]"#;
const TIMEOUT: &str = r#"aws_sqs_queue.tags["timeout"]"#;
const DELETED: &str = r#"aws_sqs_queue.tags["deleted"]"#;
/// A change that is not drift.
const EDITED: &str = r#"aws_sqs_queue.variable["no-drift"]"#;

fn plan(addresses: &[&str]) -> String {
    let mut plan: Value = serde_json::from_str(RECORDED).unwrap();
    for name in ["resource_drift", "resource_changes"] {
        plan[name]
            .as_array_mut()
            .unwrap()
            .retain(|one| addresses.contains(&one["address"].as_str().unwrap()));
    }
    plan.to_string()
}

async fn applied() -> WorkspaceFixture {
    let world = WorkspaceFixture::new().await;
    apply(&world, &world.planned().await).await;
    world
}

/// Allows the tags of AWS resources in an environment. Returns the rule's ID.
async fn allow_tags(world: &WorkspaceFixture, environment: &str) -> String {
    let selector = json!({ "environments": [environment] });
    let rule = json!({ "name": environment, "selector": selector, "resource_types": ["aws_*"], "attributes": ["tags"] });
    let (status, rule) = world.post("drift-repair-rules", rule).await;
    assert_eq!(status, StatusCode::CREATED, "{rule}");
    rule["id"].as_str().unwrap().to_owned()
}

async fn allowed() -> WorkspaceFixture {
    let world = applied().await;
    allow_tags(&world, "dev").await;
    world
}

async fn repairs(world: &WorkspaceFixture) -> i64 {
    world.plane.count("SELECT count(*) FROM runs WHERE trigger_source = 'drift_repair'").await
}

async fn reasons(world: &WorkspaceFixture) -> Value {
    report(world).await["repair"]["reasons"].take()
}

/// Plans the queued repair, and returns the run.
async fn plan_repair(world: &WorkspaceFixture, plan: &str) -> Value {
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.bundle.source.commit.as_deref(), Some(APPLIED));
    let found = find_restoration(plan.as_bytes(), &|_| None).unwrap();
    assert_eq!(executor.call(Method::PUT, "plan/restoration", json!(found)).await.0, StatusCode::NO_CONTENT);
    assert_eq!(executor.plan(plan).await.0, StatusCode::NO_CONTENT);
    world.run(&executor.bundle.run_id.to_string()).await
}

/// Plans and applies the queued repair without a user, and returns the run as it was after its plan.
async fn finish_repair(world: &WorkspaceFixture, plan: &str) -> Value {
    let run = plan_repair(world, plan).await;
    assert_eq!(run["status"], "applying", "{run}");
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    run
}

async fn act(world: &WorkspaceFixture, action: &str) -> (StatusCode, Value) {
    world.post(&format!("drift/{}/{action}", world.workspace), json!({})).await
}

#[tokio::test]
async fn allowed_drift_is_repaired_at_the_applied_commit_and_only_a_check_clears_the_report() {
    let world = allowed().await;
    world.trigger("drift").await;
    let mut check = FakeExecutor::start(&world.plane).await;
    check.bundle.source.commit = Some("a".repeat(40));
    assert_eq!(check.plan(&plan(&[TAG, EDITED])).await.0, StatusCode::NO_CONTENT);

    let run = finish_repair(&world, &plan(&[TAG])).await;
    assert_eq!(run["automatic_approval"], json!({ "kind": "drift_repair", "rule": "dev" }));
    assert_eq!((&run["trigger_source"], &run["approved_by"]), (&json!("drift_repair"), &Value::Null));
    assert_eq!(world.drift().await, is("drifted", true, true));
    let requested = "SELECT count(*) FROM drift_reports WHERE requested_at IS NOT NULL";
    assert_eq!((world.plane.count(requested).await, world.live_tasks("scan_dispatch").await), (1, 1));
    let caught_up = "SELECT count(*) FROM runs WHERE trigger_source = 'drift_repair' AND is_caught_up(id)";
    assert_eq!(world.plane.count(caught_up).await, 0);
    world.look(CLEAN).await;
    assert_eq!(world.drift().await, is("clean", true, false));
}

#[tokio::test]
async fn drift_that_the_rules_do_not_cover_in_full_starts_no_run() {
    let world = applied().await;
    allow_tags(&world, "prod").await;
    world.look(&plan(&[TAG])).await;
    assert_eq!((repairs(&world).await, reasons(&world).await), (0, json!([])));

    allow_tags(&world, "dev").await;
    for (other, reason) in [
        (TIMEOUT, format!("no rule allows visibility_timeout_seconds of {TIMEOUT}")),
        (DELETED, format!("{DELETED} was deleted")),
        (EDITED, format!("{EDITED} would change too")),
    ] {
        world.look(&plan(&[TAG, other])).await;
        assert_eq!((repairs(&world).await, reasons(&world).await), (0, json!([reason])));
    }
}

#[tokio::test]
async fn a_workspace_that_is_in_use_or_not_at_a_known_commit_is_not_repaired() {
    let world = WorkspaceFixture::new().await;
    allow_tags(&world, "dev").await;
    let refused = async |reason: &str| {
        world.look(&plan(&[TAG])).await;
        let reasons = reasons(&world).await;
        assert!(repairs(&world).await == 0 && reasons[0].as_str().unwrap().contains(reason), "{reasons}");
    };
    refused("no applied commit is known").await;
    apply(&world, &world.planned().await).await;

    let newer = world.planned().await;
    refused(&format!("another run is active in the workspace (run {newer})")).await;
    assert_eq!(act(&world, "repair").await.0, StatusCode::UNPROCESSABLE_ENTITY);
    assert_eq!(world.status(&newer).await, "awaiting_approval");
    apply(&world, &newer).await;

    for (run, reason) in [
        (json!({ "command": "apply", "options": { "targets": ["a.b"] } }), "a targeted or refresh-only run"),
        (json!({ "command": "apply", "branch": "feature" }), "not from the tracked branch"),
        (
            json!({ "command": "apply", "variables": [{ "key": "size", "value": "once" }] }),
            "one-off variables",
        ),
    ] {
        let run = start(&world, run).await;
        assert_eq!(FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
        apply(&world, &run).await;
        refused(reason).await;
    }
    world.applying().await.1.fail("permanent", "denied").await;
    refused("an apply has failed").await;

    apply(&world, &world.planned().await).await;
    let lock =
        world.post(&format!("workspaces/{}/lock", world.workspace), json!({ "reason": "incident" })).await;
    assert!(lock.0.is_success(), "{}", lock.1);
    refused("the workspace is locked").await;
}

#[tokio::test]
async fn a_plan_that_does_more_than_the_rules_allow_waits_for_a_user_and_says_why() {
    let world = allowed().await;
    for (other, reason) in [
        (EDITED, format!("{EDITED} would change, but has not drifted")),
        (DELETED, format!("{DELETED} would be created")),
        (TIMEOUT, format!("no rule allows visibility_timeout_seconds of {TIMEOUT}")),
        (OTHER_TAG, format!("{OTHER_TAG} was not in the drift report")),
    ] {
        world.look(CLEAN).await;
        world.look(&plan(&[TAG])).await;
        let run = plan_repair(&world, &plan(&[TAG, other])).await;
        assert_eq!(run["status"], "awaiting_approval");
        assert_eq!(run["automatic_refusal"]["reasons"][0], reason);
        assert_eq!(reasons(&world).await, run["automatic_refusal"]["reasons"]);
        let cancel = format!("runs/{}/cancel", run["id"].as_str().unwrap());
        assert!(world.post(&cancel, json!({})).await.0.is_success());
    }
}

#[tokio::test]
async fn a_report_about_another_plan_a_lock_and_a_deleted_rule_each_need_a_user() {
    let world = applied().await;
    let rule = format!("/api/v1/drift-repair-rules/{}", allow_tags(&world, "dev").await);
    world.look(&plan(&[TAG])).await;
    let executor = FakeExecutor::start(&world.plane).await;
    let harmless = find_restoration(plan(&[TAG]).as_bytes(), &|_| None).unwrap();
    executor.call(Method::PUT, "plan/restoration", json!(harmless)).await;
    executor.plan(&plan(&[TAG, DELETED])).await;
    assert!(reasons(&world).await[0].as_str().unwrap().contains("did not report"));
    world.post(&format!("runs/{}/cancel", executor.bundle.run_id), json!({})).await;

    world.look(CLEAN).await;
    world.look(&plan(&[TAG])).await;
    world.post(&format!("workspaces/{}/lock", world.workspace), json!({ "reason": "incident" })).await;
    assert_eq!(world.plane.call("DELETE", &rule, world.token.as_str(), None).await.0, StatusCode::NO_CONTENT);
    let run = plan_repair(&world, &plan(&[TAG])).await;
    let expected = json!(["the workspace is locked", format!("no rule allows tags.team of {TAG}")]);
    assert_eq!((&run["status"], reasons(&world).await), (&json!("awaiting_approval"), expected));
}

#[tokio::test]
async fn a_repair_that_fails_or_changes_nothing_is_not_repeated_until_a_user_resumes() {
    let world = allowed().await;
    world.look(&plan(&[TAG])).await;
    FakeExecutor::start(&world.plane).await.fail("permanent", "denied").await;
    world.look(&plan(&[TAG])).await;
    let held_back = json!(["the last repair of this drift did not revert it"]);
    assert_eq!((repairs(&world).await, &reasons(&world).await), (1, &held_back));

    assert_eq!(act(&world, "resume").await.0, StatusCode::NO_CONTENT);
    world.look(&plan(&[TAG])).await;
    assert_eq!(plan_repair(&world, NO_CHANGES).await["status_reason"], "no_changes");
    world.look(&plan(&[TAG])).await;
    assert_eq!((repairs(&world).await, &reasons(&world).await), (2, &held_back));
}

#[tokio::test]
async fn an_empty_repair_says_so_and_holds_back_no_other_drift() {
    let other_tag = plan(&[TAG]).replace(r#""team""#, r#""stage""#);
    for later in [other_tag, plan(&[TAG, OTHER_TAG])] {
        let world = allowed().await;
        world.look(&plan(&[TAG])).await;
        let run = plan_repair(&world, NO_CHANGES).await;
        assert!(run["notices"].to_string().contains("drift_repair_empty"), "{run}");
        assert_eq!(report(&world).await["repair"]["last_run"]["is_empty"], true);
        world.look(&later).await;
        assert_eq!(repairs(&world).await, 2);
    }
}

#[tokio::test]
async fn changes_that_are_only_not_applied_cannot_be_repaired() {
    let world = allowed().await;
    world.look(&plan(&[EDITED])).await;
    let (status, problem) = act(&world, "repair").await;
    assert_eq!((status, repairs(&world).await), (StatusCode::UNPROCESSABLE_ENTITY, 0));
    assert!(problem.to_string().contains("need a normal apply"), "{problem}");
}

#[tokio::test]
async fn a_dependent_with_an_unknown_value_needs_a_user_and_the_report_says_why() {
    let world = allowed().await;
    let mut found: Value = serde_json::from_str(&plan(&[TAG])).unwrap();
    let policy = json!({ "address": "aws_iam_role_policy.p", "mode": "managed", "type": "aws_iam_role_policy", "change": {
        "actions": ["update"], "before": { "policy": "{}" }, "after": {}, "after_unknown": { "policy": true },
    } });
    found["resource_changes"].as_array_mut().unwrap().push(policy);
    world.look(&found.to_string()).await;
    let reasons = reasons(&world).await;
    let expected = "aws_iam_role_policy.p would be updated too, because it depends on";
    assert!(repairs(&world).await == 0 && reasons[0].as_str().unwrap().starts_with(expected), "{reasons}");
}

#[tokio::test]
async fn two_checks_at_once_start_one_repair() {
    let world = allowed().await;
    world.trigger("drift").await;
    world.trigger("drift").await;
    let (first, second) = (FakeExecutor::start(&world.plane).await, FakeExecutor::start(&world.plane).await);
    let drift = plan(&[TAG]);
    let (first, second) = tokio::join!(first.plan(&drift), second.plan(&drift));
    assert_eq!(
        (first.0, second.0, repairs(&world).await),
        (StatusCode::NO_CONTENT, StatusCode::NO_CONTENT, 1)
    );
}

#[tokio::test]
async fn drift_that_returns_twice_in_a_day_stops_repair_and_notifies_once() {
    let mut world = allowed().await;
    subscribe(&world, "drifted").await;
    // The first repair is too old to count, and the second is of another resource.
    for (address, hours_later) in [(TAG, 25), (OTHER_TAG, 0), (TAG, 23), (TAG, 0)] {
        world.look(&plan(&[address])).await;
        finish_repair(&world, &plan(&[address])).await;
        world.look(CLEAN).await;
        if hours_later > 0 {
            world.plane.advance(Duration::from_secs(hours_later * 3600)).await;
            world.token = world.plane.user(Role::Admin).await;
        }
    }
    for _ in 0..2 {
        world.look(&plan(&[TAG])).await;
    }
    let stopped = report(&world).await["repair"].take();
    let reason = format!("tags.team of {TAG} drifted again after 2 repairs in 24 hours");
    assert_eq!((&stopped["stopped"]["reason"], &stopped["can_resume"]), (&json!(reason), &json!(true)));
    let notified = "SELECT count(*) FROM tasks WHERE payload::text LIKE '%drift_repair_stopped%'";
    let audited = "SELECT count(*) FROM audit_entries WHERE action = 'drift.repair_stop'";
    let counts = (repairs(&world).await, world.plane.count(notified).await, world.plane.count(audited).await);
    assert_eq!(counts, (4, 1, 1));

    assert_eq!(act(&world, "resume").await.0, StatusCode::NO_CONTENT);
    world.look(&plan(&[TAG])).await;
    assert_eq!((repairs(&world).await, &report(&world).await["repair"]["stopped"]), (5, &Value::Null));
}

#[tokio::test]
async fn a_user_starts_one_repair_of_any_drift_and_approves_it() {
    let world = applied().await;
    assert_eq!(act(&world, "repair").await.0, StatusCode::UNPROCESSABLE_ENTITY, "there is no drift");
    world.applying().await.1.fail("permanent", "denied").await;
    world.look(&plan(&[TAG, DELETED])).await;
    allow_tags(&world, "dev").await;
    let (viewer, path) =
        (world.plane.user(Role::Viewer).await, format!("/api/v1/drift/{}/repair", world.workspace));
    assert_eq!(post(&world.plane, &viewer, &path, json!({})).await.0, StatusCode::FORBIDDEN);

    let (status, started) = act(&world, "repair").await;
    assert_eq!((status, &act(&world, "repair").await.1["id"]), (StatusCode::ACCEPTED, &started["id"]));
    let run = plan_repair(&world, &plan(&[TAG])).await;
    assert_eq!((&run["status"], &run["automatic_refusal"]), (&json!("awaiting_approval"), &Value::Null));
    let warned = "SELECT count(*) FROM runs WHERE notices::text LIKE '%may revert more than drift: an apply has failed%'";
    assert_eq!(world.plane.count(warned).await, 1);
    let id = run["id"].as_str().unwrap();
    apply(&world, id).await;
    assert_eq!(report(&world).await["repair"]["warning"], Value::Null);
    let (status, problem) = world.post(&format!("runs/{id}/repeat"), json!({})).await;
    assert!(problem.to_string().contains("plumb drift repair"), "{status}: {problem}");
}
