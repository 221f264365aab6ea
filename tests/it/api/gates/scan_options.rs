//! `block_on` and `order`, and the findings of a plan that failed.

use easy_ext::ext;
use http::StatusCode;
use plumbline_core::delivery::gates::{GateKind, Severity};
use plumbline_core::delivery::runs::summarise;
use plumbline_test_support::api::auto_apply::auto_apply_rule;
use plumbline_test_support::api::gates::finding;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor, nonce, trade};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::{GatesExt as _, plan, saying};

#[ext(ScanOptionsExt)]
impl WorkspaceFixture {
    pub(crate) async fn enforce_scan(&self, block_on: &str, order: &str) {
        let (path, any) = ("/api/v1/integrations/checkov", [("if-match", "*")]);
        let body = json!({ "mode": "enforce", "block_on": block_on, "order": order });
        let answer = self.plane.call_with("PUT", path, self.token.as_str(), body, &any).await;
        assert_eq!(answer.0, StatusCode::OK, "{}", answer.2);
    }

    /// Starts the next executor, and returns it with its scan options.
    pub(crate) async fn start_scan(&self) -> (FakeExecutor<'_>, Value) {
        let executor = FakeExecutor::start(&self.plane).await;
        let (_, mut bundle) = trade(&self.plane, &executor.launch.ticket, &nonce(1)).await;
        (executor, bundle["scan"].take())
    }
}

#[tokio::test]
async fn a_plan_beside_a_failed_scan_is_shown_and_never_approved_even_after_its_findings_are_accepted() {
    let world = WorkspaceFixture::new().await;
    world.enforce_scan("all", "beside_plan").await;
    assert_eq!(world.post("auto-apply-rules", auto_apply_rule("all")).await.0, StatusCode::CREATED);
    let run = world.trigger("apply").await;
    let (executor, options) = world.start_scan().await;
    assert_eq!(options, json!({ "blocks_only_serious": false, "plans_when_blocked": true }));
    executor.pin().await;
    executor.upload_plan(ADDS_ONE).await;
    let gates = saying(&executor.bundle, GateKind::Scan, &Ok(vec![finding(Severity::Block)]));
    let done = executor.plan_done_with(ADDS_ONE, summarise(ADDS_ONE.as_bytes()).ok(), &gates).await;
    assert_eq!(done.0, StatusCode::NO_CONTENT, "{}", done.1);

    let shown = world.run(&run).await;
    assert_eq!((&shown["status_reason"], &shown["plan_summary"]["add"]), (&json!("gate_closed"), &json!(1)));
    let findings = format!("runs/{run}/findings");
    assert_eq!(world.get(&findings).await.1["is_scan_accepted"], Value::Null);
    world.post(&format!("workspaces/{}/baseline", world.workspace), json!({ "reason": "legacy" })).await;
    assert_eq!(world.get(&findings).await.1["is_scan_accepted"], true);
    assert_eq!(world.post(&format!("approvals/{run}/approve"), json!({})).await.0, StatusCode::CONFLICT);
    assert!(FakeExecutor::try_start(&world.plane).await.is_none());
}

#[tokio::test]
async fn a_waiting_plan_with_advisory_findings_cannot_be_approved_while_all_findings_block() {
    let world = WorkspaceFixture::new().await;
    world.enforce_scan("serious", "before_plan").await;
    let run = world.trigger("apply").await;
    let (executor, options) = world.start_scan().await;
    assert_eq!(options, json!({ "blocks_only_serious": true, "plans_when_blocked": false }));
    plan(&executor, GateKind::Scan, Ok(vec![finding(Severity::Warn)])).await;

    for (block_on, expected) in [("all", StatusCode::CONFLICT), ("serious", StatusCode::OK)] {
        world.enforce_scan(block_on, "before_plan").await;
        let (status, answer) = world.post(&format!("approvals/{run}/approve"), json!({})).await;
        assert_eq!(status, expected, "{answer}");
    }
}

#[tokio::test]
async fn the_scan_of_a_failed_plan_is_listed_but_is_no_gate_result() {
    let world = WorkspaceFixture::new().await;
    world.enforce_scan("all", "before_plan").await;
    let run = world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    let gates = saying(&executor.bundle, GateKind::Scan, &Ok(Vec::new()));
    executor.upload_gates(&gates).await;
    assert!(world.findings(&run).await.is_empty());

    executor.fail("permanent", "terraform plan exited with code 1").await;

    assert_eq!(world.findings(&run).await, gates);
    assert_eq!(world.run(&run).await["gates"], json!([]));
}
