//! The options that limit an approval rule to some workspaces and times.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply};
use serde_json::{Value, json};

const RULE: &str = "0190f3c2-0000-7000-8000-000000000092";
const WORKSPACE: &str = "0190f3c2-0000-7000-8000-0000000000b1";

fn rule(selector: &Value) -> Value {
    json!({ "id": RULE, "name": "two", "risk_min": "destroy", "approvers_min": 2, "not_author": false, "selector": selector })
}

#[tokio::test]
async fn each_option_of_an_update_replaces_only_its_own_limit() {
    let (server, path) = (FakeServer::start().await, format!("/approval-rules/{RULE}"));
    let stored = rule(&json!({ "names": ["web-*"], "tags": { "tier": "1" } }));
    server.on("GET", &path, [Reply::json(&stored).header("etag", "\"1\"")]);
    server.on("PATCH", &path, [Reply::json(&stored)]);
    let plumb = Plumb::signed_in(&server).await;
    for (options, expected) in [
        ("--environment prod", json!({ "environment": "prod" })),
        ("--early-votes", json!({ "early_votes": true })),
        ("--no-early-votes", json!({ "early_votes": false })),
        (
            "--other-hours fri=09:00-12:00 --confirm-windows",
            json!({ "other_hours": [{ "days": ["fri"], "from": "09:00", "to": "12:00" }], "confirm_windows": true }),
        ),
        ("--other-hours none", json!({ "other_hours": [] })),
        ("--tag Team=db", json!({ "selector": { "names": ["web-*"], "tags": { "team": "db" } } })),
        ("-w db-* --any-tag", json!({ "workspace_id": null, "selector": { "names": ["db-*"] } })),
        (
            format!("-w {WORKSPACE} --any-tag").as_str(),
            json!({ "workspace_id": WORKSPACE, "selector": null }),
        ),
        (
            "--any-workspace --environment qa --environment prod",
            json!({ "workspace_id": null, "environment": null,
                "selector": { "environments": ["qa", "prod"], "tags": { "tier": "1" } } }),
        ),
    ] {
        let words = Vec::from_iter(["approval-rule", "update", RULE].into_iter().chain(options.split(' ')));
        let ran = plumb.run(&words).await;

        assert_eq!(ran.code, 0, "{ran:?}");
        assert_eq!(server.asked("PATCH", &path).pop().unwrap().body, expected, "{options}");
    }
    let with_id = plumb.run(&["approval-rule", "update", RULE, "-w", "web", "-w", WORKSPACE]).await;
    assert_eq!(with_id.code, 2, "{with_id:?}");
}

#[tokio::test]
async fn a_new_rule_gets_its_selector_and_early_votes() {
    let server = FakeServer::start().await;
    server.on("POST", "/approval-rules", [Reply::status(201, &rule(&Value::Null))]);
    let line =
        "approval-rule create two --tag tier=1 --days sat --from 22:00 --to 04:00 --zone UTC --early-votes";

    let ran = Plumb::signed_in(&server).await.run(&Vec::from_iter(line.split(' '))).await;

    assert_eq!(ran.code, 0, "{ran:?}");
    let body = server.asked("POST", "/approval-rules").remove(0).body;
    assert_eq!((&body["selector"]["tags"]["tier"], &body["early_votes"]), (&json!("1"), &json!(true)));
}
