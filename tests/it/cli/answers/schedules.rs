//! The commands about schedules, and about what people say of runs.

use serde_json::{Value, json};

use super::Row;
use super::Scripts::{Get, Nothing};
use super::world::id;

pub(super) fn replies() -> Vec<(&'static str, u16, Value)> {
    let paused = json!({ "id": id('L'), "name": "nightly", "workspace_id": id('W'), "command": "drift",
        "cron": "@daily", "time_zone": "UTC", "next_times": [], "last": null });
    let mut runs = paused.clone();
    runs["next_times"] = json!(["2027-01-31T00:00:00Z", "2027-02-01T00:00:00Z"]);
    let comment = json!({ "id": id('L'), "author": "ada@example.com", "text": "why now?", "decision": null,
        "created_at": "2020-01-31T12:00:00Z" });
    vec![
        ("GET /schedules", 200, json!({ "items": [paused.clone()] })),
        ("GET /workspaces/W/schedules", 200, json!({ "items": [paused.clone()] })),
        ("POST /workspaces/W/schedules", 201, runs.clone()),
        ("GET /schedules/L", 200, runs),
        ("PATCH /schedules/L", 200, paused),
        ("DELETE /schedules/L", 204, Value::Null),
        ("GET /runs/R/comments", 200, json!({ "items": [] })),
        ("POST /runs/R/comments", 201, comment),
        ("DELETE /runs/R/comments/L", 204, Value::Null),
    ]
}

const PAUSED: &str = "The schedule nightly is paused; id L.";

pub(super) fn rows() -> Vec<Row> {
    vec![
        (
            "schedule list --workspace W",
            "GET /workspaces/W/schedules",
            Get("GET /workspaces/W/schedules"),
            "ID NAME WORKSPACE RUN CRON NEXT LAST\nL nightly W drift @daily UTC paused -",
        ),
        (
            "schedule create W nightly --run drift --cron @daily",
            r#"POST /workspaces/W/schedules {"command":"drift","cron":"@daily","name":"nightly","time_zone":"UTC"}"#,
            Get("POST /workspaces/W/schedules"),
            "The schedule nightly runs at 2027-01-31 00:00 UTC, 2027-02-01 00:00 UTC; id L.",
        ),
        (
            "schedule edit L --run plan --zone Europe/Vienna",
            r#"PATCH /schedules/L {"command":"plan","time_zone":"Europe/Vienna"}"#,
            Get("PATCH /schedules/L"),
            PAUSED,
        ),
        (
            "schedule create W nightly --run apply --cron @daily --auto-approve",
            r#"POST /workspaces/W/schedules {"auto_approve":true,"command":"apply","cron":"@daily","name":"nightly","time_zone":"UTC"}"#,
            Get("POST /workspaces/W/schedules"),
            "The schedule nightly runs at 2027-01-31 00:00 UTC, 2027-02-01 00:00 UTC; id L.",
        ),
        (
            "schedule update L --no-auto-approve",
            r#"PATCH /schedules/L {"auto_approve":false}"#,
            Get("PATCH /schedules/L"),
            PAUSED,
        ),
        ("schedule pause L", r#"PATCH /schedules/L {"enabled":false}"#, Get("PATCH /schedules/L"), PAUSED),
        ("schedule resume L", r#"PATCH /schedules/L {"enabled":true}"#, Get("PATCH /schedules/L"), PAUSED),
        ("schedule delete L", "DELETE /schedules/L", Nothing, "Deleted the schedule."),
        (
            "run comments R --limit 7",
            "GET /runs/R/comments?limit=7",
            Get("GET /runs/R/comments"),
            "No comments.",
        ),
        (
            "run comment R why?",
            r#"POST /runs/R/comments {"text":"why?"}"#,
            Get("POST /runs/R/comments"),
            "Added comment L.",
        ),
        ("run uncomment R L", "DELETE /runs/R/comments/L", Nothing, "Deleted the comment."),
    ]
}
