//! `plumb policy test` and `plumb policy save`.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply};
use serde_json::json;

const ID: &str = "0190f3c2-0000-7000-8000-0000000000b1";
const PLAN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../fixtures/cases/files/saved/plan-utf16.json");
const POLICY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../fixtures/cases/files/saved/policy-bom.rego");

#[tokio::test]
async fn a_test_reads_windows_files_and_prints_errors_findings_and_warnings() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let task = |is_redacted: bool| {
        let result = json!({ "ok": false, "findings_total": 1, "plan_redacted": is_redacted,
            "errors": [{ "policy": "broken", "reason": "unexpected eof token" }],
            "findings": [{ "policy": "queues", "severity": "block", "message": "no queues" }],
            "warnings": [{ "policy": "old", "text": "no plan has input.tfplan" }] });
        Reply::json(&json!({ "id": ID, "kind": "policy_test", "status": "done", "result": result }))
    };
    server.on("POST", "/policies/test", [Reply::status(202, &json!({ "task_id": ID }))]);
    server.on("GET", &format!("/tasks/{ID}"), [task(false), task(true)]);

    let of_file = plumb.run(&["policy", "test", "--plan", PLAN, "--file", POLICY]).await;
    let of_run = plumb.run(&["policy", "test", "--run", ID]).await;

    assert_eq!(of_file.code, 1, "{of_file:?}");
    for line in ["broken: unexpected eof token", "no queues", "Warning: old: no plan has input.tfplan"] {
        assert!(of_file.stdout.contains(line), "{line}: {of_file:?}");
    }
    assert!(
        !of_file.stdout.contains("redacted plan") && of_run.stdout.contains("redacted plan"),
        "{of_run:?}"
    );
    let sent = server.asked("POST", "/policies/test").remove(0).body;
    assert_eq!(sent["plan_json"]["format_version"], "1.2");
    assert!(sent["rego"].as_str().unwrap().starts_with("package main\n"), "{sent}");
}

#[tokio::test]
async fn a_test_that_could_not_evaluate_a_policy_does_not_say_that_it_found_nothing() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let result = json!({ "ok": false, "errors": [{ "policy": "broken", "reason": "unexpected eof token" }] });
    let task = json!({ "id": ID, "kind": "policy_test", "status": "done", "result": result });
    server.on("POST", "/policies/test", [Reply::status(202, &json!({ "task_id": ID }))]);
    server.on("GET", &format!("/tasks/{ID}"), [Reply::json(&task)]);

    let ran = plumb.run(&["policy", "test", "--run", ID]).await;

    assert_eq!((ran.code, ran.stderr.trim()), (1, "The result is incomplete."), "{ran:?}");
}

#[tokio::test]
async fn save_stops_waiting_when_the_server_reports_why_validation_cannot_run() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let policy = |reason: Option<&str>| {
        json!({ "id": ID, "name": "queues", "version": 1, "severity": "block", "enabled": true,
            "check": { "status": "waiting", "reason": reason } })
    };
    server.on("GET", "/policies", [Reply::json(&json!({ "items": [] }))]);
    server.on("POST", "/policies", [Reply::status(201, &policy(None))]);
    server.on("GET", &format!("/policies/{ID}"), [Reply::json(&policy(Some("conftest is not installed")))]);

    let ran = plumb.run(&["policy", "save", "queues", POLICY]).await;

    assert_eq!(ran.code, 1, "{ran:?}");
    assert!(ran.stdout.contains("validation could not run: conftest is not installed"), "{ran:?}");
}

#[tokio::test]
async fn save_show_and_list_report_a_policy_that_runs_do_not_evaluate() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let off = json!({ "code": "gate_off", "warning": "The gate is off.", "remedy": "Turn it on." });
    let policy = json!({ "id": ID, "name": "queues", "version": 1, "version_in_use": 1, "severity": "block",
        "enabled": true, "check": { "status": "passed" }, "enforcement": off });
    let bundled = json!([{ "name": "bundled/tags", "description": "Tags", "severity": "block" }]);
    server.on("GET", "/policies", [Reply::json(&json!({ "items": [policy] }))]);
    server.on("GET", "/policies/gate", [Reply::json(&json!({ "enforcement": off, "bundled": bundled }))]);
    for method in ["GET", "PUT"] {
        server.on(method, &format!("/policies/{ID}"), [Reply::json(&policy)]);
    }

    let saved = plumb.run(&["policy", "save", "queues", POLICY]).await;
    let shown = plumb.run(&["policy", "show", "queues"]).await;
    let listed = plumb.run(&["policy", "list"]).await;

    for output in [&saved.stdout, &shown.stderr, &listed.stderr] {
        assert!(output.contains("Warning: The gate is off.\nTurn it on."), "{output}");
    }
    assert!(saved.code == 0 && saved.stderr.contains("unchanged"), "{saved:?}");
    assert!(listed.stdout.contains("bundled/tags"), "{listed:?}");
    assert_eq!(listed.stdout.matches("no (gate off)").count(), 2, "{listed:?}");
}
