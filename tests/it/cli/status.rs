//! `plumb status` reports that all is well only with evidence.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply};
use serde_json::{Value, json};

use super::runs::{RUN, run};

const ALL_CLEAR: &str = "Nothing needs attention.";

/// The overview of a healthy business unit, with these fields replaced.
pub(super) fn overview(fields: &Value) -> Value {
    let none = json!({ "total": 0, "items": [] });
    let mut overview = json!({ "statuses": [{ "code": "in_sync", "count": 1 }], "attention": none,
        "awaiting_approval": none, "active": none, "halted_rollouts": [], "instances": [], "ending_exceptions": [] });
    overview.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    overview
}

#[tokio::test]
async fn anything_waiting_wrong_or_unknown_prevents_the_all_clear() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let count = |code: &str| json!([{ "code": code, "count": 3 }]);
    let status = json!({ "code": "blocked", "reason": "The workspace is blocked.", "run_id": RUN,
        "others": [{ "code": "drifted", "reason": "It drifted." }] });
    let web = json!({ "total": 11, "items": [{ "id": RUN, "name": "web", "environment": "prod", "status": status }] });
    let waiting = json!({ "total": 1, "items": [run("apply", "awaiting_approval")] });
    let mut queued = run("apply", "applying");
    queued["waiting"] = json!({ "position": 2, "reason": "at its limit" });
    let active = json!({ "total": 1, "items": [queued] });
    for (fields, code, parts) in [
        (
            json!({ "awaiting_approval": waiting }),
            0,
            &["Awaiting approval (1)", RUN, "+2 ~1 -0", "unknown"][..],
        ),
        (
            json!({ "statuses": count("waiting"), "active": active }),
            0,
            &["WAITING", "at its limit (2 runs ahead)"],
        ),
        (json!({ "halted_rollouts": [{ "service": "db" }] }), 0, &["The rollout of db has halted"]),
        (json!({ "statuses": count("unknown") }), 0, &["3 unknown"]),
        (json!({ "attention": web }), 0, &["web@prod", "is blocked", "It drifted", "Showing the newest 1."]),
        (json!({ "statuses": null }), 1, &[]),
        (json!({ "awaiting_approval": null }), 1, &[]),
    ] {
        // A null stands for a field that a broken server omits.
        let is_complete = !fields.as_object().unwrap().values().any(Value::is_null);
        let reply = if is_complete { Reply::json } else { Reply::unchecked };
        server.on("GET", "/overview", [reply(&overview(&fields))]);
        let ran = plumb.run(&["status"]).await;
        assert!(ran.code == code && !ran.stdout.contains(ALL_CLEAR), "{fields}: {ran:?}");
        assert!(parts.iter().all(|part| ran.stdout.contains(part)), "{parts:?}: {ran:?}");
    }
    server.on("GET", "/overview", [Reply::problem(500, "internal", "")]);
    let ran = plumb.run(&["status"]).await;
    assert_eq!((ran.code, ran.stdout.as_str()), (1, ""));
}

#[tokio::test]
async fn statuses_are_counted_and_approvals_come_first() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let count = |code: &str| json!([{ "code": code, "count": 2 }]);
    let status = json!({ "code": "failed", "reason": "It broke.", "others": [] });
    let attention = json!({ "total": 1, "items": [{ "id": RUN, "name": "web", "environment": "prod", "status": status }] });
    let waiting = json!({ "total": 1, "items": [run("apply", "awaiting_approval")] });
    let ending = json!([{ "id": RUN, "kind": "waiver", "subject": "CKV_1", "ends_soon": true }]);
    for (fields, parts) in [
        (json!({ "statuses": count("in_sync") }), &[ALL_CLEAR, "Workspaces: 2 in_sync"][..]),
        (json!({ "statuses": count("unknown") }), &["2 unknown", "--sort status"]),
        (json!({ "statuses": count("in_sync"), "ending_exceptions": ending }), &["end soon", "CKV_1"]),
        (
            json!({ "statuses": count("failed"), "attention": attention, "awaiting_approval": waiting }),
            &["Awaiting approval (1)", "web@prod", "failed", "It broke."],
        ),
    ] {
        server.on("GET", "/overview", [Reply::json(&overview(&fields))]);
        let ran = plumb.run(&["status"]).await;
        let rest = parts.iter().try_fold(ran.stdout.as_str(), |rest, part| Some(rest.split_once(part)?.1));
        assert!(rest.is_some() && ran.stdout.contains(ALL_CLEAR) == (parts[0] == ALL_CLEAR), "{ran:?}");
    }
}
