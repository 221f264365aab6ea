//! Instance names, inputs, confirmations, waits, previews and attention, and a service's sizes and inputs.

use std::io::Write as _;

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply, ran};
use serde_json::{Value, json};

use super::status::overview;

const ID: &str = "01890000-0000-7000-8000-0000000000a1";
const OTHER_ID: &str = "01890000-0000-7000-8000-0000000000a2";

/// A ready instance. `events` are kinds, newest first.
pub(super) fn instance(size: &str, events: &[&str], is_upgrading: bool) -> Value {
    let at = "2020-01-31T12:00:00Z";
    let events: Vec<Value> =
        events.iter().map(|kind| json!({ "kind": kind, "message": "no pod starts", "at": at })).collect();
    let mut instance = json!({ "id": ID, "name": "shop", "service_type": "web", "size": size, "status": "ready",
        "release_name": "blue-web-1", "expires_at": "2120-01-01T00:00:00Z", "created_at": at, "is_upgrading": is_upgrading });
    if !events.is_empty() {
        instance["events"] = events.into();
    }
    instance
}

/// A ready instance with these fields replaced.
fn with(fields: &Value) -> Value {
    let mut instance = instance("small", &[], false);
    instance.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    instance
}

fn attention(code: &str) -> Value {
    json!([{ "code": code, "summary": "The cause.", "remedy": "The remedy." }])
}

/// A server whose instance has these fields, before and after any change.
async fn serving(fields: &Value) -> (FakeServer, Plumb) {
    let server = FakeServer::start().await;
    for (method, action) in
        [("GET", ""), ("PATCH", ""), ("DELETE", ""), ("POST", "/retry"), ("POST", "/refresh")]
    {
        server.on(method, &format!("/instances/{ID}{action}"), [Reply::json(&with(fields))]);
    }
    let plumb = Plumb::signed_in(&server).await;
    (server, plumb)
}

#[tokio::test]
async fn an_ambiguous_name_lists_its_matches_and_an_unknown_name_fails() {
    let first = instance("small", &[], false);
    let mut second = first.clone();
    second["id"] = json!(OTHER_ID);
    for (items, code, parts) in
        [(json!([first, second]), 2, [ID, OTHER_ID]), (json!([]), 1, ["no instance", "shop"])]
    {
        let server = FakeServer::start().await;
        server.on("GET", "/instances", [Reply::json(&json!({ "items": items }))]);
        let ran = Plumb::signed_in(&server).await.run(&["instance", "delete", "shop", "--yes"]).await;
        assert!(ran.code == code && parts.iter().all(|part| ran.stderr.contains(part)), "{ran:?}");
    }
}

#[tokio::test]
async fn waiting_for_a_resize_exits_with_the_result_of_that_resize() {
    let failed_before = ["given_up", "resized"];
    for (size, events, code) in [
        ("large", &["verified", "upgraded", "resized", "given_up", "resized"][..], 0),
        ("large", &["verified", "upgraded", "given_up", "resized"], 1),
        ("large", &["upgraded", "resized", "verified"], 1),
        ("small", &failed_before, 0),
    ] {
        let server = FakeServer::start().await;
        let path = format!("/instances/{ID}");
        let responses = [instance("small", &failed_before, false), instance(size, events, false)];
        server.on("GET", &path, responses.iter().map(Reply::json));
        server.on("PATCH", &path, [Reply::json(&instance(size, &[], true))]);
        let ran = Plumb::signed_in(&server).await.run(&["instance", "resize", ID, size, "--wait"]).await;
        assert_eq!(ran.code, code, "{events:?}: {ran:?}");
    }
}

#[tokio::test]
async fn waiting_fails_if_the_recorded_size_may_not_be_installed_or_a_check_could_not_run() {
    for (problem, arguments, code) in [
        ("upgrade_failed", &["resize", ID, "small"][..], 1),
        ("down", &["resize", ID, "small"], 1),
        ("down", &["update", ID, "--protect"], 0),
        ("down", &["refresh", ID], 0),
        ("health_check_failed", &["refresh", ID], 1),
    ] {
        let (server, path) = (FakeServer::start().await, format!("/instances/{ID}"));
        let mut current = instance("small", &["given_up", "resized"], false);
        current["attention"] = json!([{ "code": problem, "summary": "A problem", "remedy": "Retry." }]);
        server.on("GET", &path, [Reply::json(&current)]);
        current.as_object_mut().unwrap().remove("events");
        for (method, below) in [("PATCH", ""), ("POST", "/refresh")] {
            server.on(method, &format!("{path}{below}"), [Reply::json(&current)]);
        }
        let ran =
            Plumb::signed_in(&server).await.run(&[&["instance"], arguments, &["--wait"]].concat()).await;
        assert_eq!(ran.code, code, "{problem} {arguments:?}: {ran:?}");
    }
}

