//! A plan's notices say what the plan and its gates did not examine.

use http::StatusCode;
use plumbline_core::delivery::gates::{GateKind, GateMode, Severity};
use plumbline_core::delivery::runs::{notices, summarise};
use plumbline_test_support::api::gates::finding;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::json;

use super::{GatesExt as _, plan, saying};

const EMPTY: &str = r#"{"format_version":"1.2","resource_changes":[]}"#;

/// Each notice as `code: summary`.
async fn notices_of(world: &WorkspaceFixture, run: &str) -> Vec<String> {
    let conn = world.plane.db().conn().await.unwrap();
    let found = notices::of(&conn, run.parse::<uuid::Uuid>().unwrap().into()).await.unwrap();
    found.iter().map(|notice| format!("{}: {}", notice.code, notice.summary)).collect()
}

#[tokio::test]
async fn an_empty_plan_says_what_it_did_not_compare_and_any_plan_what_its_counts_leave_out() {
    let world = WorkspaceFixture::new().await;
    let with = |field: &str| EMPTY.replace("[]", &format!("[],{field}"));
    let targeted = json!({ "targets": ["terraform_data.a"] });
    for (options, plan, expected) in [
        (json!({}), EMPTY.to_owned(), None),
        (targeted.clone(), ADDS_ONE.to_owned(), None),
        (targeted.clone(), EMPTY.to_owned(), Some("partial_plan: Only the targeted")),
        (targeted, with(r#""complete":false"#), Some("partial_plan: Only the targeted")),
        (json!({ "refresh": false }), EMPTY.to_owned(), Some("partial_plan: This plan skipped the refresh")),
        (json!({ "refresh_only": true }), EMPTY.to_owned(), Some("partial_plan: This refresh-only plan")),
        (json!({}), with(DEFERRED), Some("partial_plan: The plan is incomplete")),
        (json!({}), with(INVOKED), Some("uncounted_changes")),
    ] {
        let body = json!({ "workspace_id": world.workspace, "command": "plan", "options": options });
        let (_, run) = world.post("runs", body).await;
        assert_eq!(FakeExecutor::start(&world.plane).await.plan(&plan).await.0, StatusCode::NO_CONTENT);
        let found = notices_of(&world, run["id"].as_str().unwrap()).await;
        assert_eq!(found.len(), usize::from(expected.is_some()), "{options} {plan}: {found:?}");
        assert!(expected.is_none_or(|start| found[0].starts_with(start)), "{found:?}");
    }
}

const DEFERRED: &str = r#""deferred_changes":[{"reason":"provider_config_unknown",
    "resource_change":{"address":"a.b","mode":"managed","change":{"actions":["create"]}}}]"#;
const INVOKED: &str = r#""action_invocations":[{"address":"action.a.b","type":"a","name":"b"}]"#;

#[tokio::test]
async fn a_gate_that_did_not_complete_and_a_policy_without_a_valid_version_are_notices() {
    let world = WorkspaceFixture::new().await;
    let planned = async |looked| {
        let run = world.trigger("plan").await;
        plan(&FakeExecutor::start(&world.plane).await, GateKind::Policy, looked).await;
        notices_of(&world, &run).await
    };
    world.set_gate(GateKind::Policy, GateMode::Warn).await;
    assert_eq!(planned(Ok(Vec::new())).await, [""; 0]);
    let incomplete = planned(Err("it was killed".to_owned())).await;
    assert_eq!(incomplete, ["gate_incomplete: The policy gate did not complete its check"]);

    let (status, saved) = world.post("policies", json!({ "name": "tags", "rego": "package main" })).await;
    assert_eq!(status, StatusCode::CREATED, "{saved}");
    world
        .run_sql("UPDATE policy_versions SET check_status = 'refused', severity = 'warn', check_reason = 'x'")
        .await;
    let left_out = planned(Ok(Vec::new())).await;
    assert_eq!(left_out, ["policy_not_applied: Policy tags checked nothing: it has no valid version"]);
    world.set_gate(GateKind::Policy, GateMode::Enforce).await;
    assert_eq!(planned(Ok(vec![finding(Severity::Block)])).await, left_out);
    assert_eq!(planned(Err("it was killed".to_owned())).await, left_out);
    world.set_gate(GateKind::Policy, GateMode::Off).await;
    assert_eq!(planned(Ok(Vec::new())).await, [""; 0]);
}

#[tokio::test]
async fn the_executor_gets_a_placeholder_for_a_blocking_policy_without_a_valid_version() {
    let world = WorkspaceFixture::new().await;
    world.set_gate(GateKind::Policy, GateMode::Enforce).await;
    for severity in ["block", "warn"] {
        let policy = json!({ "name": severity, "severity": severity, "rego": "package main" });
        assert_eq!(world.post("policies", policy).await.0, StatusCode::CREATED);
    }
    world.run_sql("UPDATE policy_versions SET check_status = 'refused', check_reason = 'no rules'").await;
    world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    let own = executor.bundle.gates.policies.own.iter().map(|policy| (&*policy.name, &*policy.rego));
    assert_eq!(Vec::from_iter(own), [("block", "package no_valid_version\n")]);
}

#[tokio::test]
async fn a_scan_that_an_old_executor_passed_without_running_it_is_not_checked() {
    let world = WorkspaceFixture::new().await;
    for (mode, status) in [(GateMode::Warn, "planned"), (GateMode::Enforce, "failed")] {
        world.set_gate(GateKind::Scan, mode).await;
        let run = world.trigger("plan").await;
        let executor = FakeExecutor::start(&world.plane).await;
        executor.pin().await;
        executor.upload_plan(ADDS_ONE).await;
        let mut gates = saying(&executor.bundle, GateKind::Scan, &Ok(Vec::new()));
        gates[0].result.reason = Some("scans do not apply to Helm charts".into());
        let summary = summarise(ADDS_ONE.as_bytes()).ok();
        assert_eq!(executor.plan_done_with(ADDS_ONE, summary, &gates).await.0, StatusCode::NO_CONTENT);

        let shown = world.run(&run).await;
        assert_eq!([&shown["status"], &shown["gates"][0]["verdict"]], [status, "broken"], "{shown}");
        assert_eq!(json!(world.findings(&run).await[0].result), shown["gates"][0]);
        if mode == GateMode::Warn {
            let notice = "gate_incomplete: The scan gate did not complete its check";
            assert_eq!(notices_of(&world, &run).await, [notice]);
        } else {
            assert!(shown["error"].as_str().unwrap().contains("too old"), "{shown}");
        }

        // As a server up to 0.2.0 stored it.
        let stored = json!([gates[0].result]);
        world.run_sql(&format!("UPDATE runs SET gate_results = '{stored}' WHERE id = '{run}'")).await;
        let scan = world.run(&run).await["gates"][0].take();
        assert_eq!([&scan["mode"], &scan["verdict"]], ["warn", "broken"]);
    }
}
