//! Auto-apply rules and the runs that Git starts.

use std::time::Duration;

use chrono::{DateTime, Utc};
use http::StatusCode;
use plumbline_test_support::api::auto_apply::auto_apply_rule;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor, claim_and_prepare, nonce, trade};
use plumbline_test_support::forges::{Host as _, MAIN};
use serde_json::{Value, json};

use super::harness::{Flow, assert_says, run_path};

async fn covered() -> Flow {
    let flow = Flow::github().await;
    flow.ok("POST", "auto-apply-rules", auto_apply_rule("dev")).await;
    flow
}

#[tokio::test]
async fn pushes_are_applied_in_dependency_order_until_a_plan_exceeds_the_limit() {
    let flow = covered().await;
    flow.configure("app", json!({ "depends_on": [flow.workspaces["net"]] })).await;
    for path in ["app/web.tf", "net/vpc.tf"] {
        flow.push(MAIN, path, 1).await;
    }
    flow.settle().await;
    assert_eq!(flow.applied(), ["net/vpc.tf=1", "app/web.tf=1"]);
    assert_eq!(flow.get(&run_path(&flow.latest("app").await)).await["automatic_approval"]["rule"], "dev");

    flow.push(MAIN, "net/vpc.tf", 2).await;
    flow.settle().await;
    let run = flow.get(&run_path(&flow.latest("net").await)).await;
    assert_eq!(run["status"], "awaiting_approval");
    assert_says(&run["automatic_refusal"], "risk is in_place");
}

#[tokio::test]
async fn a_push_during_the_plan_needs_a_user_only_if_it_changes_the_workspace() {
    let flow = covered().await;
    for (name, pushed, expected) in
        [("app", "README.md", "applying"), ("db", "db/users.tf", "awaiting_approval")]
    {
        let path = flow.trigger(name, "apply").await;
        let mut executor = Box::pin(FakeExecutor::start(&flow.plane)).await;
        executor.bundle.source.commit = Some(flow.forge.tip(MAIN).await);
        executor.pin().await;
        flow.push(MAIN, pushed, 1).await;
        flow.receive().await;
        assert_eq!(executor.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);

        let run = flow.get(&path).await;
        assert_eq!(run["status"], expected, "{run}");
        let is_outdated = run["automatic_refusal"]["reasons"] == json!(["the branch has a newer commit"]);
        assert_eq!(is_outdated, name == "db", "{run}");
        flow.ok("POST", &format!("{path}/cancel"), json!({})).await;
    }
}

#[tokio::test]
async fn a_rejected_pull_request_needs_a_user_after_its_merge_even_if_its_own_run_is_cancelled() {
    let flow = covered().await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    let plan = flow.latest("net").await["id"].take();
    flow.ok("POST", &format!("approvals/{}/reject", plan.as_str().unwrap()), json!({})).await;
    flow.merge(number).await;
    assert_eq!(flow.last("net").await, "push apply awaiting_approval");

    flow.ok("POST", &format!("{}/cancel", run_path(&flow.latest("net").await)), json!({})).await;
    flow.push(MAIN, "net/dns.tf", 1).await;
    flow.settle().await;
    let review = flow.get(&format!("{}/review", run_path(&flow.latest("net").await))).await;
    assert_eq!((flow.applied().len(), &review["undoes"][0]["run_id"]), (0, &plan), "{review}");

    flow.approve("net").await;
    flow.settle().await;
    flow.push(MAIN, "net/nat.tf", 1).await;
    flow.settle().await;
    assert_eq!(flow.applied(), ["net/dns.tf=1", "net/vpc.tf=1", "net/nat.tf=1"]);
}

#[tokio::test]
async fn a_held_push_run_does_not_undo_a_newer_commit_that_a_user_applied_before_its_sync() {
    let flow = Flow::github().await;
    let rule = json!({ "name": "app", "selector": { "names": ["app"] }, "max_risk": "destroy" });
    flow.ok("POST", "auto-apply-rules", rule).await;
    flow.configure("app", json!({ "depends_on": [flow.workspaces["net"]] })).await;
    for path in ["app/web.tf", "net/vpc.tf"] {
        flow.push(MAIN, path, 1).await;
    }
    flow.settle().await;

    flow.push(MAIN, "app/web.tf", 2).await;
    flow.trigger("app", "apply").await;
    flow.drain().await;
    flow.approve("net").await;
    flow.drain().await;
    assert_eq!(flow.applied(), ["app/web.tf=2", "net/vpc.tf=1"]);
    assert!(flow.history("app").await.iter().any(|run| run.ends_with("awaiting_approval")));
}

