//! The commands about gates and approvals.

use serde_json::{Value, json};

use super::Row;
use super::Scripts::{Get, Nothing};
use super::world::id;

pub(super) fn replies() -> Vec<(&'static str, u16, Value)> {
    let waiver = json!({ "id": id('L'), "gate": "scan", "rule": "CKV_1", "resource": null, "reason": "known",
        "expires_at": "2027-01-31T12:00:00Z" });
    let rule = json!({ "id": id('L'), "name": "two", "risk_min": "destroy", "approvers_min": 2, "not_author": true,
        "environment": "prod", "workspace_id": null,
        "window": { "days": ["mon", "tue"], "from": "09:00", "to": "17:00", "zone": "UTC" } });
    let with_team = json!({ "id": id('L'), "name": "two", "risk_min": "destroy", "approvers_min": 1, "not_author": false,
        "teams": ["dba"], "users": [], "approvers": [id('P')] });
    let finding = json!({ "rule": "CKV_1", "severity": "block", "message": "everybody reads it", "place": "main.tf:3" });
    let report = json!({ "gate": "scan", "mode": "enforce", "verdict": "violated", "findings": [finding],
        "findings_left_out": 4 });
    let state = json!({ "name": "two", "counted": 1, "needed": 2, "missing": "1 more approval required" });
    let entry = json!({ "rule": "CKV_1", "resource": "a.b", "reason": "known" });
    let change = json!({ "run_id": id('R'), "branch": "main", "pull_request_id": null, "accepted": [{ "rule": "CKV_1", "resource": "a.b" }],
        "not_acceptable": 0, "not_listed": 7 });
    vec![
        ("GET /workspaces/W/baseline", 200, json!({ "items": [entry] })),
        ("POST /workspaces/W/baseline", 200, change),
        ("DELETE /workspaces/W/baseline", 204, Value::Null),
        ("POST /gate-waivers", 201, waiver),
        ("DELETE /gate-waivers/L", 204, Value::Null),
        ("GET /approval-rules", 200, json!({ "items": [rule.clone()] })),
        ("POST /approval-rules", 201, rule),
        ("GET /approval-rules/L", 200, with_team.clone()),
        ("PATCH /approval-rules/L", 200, with_team),
        ("DELETE /approval-rules/L", 204, Value::Null),
        ("GET /runs/R/findings", 200, json!({ "items": [report] })),
        ("GET /runs/R/approvals", 200, json!({ "approvals": [{ "user_name": "Ada" }], "rules": [state] })),
    ]
}

pub(super) fn rows() -> Vec<Row> {
    vec![
        (
            "exception waive scan CKV_1 --reason known --workspace W",
            r#"POST /gate-waivers {"days":30,"gate":"scan","reason":"known","rule":"CKV_1","workspace_id":"W"}"#,
            Get("POST /gate-waivers"),
            "Waived CKV_1 until 2027-01-31, starting with the next plan.",
        ),
        (
            "exception baseline show W",
            "GET /workspaces/W/baseline",
            Get("GET /workspaces/W/baseline"),
            "RULE RESOURCE REASON\nCKV_1 a.b known",
        ),
        (
            "exception baseline accept W --reason known --yes",
            r#"POST /workspaces/W/baseline {"dry_run":false,"reason":"known","run_id":"R"}"#,
            Get("POST /workspaces/W/baseline"),
            "Accepted 1 finding, starting with the next plan.\n\
             Blocking findings that the run did not store: 7. Plan again, then accept again to add them.",
        ),
        (
            "exception baseline clear W --yes",
            "DELETE /workspaces/W/baseline",
            Nothing,
            "Cleared the baseline, starting with the next plan.",
        ),
        (
            "approval-rule list",
            "GET /approval-rules",
            Get("GET /approval-rules"),
            "ID NAME MIN RISK APPROVERS SCOPE WINDOW\nL two destroy 2, not the author prod mon,tue 09:00–17:00 UTC",
        ),
        (
            "approval-rule create two --risk destroy --approvers 2 --not-author",
            r#"POST /approval-rules {"approvers_min":2,"name":"two","not_author":true,"risk_min":"destroy"}"#,
            Get("POST /approval-rules"),
            "Created approval rule two, id L.",
        ),
        (
            "approval-rule update two --add-team sre --add-user ada@example.com --any-time",
            r#"PATCH /approval-rules/L {"teams":["dba","sre"],"users":["P"],"window":null}"#,
            Get("PATCH /approval-rules/L"),
            "Updated approval rule two, id L.",
        ),
        ("approval-rule delete two", "DELETE /approval-rules/L", Nothing, "Deleted the approval rule."),
        ("approval-rule delete L", "DELETE /approval-rules/L", Nothing, "Deleted the approval rule."),
        (
            "run findings R",
            "GET /runs/R/findings",
            Get("GET /runs/R/findings"),
            "GATE SEVERITY RULE LOCATION MESSAGE\nscan block CKV_1 main.tf:3 everybody reads it",
        ),
        (
            "run approvals R",
            "GET /runs/R/approvals",
            Get("GET /runs/R/approvals"),
            "RULE APPROVED MISSING\ntwo 1 of 2 1 more approval required\nApproved by Ada.",
        ),
    ]
}
