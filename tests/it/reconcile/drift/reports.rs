//! Drift reports: their findings, what is notified, and what an apply does to them.

use http::{Method, StatusCode};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::plans::summarise;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor, plan_file};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::{CLEAN, DriftExt as _, execute, is, subscribe};

/// A plan that reverts outside changes, each an address with `update` or `delete`.
fn drifted(changes: &[(&str, &str)]) -> String {
    let entry = |address: &str, action: &str, before: &Value, after: &Value| {
        json!({ "address": address, "mode": "managed", "type": "a", "change": {
            "actions": [action], "before": before, "after": after, "before_sensitive": {}, "after_sensitive": {},
        } })
    };
    let (recorded, mut drift, mut planned) = (json!({ "size": "as-applied" }), Vec::new(), Vec::new());
    for &(address, action) in changes {
        let (live, remedy) = if action == "delete" {
            (Value::Null, "create")
        } else {
            (json!({ "size": "by-hand" }), "update")
        };
        drift.push(entry(address, action, &recorded, &live));
        planned.push(entry(address, remedy, &live, &recorded));
    }
    json!({ "format_version": "1.2", "resource_drift": drift, "resource_changes": planned }).to_string()
}

pub(super) async fn report(world: &WorkspaceFixture) -> Value {
    let (status, report) = world.get(&format!("drift/{}", world.workspace)).await;
    assert_eq!(status, StatusCode::OK, "{report}");
    report
}

/// The new resources of each notification, oldest first.
async fn notified(world: &WorkspaceFixture) -> Vec<Value> {
    let sql = "SELECT payload #> '{notice,drift,new_resources}' FROM tasks WHERE kind = 'notification' ORDER BY created_at";
    let conn = world.plane.db().conn().await.unwrap();
    conn.query(sql, &[]).await.unwrap().iter().map(|row| row.get(0)).collect()
}

pub(super) async fn start(world: &WorkspaceFixture, mut run: Value) -> String {
    run["workspace_id"] = json!(world.workspace);
    let (status, run) = world.post("runs", run).await;
    assert_eq!(status, StatusCode::CREATED, "{run}");
    run["id"].as_str().unwrap().to_owned()
}

pub(super) async fn apply(world: &WorkspaceFixture, run: &str) {
    assert_eq!(world.post(&format!("approvals/{run}/approve"), json!({})).await.0, StatusCode::OK);
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
}

