//! `plumb rule`, `plumb gate` and `plumb exception`, and the status and rules of `plumb workspace`.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Ran, Reply};
use serde_json::{Value, json};

use super::runs::RUN;

const WORKSPACE: &str = "0190f3c2-0000-7000-8000-0000000000b1";
const ID: &str = "0190f3c2-0000-7000-8000-000000000092";

fn items(items: &Value) -> [Reply; 1] {
    [Reply::json(&json!({ "items": items }))]
}

async fn call(plumb: &Plumb, line: &str) -> Ran {
    plumb.run(&Vec::from_iter(line.split(' '))).await
}

/// Requires the exit code, and a part of the output with single spaces.
async fn expect(plumb: &Plumb, line: &str, code: i32, part: &str) {
    let ran = call(plumb, line).await;
    let text = Vec::from_iter(ran.stdout.split_whitespace().chain(ran.stderr.split_whitespace())).join(" ");
    assert!(ran.code == code && text.contains(part), "{line}: {part}: {ran:?}");
}

/// A server whose only workspace, `web`, has these fields.
async fn serving(mut web: Value) -> (FakeServer, Plumb) {
    let server = FakeServer::start().await;
    (web["id"], web["name"]) = (WORKSPACE.into(), "web".into());
    server.on("GET", "/workspaces", items(&json!([web])));
    server.on("GET", &format!("/workspaces/{WORKSPACE}"), [Reply::json(&web)]);
    let plumb = Plumb::signed_in(&server).await;
    (server, plumb)
}

#[tokio::test]
async fn a_workspace_leads_with_its_status_and_ends_with_its_rules() {
    let drifted = json!({ "code": "drifted", "reason": "It differs.", "action": { "kind": "show_drift" } });
    let status = json!({ "code": "failed", "reason": "It broke.", "run_id": RUN, "others": [drifted] });
    let (server, plumb) =
        serving(json!({ "status": status, "locked": { "who": "Ada", "reason": "moving" } })).await;
    let names = json!([{ "id": WORKSPACE, "kind": "workspace", "name": "web" }, { "id": RUN, "kind": "run", "name": "000000d1" }]);
    server.on("GET", "/names", items(&names));
    let statements = json!([{ "text": "Two users.", "kind": "approval_rule", "rule": "two" }]);
    let answers = json!({ "answers": [{ "question": "Who must approve?", "statements": statements }] });
    server.on("GET", &format!("/workspaces/{WORKSPACE}/rules"), [Reply::json(&answers)]);

    expect(&plumb, "workspace list", 0, "failed (locked) It broke.").await;
    let start = "workspace web status failed: It broke. Next: plumb run show 000000d1 \
                 also drifted: It differs. Next: plumb drift show web locked by Ada";
    expect(&plumb, "workspace show web", 0, start).await;
    for line in ["workspace show web", "rule list web"] {
        let ran = call(&plumb, line).await;
        assert!(ran.stdout.ends_with("Who must approve?\n  Two users. (approval-rule two)\n"), "{ran:?}");
    }
    assert_eq!(call(&plumb, "workspace show web --json").await.json()["status"], status);
}

#[tokio::test]
async fn the_status_filter_takes_every_status_of_the_server() {
    let (_server, plumb) = serving(json!({})).await;
    let document = serde_json::to_value(plumbline_api::openapi::document()).unwrap();
    let codes = document["components"]["schemas"]["WorkspaceStatusCode"]["enum"].as_array().unwrap();
    let all = Vec::from_iter(codes.iter().filter_map(Value::as_str)).join(",");
    expect(&plumb, &format!("workspace list --status {all}"), 0, "web").await;
}

#[tokio::test]
async fn a_rule_is_shown_with_its_workspaces_if_its_name_is_unambiguous() {
    let (server, plumb) = serving(json!({})).await;
    let rule = |kind, id, workspace| json!({ "kind": kind, "id": id, "name": "dev", "summary": "It acts.", "workspace_count": 2, "workspaces": [workspace] });
    server.on(
        "GET",
        "/rules",
        items(&json!([rule("approval_rule", ID, "api"), rule("drift_repair", RUN, "web")])),
    );

    expect(&plumb, "approval-rule show dev", 0, "rule It acts. workspaces api and 1 more").await;
    expect(&plumb, "drift rule show dev", 0, "workspaces web and 1 more").await;
    expect(&plumb, "rule show dev", 1, &format!("{ID} approval-rule {RUN} drift rule")).await;
    expect(&plumb, "workspace list --rule prod", 1, "not found").await;
    assert_eq!(call(&plumb, "rule show 00000092 --json").await.json(), rule("approval_rule", ID, "api"));
}

#[tokio::test]
async fn each_gate_reads_and_writes_its_own_integration() {
    let (server, plumb) = serving(json!({})).await;
    for (gate, integration, mode) in
        [("scan", "checkov", "off"), ("policy", "opa", "warn"), ("budget", "budget", "enforce")]
    {
        let (path, settings) = (format!("/integrations/{integration}"), json!({ "mode": mode }));
        server.on("GET", &path, [Reply::json(&settings)]);
        server.on("PUT", &path, [Reply::json(&settings)]);
        expect(&plumb, &format!("gate set {gate} {mode}"), 0, mode).await;
        assert_eq!(server.asked("PUT", &path)[0].body, settings);
    }
    expect(&plumb, "gate list", 0, "scan mode=off policy mode=warn budget mode=enforce").await;
}

#[tokio::test]
async fn an_exception_is_removed_through_the_route_of_its_kind_after_a_confirmation() {
    let (server, plumb) = serving(json!({})).await;
    for (kind, path) in [
        ("baseline", format!("/workspaces/{WORKSPACE}/baseline")),
        ("accepted_notice", format!("/accepted-notices/{ID}")),
        ("accepted_addition", format!("/drift/{WORKSPACE}/acceptances/{ID}")),
        ("ignore_rule", format!("/inventory/ignore-rules/{ID}")),
    ] {
        let exception =
            json!({ "id": ID, "kind": kind, "workspace_id": WORKSPACE, "subject": "it", "ends_soon": false });
        server.on("GET", "/exceptions", items(&json!([exception])));
        server.on("DELETE", &path, [Reply::empty(204)]);

        expect(&plumb, "exception remove 00000092", 2, "--yes").await;
        expect(&plumb, "exception remove 00000092 --yes", 0, "Removed").await;

        assert_eq!(server.asked("DELETE", &path).len(), 1, "{kind}");
    }
}
