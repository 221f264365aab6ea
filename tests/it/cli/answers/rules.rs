//! `plumb rule` and `plumb exception`.

use serde_json::{Value, json};

use super::Row;
use super::Scripts::{Get, Nothing};
use super::world::id;

pub(super) fn replies() -> Vec<(&'static str, u16, Value)> {
    let gate = json!({ "kind": "gate", "id": null, "name": "scan", "summary": "It blocks.", "workspace_count": 5, "workspaces": [] });
    let rule = json!({ "kind": "approval_rule", "id": id('I'), "name": "two", "summary": "Two must approve.",
        "workspace_count": 5, "workspaces": ["a", "b", "c", "d", "e"] });
    let waiver = json!({ "id": id('L'), "kind": "waiver", "subject": "CKV_1", "reason": "known", "created_by_name": "Ada",
        "expires_at": "2027-01-31T12:00:00Z", "ends_soon": true });
    vec![
        ("GET /rules", 200, json!({ "items": [gate, rule] })),
        ("GET /exceptions", 200, json!({ "items": [waiver] })),
    ]
}

pub(super) fn rows() -> Vec<Row> {
    vec![
        (
            "rule list",
            "GET /rules",
            Get("GET /rules"),
            "KIND NAME WORKSPACES RULE\ngate scan all It blocks.\napproval-rule two a, b, c and 2 more Two must approve.",
        ),
        (
            "workspace list --status failed,drifted --locked --rule two --sort status",
            "GET /workspaces?status=failed%2Cdrifted&locked=true&rule=I&order=status",
            Get("GET /workspaces"),
            "ID NAME…",
        ),
        (
            "exception list -w W --kind accepted_warning",
            "GET /exceptions?workspace_id=W&kind=accepted_notice",
            Get("GET /exceptions"),
            "ID KIND WORKSPACE SUBJECT BY ENDS REASON\n00000092 waiver all CKV_1 Ada 2027-01-31 (soon) known",
        ),
        (
            "exception remove 00000092 --yes",
            "DELETE /gate-waivers/L",
            Nothing,
            "Removed the exception for CKV_1 in all workspaces.",
        ),
    ]
}
