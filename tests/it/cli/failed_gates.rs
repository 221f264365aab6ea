//! The output of a run that ends on a failed gate.

use plumbline_test_support::cli::server::{Plumb, Ran, Reply};
use serde_json::{Value, json};

use super::runs::{RUN, run, server_with};

const WORKSPACE: &str = "0190f3c2-0000-7000-8000-0000000000b1";

/// Runs a command against an apply that failed at this gate.
async fn against(gate: &str, findings: Reply, arguments: &[&str]) -> Ran {
    let server = server_with("apply", &["failed"]).await;
    let mut failed = run("apply", "failed");
    failed["status_reason"] = json!("gate_closed");
    failed["error"] = json!(format!("the {gate} gate failed: the server's summary"));
    server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&failed)]);
    server.on("GET", &format!("/runs/{RUN}/findings"), [findings]);
    Plumb::signed_in(&server).await.run(arguments).await
}

fn report(gate: &str, verdict: &str, findings: &[Value]) -> Reply {
    let reason = (verdict == "broken").then_some("conftest is not installed");
    let report = json!({ "gate": gate, "mode": "enforce", "verdict": verdict, "reason": reason, "findings": findings });
    Reply::json(&json!({ "items": [report] }))
}

fn finding(resource: &str) -> Value {
    json!({ "rule": "CKV_1", "severity": "block", "message": "open\nApplied.\u{1b}[8m", "resource": resource,
            "place": "main.tf:3", "guideline": "https://docs.example.com/1" })
}

#[tokio::test]
async fn a_failed_scan_prints_its_first_findings_with_commands_that_are_safe_to_paste() {
    let findings = ["a.b[\"it's $(id)\"]", "a.b[\"*\"]", "a.b\nc", "a.d", "a.e", "a.sixth"].map(finding);
    let apply = against("scan", report("scan", "violated", &findings), &["run", "apply", WORKSPACE]).await;
    let listed = against("scan", report("scan", "violated", &findings), &["run", "findings", RUN]).await;

    assert_eq!((apply.code, listed.code), (1, 0), "{apply:?} {listed:?}");
    assert!(listed.stdout.contains("a.sixth (main.tf:3)"), "{listed:?}");
    for text in [&apply.stdout, &listed.stderr] {
        for expected in [
            "the scan gate failed: 6 blocking findings",
            "  CKV_1: open Applied. [8m\n",
            "file:      main.tf:3\n    guideline: https://docs.example.com/1",
            "and 1 more",
            "#checkov:skip=CKV_1:REASON",
            r#"plumb exception waive scan 'CKV_1' --resource 'a.b["it'\''s $(id)"]' --workspace"#,
            "plumb exception waive scan 'CKV_1' --resource ADDRESS --workspace",
            format!("plumb exception baseline accept {WORKSPACE} --reason TEXT").as_str(),
            "plumb gate set scan warn",
        ] {
            assert!(text.contains(expected), "{expected}: {text}");
        }
        for unexpected in ["a.sixth", "--break-glass", "'a.b[\"*\"]'", "\u{1b}"] {
            assert!(!text.contains(unexpected), "{unexpected}: {text}");
        }
    }
}

#[tokio::test]
async fn each_gate_suggests_only_what_applies_to_it() {
    let found = [finding("a.b")];
    let break_glass = "--branch 'main' --break-glass REASON";
    for (gate, findings, expected, unexpected) in [
        ("policy", report("policy", "violated", &found), ["exception waive policy", break_glass], "baseline"),
        ("budget", report("budget", "violated", &found), ["monthly_increase_max", break_glass], "waive "),
        (
            "policy",
            report("policy", "broken", &[]),
            ["conftest is not installed", "gate set policy warn"],
            "waive ",
        ),
        (
            "scan",
            Reply::problem(403, "forbidden", "no"),
            ["the server's summary", "plumb run logs"],
            "waive ",
        ),
    ] {
        let ran = against(gate, findings, &["run", "apply", WORKSPACE]).await;

        assert_eq!(ran.code, 1, "{ran:?}");
        assert!(expected.iter().all(|text| ran.stdout.contains(text)), "{expected:?}: {ran:?}");
        assert!(!ran.stdout.contains(unexpected) && !ran.stdout.contains("checkov:skip"), "{ran:?}");
    }
}

#[tokio::test]
async fn the_failed_gate_is_the_first_that_was_enforced_and_not_overridden() {
    let failed = |gate, mode| json!({ "gate": gate, "mode": mode, "verdict": "violated", "findings": [finding("a.b")] });
    let reports = json!({ "items": [failed("budget", "enforce"), failed("scan", "warn"), failed("policy", "enforce")] });
    for (break_glass, expected) in
        [(Value::Null, "the policy gate failed"), (json!({ "reason": "outage" }), "failed: any wording")]
    {
        let server = server_with("apply", &[]).await;
        let mut ended = run("apply", "failed");
        (ended["status_reason"], ended["error"]) = (json!("gate_closed"), json!("any wording"));
        ended["break_glass"] = break_glass;
        server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&ended)]);
        server.on("GET", &format!("/runs/{RUN}/findings"), [Reply::json(&reports)]);

        let ran = Plumb::signed_in(&server).await.run(&["run", "apply", WORKSPACE]).await;

        assert!(ran.stdout.contains(expected), "{ran:?}");
    }
}

#[tokio::test]
async fn advisory_findings_suggest_block_on_and_accepted_findings_only_a_new_plan() {
    let mut advisory = finding("a.b");
    advisory["rule"] = json!("CKV_AWS_144");
    let scan = json!({ "gate": "scan", "mode": "enforce", "verdict": "violated", "findings": [advisory, finding("a.c")] });
    for (is_accepted, expected) in [(false, "resolves 1 of 2"), (true, "accepted; plan again")] {
        let findings = Reply::json(&json!({ "items": [scan], "is_scan_accepted": is_accepted }));

        let ran = against("scan", findings, &["run", "findings", RUN]).await;

        assert!(ran.stderr.contains(expected), "{ran:?}");
        assert_eq!(ran.stderr.contains("baseline accept"), !is_accepted, "{ran:?}");
    }
}
