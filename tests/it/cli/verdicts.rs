//! Commands do not report success, or an empty result, for what they did not do or examine.

use std::io::Write as _;

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply, ran};
use serde_json::{Value, json};

use super::inventory::{asset, blocks, scope, summary};

const ID: &str = "0190f3c2-0000-7000-8000-0000000000c7";

fn items(items: &[Value]) -> Value {
    json!({ "items": items })
}

fn task(result: &Value) -> Value {
    json!({ "id": ID, "kind": "any", "status": "done", "result": result })
}

/// Runs a command against these responses, and checks its exit code and a text in its output.
async fn check(command: &str, responses: &[(&str, Value)], code: i32, text: &str) {
    let server = FakeServer::start().await;
    for (route, body) in responses {
        let (method, path) = route.split_once(' ').unwrap();
        server.on(method, &path.replace("ID", ID), [Reply::json(body)]);
    }
    let command = command.replace("ID", ID);
    let ran = Plumb::signed_in(&server).await.run(&Vec::from_iter(command.split(' '))).await;
    assert!(
        ran.code == code && [&ran.stdout, &ran.stderr].iter().any(|out| out.contains(text)),
        "{command}: {ran:?}"
    );
}

#[tokio::test]
async fn no_findings_is_said_only_of_gates_that_were_on() {
    let gate = |gate: &str, verdict: &str| json!({ "gate": gate, "verdict": verdict, "findings": [] });
    check("run findings ID", &[("GET /runs/ID/findings", items(&[]))], 0, "No gate has reported a result")
        .await;
    let some = items(&[gate("scan", "passed"), gate("policy", "off"), gate("budget", "off")]);
    check("run findings ID", &[("GET /runs/ID/findings", some)], 0, "Gates that were off: policy, budget.")
        .await;
}

#[tokio::test]
async fn a_superseded_rekey_fails_and_says_to_keep_the_previous_keys() {
    let job = json!({ "id": ID, "key_id": "0a1b2c3d", "status": "superseded", "columns": [] });
    check("admin rekey --status", &[("GET /admin/rekey", job)], 1, "Keep the previous keys").await;
}

#[tokio::test]
async fn an_import_fails_if_an_entry_could_not_be_imported() {
    let result = json!({ "created": [], "skipped": [{ "path": "typo", "reason": "no code" }], "failed": 1 });
    let responses = [("POST /workspaces/import", json!({ "task_id": ID })), ("GET /tasks/ID", task(&result))];
    check("workspace import https://git.example.com/a.git", &responses, 1, "skipped typo: no code").await;
}

#[tokio::test]
async fn an_inventory_scan_fails_if_a_scope_disappears() {
    let responses = [
        ("POST /inventory/scans", items(&[scope(true, None)])),
        ("GET /inventory/scans", items(&[])),
        ("GET /inventory/summary", summary(0)),
    ];
    check("inventory scan", &responses, 1, "changed or removed during the scan").await;
}

#[tokio::test]
async fn import_blocks_fails_if_every_named_asset_was_skipped() {
    let mut none = blocks();
    (none["hcl"], none["imports"]) = (json!(""), json!([]));
    let responses = [
        ("GET /inventory/assets", items(&[asset("arn:aws:x:::y")])),
        ("POST /inventory/import-blocks", none),
    ];
    check("inventory import-blocks arn:aws:x:::y", &responses, 1, "0 written, 1 skipped").await;
}

#[tokio::test]
async fn a_search_a_verification_and_a_connection_test_say_what_they_left_out() {
    let found = json!({ "items": [], "unsearched_workspaces": 2 });
    check("resource list -s web", &[("GET /resources", found)], 0, "cannot be read: 2.").await;
    let chains = json!({ "ok": true, "chains": 1, "entries": 3 });
    check("audit verify", &[("GET /audit/verify", chains)], 0, "only the hash chains were checked").await;
    let result =
        json!({ "ok": true, "bot_name": "bot", "team_name": "Acme", "detail": "no test message was sent" });
    let responses =
        [("POST /integrations/slack/test", json!({ "task_id": ID })), ("GET /tasks/ID", task(&result))];
    check("integration test slack", &responses, 0, "Warning: no test message was sent").await;
}

#[tokio::test]
async fn a_declined_confirmation_is_no_success() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on(
        "GET",
        &format!("/instances/{ID}"),
        [Reply::json(&super::instances::instance("small", &[], false))],
    );
    let service = json!({ "name": "cache", "change": "added", "upgrades": 0, "fields": [] });
    server.on("POST", "/catalog/diff", [Reply::json(&json!({ "version": 1, "services": [service] }))]);
    server.on(
        "POST",
        "/catalog/scans",
        [Reply::status(202, &json!({ "id": ID, "pending": 0, "groups": [] }))],
    );
    let catalog = plumb.config().join("catalog.yaml");
    std::fs::write(&catalog, "services: {}").unwrap();
    for arguments in [["instance", "delete", ID], ["catalog", "apply", catalog.to_str().unwrap()]] {
        let terminal = nix::pty::openpty(None, None).unwrap();
        let mut keyboard = std::fs::File::from(terminal.master);
        keyboard.write_all(b"no\n").unwrap();
        let child = plumb.command(&arguments).stdin(terminal.slave).spawn().unwrap();
        let declined = ran(child.wait_with_output().await.unwrap());
        let output = format!("{}{}", declined.stdout, declined.stderr);
        assert!(declined.code == 1 && output.contains("Nothing was"), "{declined:?}");
    }
}
