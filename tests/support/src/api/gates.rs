//! Waivers, approval rules and failed gates.

use http::{Method, StatusCode};
use plumbline_core::delivery::gates::{Finding, GateKind, GateMode, GateReport, Severity, conclude};
use serde_json::{Value, json};

use crate::executors::FakeExecutor;

/// A waiver that can be made.
pub fn waiver(rule: &str) -> Value {
    json!({ "gate": "scan", "rule": rule, "reason": "until the migration", "days": 30 })
}

/// A rule that wants two people.
pub fn approval_rule(name: &str) -> Value {
    json!({ "name": name, "risk_min": "no_op", "approvers_min": 2 })
}

/// Ends the executor's run with one blocking scan finding, whatever the gate's mode.
pub async fn fail_scan(executor: &FakeExecutor<'_>) {
    let scan = conclude(GateKind::Scan, GateMode::Enforce, Ok(vec![finding(Severity::Block)]));
    stop_at(executor, scan).await;
}

pub async fn stop_at(executor: &FakeExecutor<'_>, report: GateReport) {
    let (results, sha256) = executor.upload_gates(&[report]).await;
    let blocked = json!({ "gates": results, "gates_sha256": sha256 });
    let (status, answer) = executor.call(Method::POST, "plan/blocked", blocked).await;
    assert_eq!(status, StatusCode::NO_CONTENT, "{answer}");
}

pub fn finding(severity: Severity) -> Finding {
    Finding {
        rule: "CKV_AWS_20".into(),
        severity,
        message: "everybody can read the bucket".into(),
        resource: Some("aws_s3_bucket.logs".into()),
        place: Some("main.tf:3".into()),
        guideline: None,
        waived: None,
    }
}