#[tokio::test]
async fn a_report_lists_findings_without_values_and_only_new_drift_is_notified() {
    let world = WorkspaceFixture::new().await;
    subscribe(&world, "drifted").await;
    world.look(&drifted(&[("a.one", "update")])).await;
    let first = report(&world).await;
    let run = world.look(&drifted(&[("a.one", "update"), ("a.two", "update")])).await;
    let second = report(&world).await;
    assert_eq!(second["counts"], json!({ "modified": 2, "deleted": 0, "mismatch": 0, "untracked": 0 }));
    assert_eq!((&second["run_id"], &second["has_drift"]), (&run["id"], &json!(true)));
    assert_eq!(second["resources"][0], first["resources"][0], "it keeps the time of its detection");
    assert!(!second.to_string().contains("by-hand"), "{second}");
    world.look(&drifted(&[("a.two", "update")])).await;
    world.look(&drifted(&[("a.two", "delete")])).await;
    let modified =
        |address: &str| json!([{ "address": address, "drift_type": "modified", "attributes": ["size"] }]);
    let deleted = json!([{ "address": "a.two", "drift_type": "deleted", "attributes": [] }]);
    assert_eq!(notified(&world).await, [modified("a.one"), modified("a.two"), deleted]);

    let last = report(&world).await;
    start(&world, json!({ "command": "drift", "branch": "feature" })).await;
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(CLEAN).await.0, StatusCode::NO_CONTENT);
    assert_eq!(report(&world).await, last, "another branch");
    world.look(&CLEAN.replace(r#""complete":true"#, r#""complete":false"#)).await;
    let stale = report(&world).await;
    assert_eq!((&stale["resources"], world.drift().await), (&last["resources"], is("drifted", true, true)));
    assert_eq!(stale["stale_reason"], "the plan of the latest drift check was incomplete or unreadable");

    assert_eq!(world.look(ADDS_ONE).await["has_changes"], json!(true));
    assert_eq!(report(&world).await["resources"][0]["drift_type"], "mismatch");
}

#[tokio::test]
async fn drift_from_an_earlier_release_or_executor_has_a_truncated_report_and_is_not_notified_again() {
    let world = WorkspaceFixture::new().await;
    subscribe(&world, "drifted").await;
    execute(&world, "UPDATE workspaces SET drift_status = 'drifted', drift_checked_at = plumbline_now()")
        .await;
    let earlier = report(&world).await;
    assert_eq!((&earlier["has_drift"], &earlier["is_truncated"]), (&json!(true), &json!(true)), "{earlier}");

    let (plan, run) = (drifted(&[("a.one", "update")]), world.trigger("drift").await);
    let executor = FakeExecutor::start(&world.plane).await;
    executor.pin().await;
    executor.upload_plan(&plan).await;
    let done = json!({
        "plan_sha256": Sha256Digest::of(plan_file(&run).as_bytes()), "plan_json_sha256": Sha256Digest::of(plan.as_bytes()),
        "summary": summarise(plan.as_bytes()).unwrap(),
    });
    let mut inconsistent = done.clone();
    inconsistent["drift"] =
        json!({ "modified": 1, "deleted": 0, "mismatch": 0, "findings": [], "is_truncated": false });
    for (body, expected) in [(inconsistent, StatusCode::UNPROCESSABLE_ENTITY), (done, StatusCode::NO_CONTENT)]
    {
        let (status, answer) = executor.call(Method::POST, "plan/result", body).await;
        assert_eq!(status, expected, "{answer}");
    }
    let counted = report(&world).await;
    assert_eq!((&counted["counts"]["modified"], &counted["is_truncated"]), (&json!(1), &json!(true)));
    world.look(&plan).await;
    assert_eq!((&report(&world).await["is_truncated"], world.messages().await), (&json!(false), 0));
}

#[tokio::test]
async fn a_full_apply_clears_the_report_unless_drift_was_found_after_its_plan_began() {
    let world = WorkspaceFixture::new().await;
    world.look(&drifted(&[("a.one", "update")])).await;
    for partial in [
        json!({ "command": "apply", "options": { "targets": ["a.b"] } }),
        json!({ "command": "apply", "options": { "refresh": false } }),
        json!({ "command": "apply", "options": { "refresh_only": true } }),
        json!({ "command": "apply", "branch": "feature" }),
        json!({ "command": "apply", "variables": [{ "key": "size", "value": "once" }] }),
    ] {
        let run = start(&world, partial.clone()).await;
        assert_eq!(FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
        apply(&world, &run).await;
        assert_eq!(world.drift().await, is("drifted", true, true), "{partial}");
    }

    let run = world.planned().await;
    world.look(&drifted(&[("a.one", "update"), ("a.later", "update")])).await;
    apply(&world, &run).await;
    assert_eq!(world.drift().await, is("drifted", true, true), "its plan did not see a.later");

    let (run, applying) = world.applying().await;
    world.trigger("drift").await;
    let overlapping = FakeExecutor::start(&world.plane).await;
    assert_eq!(applying.apply_done().await.0, StatusCode::NO_CONTENT);
    assert_eq!(overlapping.plan(&drifted(&[("a.one", "update")])).await.0, StatusCode::NO_CONTENT);
    let cleared = report(&world).await;
    assert_eq!((&cleared["resources"], world.drift().await), (&json!([]), is("clean", true, false)));
    assert_eq!(cleared["checked_at"], world.run(&run).await["planned_at"]);
}

#[tokio::test]
async fn only_a_check_of_the_tracked_code_replaces_the_report_and_an_edit_makes_it_stale() {
    let world = WorkspaceFixture::new().await;
    world.look(&drifted(&[("a.one", "update")])).await;
    for other in [
        json!({ "command": "drift", "options": { "refresh_only": true } }),
        json!({ "command": "drift", "variables": [{ "key": "size", "value": "once" }] }),
    ] {
        start(&world, other.clone()).await;
        assert_eq!(FakeExecutor::start(&world.plane).await.plan(CLEAN).await.0, StatusCode::NO_CONTENT);
        assert_eq!(world.drift().await, is("drifted", true, false), "{other}");
    }
    let (path, change) =
        (format!("/api/v1/workspaces/{}", world.workspace), json!({ "repo_ref": "release" }));
    let edited =
        world.plane.call_with("PUT", &path, world.token.as_str(), change, &[("if-match", "*")]).await;
    assert_eq!(edited.0, StatusCode::OK, "{}", edited.2);
    assert!(report(&world).await["stale_reason"].as_str().unwrap().contains("edited"));
}