#[tokio::test]
async fn only_an_earlier_expiry_needs_confirmation() {
    for (expires_at, flags, code, requests) in [
        (json!("2120-01-01T00:00:00Z"), &[][..], 2, 0),
        (Value::Null, &[], 2, 0),
        (json!("2120-01-01T00:00:00Z"), &["--yes"], 0, 1),
        (json!("2020-02-01T00:00:00Z"), &[], 0, 1),
    ] {
        let server = FakeServer::start().await;
        let path = format!("/instances/{ID}");
        let mut current = instance("small", &[], false);
        current["expires_at"] = expires_at;
        for method in ["GET", "PATCH"] {
            server.on(method, &path, [Reply::json(&current)]);
        }
        let arguments = [&["instance", "extend", ID, "2d"][..], flags].concat();
        let ran = Plumb::signed_in(&server).await.run(&arguments).await;
        assert_eq!((ran.code, server.asked("PATCH", &path).len()), (code, requests), "{ran:?}");
    }
}

#[tokio::test]
async fn a_service_is_shown_with_its_sizes_and_inputs() {
    let disk = json!({ "type": "object", "properties": { "gb": { "type": "integer", "maximum": 9, "default": 3, "description": "Disk size" } } });
    let inputs = json!({ "type": "object", "required": ["colour"], "properties": { "colour": { "enum": ["red", "blue"] }, "disk": disk } });
    let service = json!({ "name": "web", "definition": { "description": "A web server", "helm": { "chart": "web", "version": "1.0.0" }, "ttl": {},
        "sizes": { "small": { "description": "For tests", "values": { "replicas": 1 } } }, "inputs": inputs } });
    let server = FakeServer::start().await;
    server.on("GET", "/catalog", [Reply::json(&json!({ "version": 1, "services": [service] }))]);
    let plumb = Plumb::signed_in(&server).await;

    let ran = plumb.run(&["catalog", "show", "web"]).await;
    let text = ran.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    for row in [
        "small For tests replicas=1",
        "colour yes red | blue",
        "On deletion volumes are retained",
        "disk.gb no 3 integer, maximum 9 Disk size",
    ] {
        assert!(text.contains(row), "{row}: {ran:?}");
    }
    assert_eq!(plumb.run(&["catalog", "show", "web", "--json"]).await.json(), service);
    let unknown = plumb.run(&["catalog", "show", "wbe"]).await;
    assert!(unknown.code == 1 && unknown.stderr.contains("available services: web"), "{unknown:?}");
}

