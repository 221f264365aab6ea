//! What concerns the whole installation: its record, its root key.

use serde_json::{Value, json};

use super::Row;
use super::Scripts::{Bytes, Get};

pub(super) fn rows() -> Vec<Row> {
    vec![
        (
            "audit list --workspace W --run R --action run.approve",
            "GET /audit?workspace_id=W&run_id=R&action=run.approve",
            Get("GET /audit"),
            "SEQ WHEN ACTION RESOURCE BY\n7 - run.approve run R U",
        ),
        (
            "audit verify",
            "GET /audit/verify?limit=10000",
            Get("GET /audit/verify"),
            "The audit log is intact: 40 entries in 2 chains.",
        ),
        ("audit export --output -", "GET /audit/chains", Bytes, "{\"type\":\"export\"…"),
        (
            "admin status",
            "GET /admin/status",
            Get("GET /admin/status"),
            "status active\nexecutors running 1\nwaiting for an executor 2",
        ),
        (
            "admin pause --reason upgrade",
            r#"POST /admin/pause {"reason":"upgrade"}"#,
            Get("POST /admin/pause"),
            "status paused\nsince -\nby ada@example.com\nreason upgrade\nexecutors running 1\nwaiting for an executor 2",
        ),
        (
            "admin resume",
            "POST /admin/resume",
            Get("POST /admin/resume"),
            "status active\nexecutors running 1\nwaiting for an executor 2",
        ),
        (
            "admin after-restore --yes",
            "POST /admin/after-restore {}",
            Get("POST /admin/after-restore"),
            "No apply was unfinished, and every state matches the object store.",
        ),
        (
            "admin retention --plan-days 30",
            "GET /admin/retention?plan_days=30",
            Get("GET /admin/retention"),
            "SETTING PERIOD RUNS OBJECTS SIZE\nretention.plan_days 30 d 2 9 512 B",
        ),
        (
            "admin rekey",
            "POST /admin/rekey",
            Get("POST /admin/rekey"),
            "TABLE COLUMN RE-ENCRYPTED REMAINING UNREADABLE\nruns variables_sealed 5 0 0\nRoot key 0a1b2c3d: running",
        ),
    ]
}

pub(super) fn replies() -> Vec<(&'static str, u16, Value)> {
    let status = |paused: Value| json!({ "paused": paused, "executors_running": 1, "executors_queued": 2 });
    vec![
        (
            "GET /admin/retention",
            200,
            json!({ "is_enabled": false, "effects": [{ "setting": "retention.plan_days", "hours": 720, "runs": 2,
                "objects": 9, "bytes": 512, "is_estimate": false, "is_lower_bound": false }] }),
        ),
        ("GET /admin/status", 200, status(Value::Null)),
        ("POST /admin/pause", 200, status(json!({ "by": "ada@example.com", "reason": "upgrade" }))),
        ("POST /admin/resume", 200, status(Value::Null)),
        ("POST /admin/after-restore", 200, json!({ "findings": [], "next": null })),
    ]
}