#[tokio::test]
async fn a_dependent_needs_a_user_after_its_release_or_a_failed_upstream_hook() {
    const FAIL_HOOK: &str = r#"
        WITH step AS (
            UPDATE run_steps SET notices = '{"notices": [{"code": "post_apply_failed", "severity": "error", "summary": "x", "count": 1}],
                                             "notices_omitted": 0}'
            WHERE name = 'After Apply' AND run_id IN (SELECT id FROM runs WHERE status = 'applied') RETURNING run_id)
        SELECT count(*) FROM step"#;
    let flow = Flow::github().await;
    let rule = json!({ "name": "app", "selector": { "names": ["app"] }, "max_risk": "destroy" });
    flow.ok("POST", "auto-apply-rules", rule).await;
    flow.configure("app", json!({ "depends_on": [flow.workspaces["net"]] })).await;
    for path in ["app/web.tf", "net/vpc.tf"] {
        flow.push(MAIN, path, 1).await;
    }
    flow.settle().await;
    let released = run_path(&flow.latest("app").await);
    flow.ok("POST", &format!("{released}/release"), json!({})).await;
    flow.settle().await;
    assert_says(&flow.get(&released).await["automatic_refusal"], "released ahead of an upstream");

    flow.approve("net").await;
    flow.settle().await;
    assert_eq!(flow.count(FAIL_HOOK).await, 1);
    flow.push(MAIN, "app/web.tf", 2).await;
    flow.settle().await;
    let run = flow.latest("app").await;
    assert_eq!(run["status"], "awaiting_approval");
    assert_says(
        &flow.get(&format!("{}/review", run_path(&run))).await["undoes"],
        "failed a check after its apply",
    );
}

const UNTIL_OPEN: Duration = Duration::from_secs(5 * 60);

/// A rule whose window is open every day for as long as it first stays closed.
async fn add_timed_rule(flow: &Flow, name: &str, closed_for: Duration) -> String {
    let seconds = flow.count("SELECT extract(epoch FROM plumbline_now())::bigint").await;
    let now = DateTime::<Utc>::from_timestamp(seconds, 0).unwrap();
    let [from, to] = [1, 2].map(|times| (now + closed_for * times).format("%H:%M").to_string());
    let days = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
    let mut rule = auto_apply_rule(name);
    (rule["window"], rule["max_changes"]) =
        (json!({ "days": days, "from": from, "to": to, "zone": "UTC" }), json!(5));
    let created = flow.ok("POST", "auto-apply-rules", rule).await;
    assert_eq!(created["max_changes"], 5);
    format!("auto-apply-rules/{}", created["id"].as_str().unwrap())
}

async fn push_and_hold(flow: &Flow, path: &str) -> Value {
    flow.push(MAIN, path, 1).await;
    flow.settle().await;
    let run = flow.get(&run_path(&flow.latest("app").await)).await;
    assert_eq!([&run["status"], &run["waiting_code"]], ["applying", "window"], "{run}");
    assert!(flow.applied().is_empty());
    run
}

#[tokio::test]
async fn pushes_wait_for_the_earliest_window_of_their_rules_and_the_newest_is_applied() {
    let flow = Flow::github().await;
    add_timed_rule(&flow, "a later one", UNTIL_OPEN * 10).await;
    add_timed_rule(&flow, "office", UNTIL_OPEN).await;
    let first = push_and_hold(&flow, "app/web.tf").await;
    assert_says(&first["waiting"]["reason"], "the time window of auto-apply rule");
    assert_eq!(first["automatic_approval"]["rule"], "office");
    flow.push(MAIN, "app/api.tf", 1).await;
    flow.settle().await;
    flow.sweep_after(Duration::ZERO).await;
    flow.settle().await;
    assert_eq!(flow.history("app").await, ["push apply superseded", "push apply applying"]);

    flow.sweep_after(UNTIL_OPEN).await;
    flow.settle().await;

    assert_eq!(flow.last("app").await, "push apply applied");
}

#[tokio::test]
async fn an_apply_that_misses_its_rules_window_waits_until_the_window_is_removed() {
    let flow = Flow::github().await;
    let rule = add_timed_rule(&flow, "office", UNTIL_OPEN).await;
    push_and_hold(&flow, "app/web.tf").await;
    flow.plane.advance(UNTIL_OPEN * 2).await;
    let (_, launch) = claim_and_prepare(&flow.plane).await.unwrap();
    assert!(trade(&flow.plane, &launch.ticket, &nonce(1)).await.0.is_client_error());
    assert_eq!(flow.get(&run_path(&flow.latest("app").await)).await["waiting_code"], "window");

    assert_eq!(flow.ok("PATCH", &rule, json!({ "window": null })).await["max_changes"], 5);
    flow.sweep_after(Duration::ZERO).await;
    flow.settle().await;

    assert_eq!(flow.applied(), ["app/web.tf=1"]);
}

#[tokio::test]
async fn outside_a_rules_window_a_user_can_still_apply() {
    let flow = Flow::github().await;
    add_timed_rule(&flow, "office", UNTIL_OPEN).await;
    let held = push_and_hold(&flow, "app/web.tf").await;
    flow.ok("POST", &format!("{}/cancel", run_path(&held)), json!({})).await;

    let path = flow.trigger("app", "apply").await;
    flow.settle().await;

    assert_says(&flow.get(&path).await["automatic_refusal"], "time window is closed");
    flow.approve("app").await;
    flow.settle().await;
    assert_eq!(flow.applied(), ["app/web.tf=1"]);
}