#[tokio::test]
async fn an_input_gets_the_type_of_its_schema() {
    let (server, plumb) = serving(&json!({})).await;
    let string = json!({ "type": "string" });
    for (schema, text, sent) in [
        (&string, "3.5", json!("3.5")),
        (&string, "1.10", json!("1.10")),
        (&string, "true", json!("true")),
        (&string, r#""3.5""#, json!("3.5")),
        (&string, "null", Value::Null),
        (&json!({ "enum": ["16", "17"] }), "17", json!("17")),
        (&json!({ "enum": [16, 17] }), "17", json!(17)),
        (&json!({ "type": "boolean" }), "true", json!(true)),
        (&json!({ "type": ["integer", "string"] }), "3", json!(3)),
        (&json!({ "type": ["integer", "string"] }), "3.5", json!("3.5")),
    ] {
        let inputs = json!({ "properties": { "image": { "properties": { "tag": schema } } } });
        let catalog = json!({ "services": [{ "name": "web", "definition": { "inputs": inputs } }] });
        server.on("GET", "/catalog", [Reply::json(&catalog)]);
        let ran = plumb.run(&["instance", "update", ID, "-i", &format!("image.tag={text}")]).await;
        assert_eq!(ran.code, 0, "{ran:?}");
        let body = server.asked("PATCH", &format!("/instances/{ID}")).pop().unwrap().body;
        assert_eq!(body, json!({ "inputs": { "image": { "tag": sent } } }), "{schema}");
    }
}

#[tokio::test]
async fn the_delete_prompt_states_the_volume_policy() {
    for (fields, effect) in [
        (json!({ "namespace": "n", "volumes": "retain" }), "volumes are retained, but not their password"),
        (json!({ "namespace": "n", "volumes": "delete" }), "data are deleted"),
        (json!({ "namespace": "n" }), "may be lost"),
        (json!({ "volumes": null }), "are destroyed"),
    ] {
        let ran = serving(&fields).await.1.run(&["instance", "delete", ID]).await;
        assert!(ran.code == 2 && ran.stderr.contains(effect), "{ran:?}");
    }
}

#[tokio::test]
async fn waiting_for_a_deletion_reports_its_failure_or_cancellation() {
    for (fields, code, text) in [
        (json!({ "status": "deleted" }), 0, ""),
        (json!({ "status": "deleting", "attention": attention("deletion_failed") }), 1, "The cause."),
        (json!({ "status": "ready" }), 1, "cancelled"),
    ] {
        let ran = serving(&fields).await.1.run(&["instance", "delete", ID, "--yes", "--wait"]).await;
        assert!(ran.code == code && ran.stderr.contains(text), "{ran:?}");
    }
}

#[tokio::test]
async fn waiting_includes_the_refresh_and_its_result() {
    for (words, problem, code) in [
        (&["refresh", ID][..], "retired", 0),
        (&["refresh", ID], "outputs_outdated", 1),
        (&["update", ID, "--deliver-to", "a/b"], "delivery_failed", 1),
    ] {
        let (server, plumb) = serving(&json!({ "is_refreshing": true })).await;
        let refreshed = with(&json!({ "attention": attention(problem) }));
        server.on("GET", &format!("/instances/{ID}"), [Reply::json(&refreshed)]);
        let ran = plumb.run(&[&["instance"][..], words, &["--wait"]].concat()).await;
        assert!(ran.code == code && ran.stdout.contains("The remedy."), "{ran:?}");
    }
}

#[tokio::test]
async fn an_upgrade_or_data_loss_is_confirmed_at_a_terminal_and_only_the_loss_in_a_script() {
    let (server, plumb) =
        serving(&json!({ "upgrades_to": "2.0.0", "attention": attention("data_lost") })).await;
    for (words, method, action, text) in [
        (&["instance", "resize", ID, "large"][..], "PATCH", "", "also upgrades shop to version 2.0.0"),
        (&["instance", "retry", ID], "POST", "/retry", "accepts the loss"),
    ] {
        let terminal = nix::pty::openpty(None, None).unwrap();
        let mut keyboard = std::fs::File::from(terminal.master);
        keyboard.write_all(b"no\n").unwrap();
        let declined = ran(plumb.command(words).stdin(terminal.slave).output().await.unwrap());
        assert!(declined.code == 1 && declined.stderr.contains(text), "{declined:?}");
        assert!(server.asked(method, &format!("/instances/{ID}{action}")).is_empty());
        let script = plumb.run(words).await;
        let (code, text) = if action.is_empty() { (0, text) } else { (2, "--yes") };
        assert!(script.code == code && script.stderr.contains(text), "{script:?}");
    }
    assert_eq!(plumb.run(&["instance", "update", ID, "--protect"]).await.stderr, "");
}

#[tokio::test]
async fn a_dry_run_changes_nothing_and_fails_if_the_change_would_be_refused() {
    let (server, plumb) = serving(&json!({})).await;
    let preview = |error: Option<&str>| {
        Reply::json(&json!({ "id": OTHER_ID, "is_pending": error.is_none(), "inputs": {}, "changes": [],
            "findings": [], "error": error }))
    };
    server.on("POST", &format!("/instances/{ID}/previews"), [preview(None)]);
    server.on("GET", &format!("/instances/{ID}/previews/{OTHER_ID}"), [preview(Some("deletes a claim"))]);
    let ran = plumb.run(&["instance", "update", ID, "--unset", "claim", "--dry-run"]).await;
    assert!(ran.code == 1 && ran.stdout.contains("deletes a claim"), "{ran:?}");
    for words in [
        &["instance", "update", ID][..],
        &["instance", "update", ID, "--protect", "--dry-run"],
        &["instance", "delete", ID, "--cancel", "--forget"],
    ] {
        assert_eq!(plumb.run(words).await.code, 2, "{words:?}");
    }
    assert!(server.asked("PATCH", &format!("/instances/{ID}")).is_empty());
}

#[tokio::test]
async fn attention_is_shown_with_its_remedy_wherever_the_instance_is() {
    let fields = json!({ "business_unit": "blue", "attention": attention("outputs_outdated") });
    let (server, plumb) = serving(&fields).await;
    let (blue, red) = (with(&fields), with(&json!({ "business_unit": "red" })));
    let service = json!({ "service_type": "web", "rollout": { "state": "rolling" }, "status": "left_behind",
        "instances": {}, "behind": 2, "held": 1, "in_flight": 0 });
    let fleet =
        json!({ "services": [service], "unknown_releases": [], "unseen_clusters": [], "attention": [blue] });
    server.on("GET", "/fleet", [Reply::json(&fleet)]);
    server.on("GET", "/instances", [Reply::json(&json!({ "items": [blue, red] }))]);
    server.on("GET", "/overview", [Reply::json(&overview(&json!({ "instances": [blue] })))]);
    for (words, part) in [
        (&["instance", "status", ID][..], "Attention"),
        (&["instance", "list"], "shop red web"),
        (&["fleet", "status"], "web left behind 0 2 (1 held)"),
        (&["status"], "Workspaces: 1 in_sync Instances that need attention blue/shop:"),
    ] {
        let ran = plumb.run(words).await;
        let text = ran.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(text.contains(part) && text.contains("The cause. The remedy."), "{ran:?}");
    }
    server.on(
        "GET",
        &format!("/instances/{ID}/outputs"),
        [Reply::json(&json!({ "outputs": { "user": "ada" } }))],
    );
    let ran = plumb.run(&["instance", "outputs", ID, "user"]).await;
    assert!(ran.stdout == "ada\n" && ran.stderr.contains("Warning: The cause."), "{ran:?}");
}

#[tokio::test]
async fn waiting_fails_if_the_instance_is_down_or_was_not_restored() {
    for (problem, code) in [("down", 1), ("upgrade_failed", 1), ("expired", 0)] {
        let (server, plumb) = serving(&json!({ "attention": attention(problem) })).await;
        server.on(
            "POST",
            &format!("/instances/{ID}/cancel-deletion"),
            [Reply::json(&instance("small", &[], true))],
        );
        let ran = plumb.run(&["instance", "delete", ID, "--cancel", "--wait"]).await;
        assert_eq!(ran.code, code, "{problem}: {ran:?}");
    }
}

#[tokio::test]
async fn an_order_names_a_halted_rollout_and_every_way_to_expiry_names_the_deletion() {
    for is_risky in [true, false] {
        let fields = json!({ "deletion_protection": !is_risky });
        let (server, plumb) = serving(&fields).await;
        let notices =
            Vec::from_iter(is_risky.then(|| json!({ "summary": "Upgrades are halted after a failure." })));
        server.on(
            "GET",
            "/catalog",
            [Reply::json(&json!({ "services": [{ "name": "web", "notices": notices }] }))],
        );
        for path in ["/instances".to_owned(), format!("/instances/{ID}/cancel-deletion")] {
            server.on("POST", &path, [Reply::json(&with(&fields))]);
        }

        let ordered = plumb.run(&["instance", "order", "web", "--size", "small"]).await;
        let unprotected = plumb.run(&["instance", "update", ID, "--unprotect"]).await;
        let restored = plumb.run(&["instance", "delete", ID, "--cancel"]).await;

        assert_eq!(ordered.stderr.contains("halted after a failure"), is_risky, "{ordered:?}");
        for ran in [ordered, unprotected, restored] {
            assert_eq!((ran.code, ran.stderr.contains("will be deleted at 2120")), (0, is_risky), "{ran:?}");
        }
    }
}
