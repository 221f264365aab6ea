//! Names and short IDs, in output and in arguments. Other tests' servers have no names.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply};
use serde_json::{Value, json};

use super::runs::{RUN, run, server_with};

const SHORT: &str = "000000d1";
const TWIN: &str = "0190f3c2-0000-7000-8000-0001000000d1";
const WORKSPACE: &str = "0190f3c2-0000-7000-8000-0000000000b1";
const USER: &str = "0190f3c2-0000-7000-8000-000000000001";

fn list(items: Value) -> [Reply; 1] {
    [Reply::json(&json!({ "items": items }))]
}

fn matches(server: &FakeServer, kind: &str, ids: &[&str]) {
    let items = ids.iter().map(|id| json!({ "id": id, "kind": kind, "description": "of web" }));
    server.on("GET", "/short-ids", list(items.collect()));
}

async fn server_with_names() -> FakeServer {
    let server = server_with("apply", &["awaiting_approval"]).await;
    let names = [(RUN, "run", SHORT), (WORKSPACE, "workspace", "web"), (USER, "user", "Ada")];
    let names = names.map(|(id, kind, name)| json!({ "id": id, "kind": kind, "name": name }));
    server.on("GET", "/names", list(json!(names)));
    server
}

#[tokio::test]
async fn hints_have_the_short_id_and_scripts_keep_the_full_id() {
    let server = server_with_names().await;
    let plumb = Plumb::signed_in(&server).await;

    let followed = plumb.run(&["run", "apply", WORKSPACE]).await;
    assert!(followed.stdout.contains(&format!("plumb approve {SHORT}\n")), "{followed:?}");
    assert!(followed.stdout.contains(&format!("/runs/{RUN}\n")), "{followed:?}");
    let quiet = plumb.run(&["run", "apply", WORKSPACE, "--quiet"]).await;
    assert!(quiet.stdout.contains(&format!("plumb approve {RUN}\n")), "{quiet:?}");
    let started = plumb.run(&["run", "apply", WORKSPACE, "--no-wait"]).await;
    assert_eq!(started.stdout, format!("Started run {RUN} (apply).\n"));
    assert!(started.stderr.contains(&format!("plumb run logs {SHORT} --follow")), "{started:?}");

    let lookups = server.asked("GET", "/names").len();
    assert_eq!(plumb.run(&["run", "apply", WORKSPACE, "--json"]).await.json()["id"], RUN);
    assert_eq!(server.asked("GET", "/names").len(), lookups);
    assert!(server.asked("GET", "/short-ids").is_empty());
}

#[tokio::test]
async fn a_table_gets_all_its_names_in_one_request() {
    let server = server_with_names().await;
    let entries = [("run", RUN), ("workspace", WORKSPACE), ("run", TWIN)].map(|(kind, id)| {
        json!({ "sequence": 1, "action": "a", "resource_type": kind, "resource_id": id, "user_id": USER })
    });
    server.on("GET", "/audit", list(json!(entries)));

    let ran = Plumb::signed_in(&server).await.run(&["audit", "list"]).await;

    let text = ran.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    for row in [format!("run {SHORT} Ada"), "workspace web Ada".into(), format!("run {TWIN} Ada")] {
        assert!(text.contains(&row), "{row}: {ran:?}");
    }
    assert_eq!(server.asked("GET", "/names").len(), 1);
}

#[tokio::test]
async fn arguments_and_flags_accept_a_short_id() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("GET", "/instances", list(json!([])));
    for (line, kind, method, path) in [
        ("reject", "run", "POST", format!("/approvals/{RUN}/reject")),
        ("run logs", "run", "GET", format!("/runs/{RUN}/steps")),
        ("policy test --run", "run", "POST", "/policies/test".into()),
        ("audit list --run", "run", "GET", "/audit".into()),
        ("audit list --resource-id", "instance", "GET", "/audit".into()),
        ("tasks list --subject", "instance", "GET", "/tasks".into()),
        ("instance status", "instance", "GET", format!("/instances/{RUN}")),
    ] {
        matches(&server, kind, &[RUN]);
        let before = server.asked(method, &path).len();

        let ran = plumb.run(&Vec::from_iter(line.split(' ').chain([SHORT]))).await;

        let asked = server.asked(method, &path);
        assert!(asked.get(before).is_some_and(|asked| format!("{asked:?}").contains(RUN)), "{line}: {ran:?}");
    }
}

#[tokio::test]
async fn a_short_id_without_exactly_one_match_does_nothing() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    for (kind, ids, code, parts) in
        [("run", &[RUN, TWIN][..], 2, [RUN, TWIN]), ("instance", &[RUN], 1, ["no run", SHORT])]
    {
        matches(&server, kind, ids);
        let ran = plumb.run(&["reject", SHORT]).await;
        assert!(ran.code == code && parts.iter().all(|part| ran.stderr.contains(part)), "{ran:?}");
    }
    for id in [RUN, TWIN] {
        assert!(server.asked("POST", &format!("/approvals/{id}/reject")).is_empty());
    }
}

fn workspace_web(server: &FakeServer) {
    server.on("GET", "/workspaces", list(json!([{ "id": WORKSPACE, "name": "web" }])));
}

#[tokio::test]
async fn a_workspace_stands_for_its_latest_run_or_its_only_candidate() {
    let server = server_with("apply", &["awaiting_approval"]).await;
    let plumb = Plumb::signed_in(&server).await;
    workspace_web(&server);
    let waiting = run("apply", "awaiting_approval");
    server.on("GET", "/runs", list(json!([waiting])));

    let shown = plumb.run(&["run", "show", "web", "--json"]).await;
    assert_eq!(shown.json()["id"], RUN, "{shown:?}");
    for (line, problem) in [
        ("approve web --yes", "--yes needs the ID of the run"),
        ("run approve web --yes", "--yes needs the ID of the run"),
        // The server returns its run for each of the statuses.
        ("run cancel web", "web has several such runs"),
    ] {
        let ran = plumb.run(&Vec::from_iter(line.split(' '))).await;
        assert!(ran.code == 2 && ran.stderr.contains(problem) && ran.stderr.contains(RUN), "{ran:?}");
    }
    server.on("GET", "/runs", [list(json!([waiting])), list(json!([]))].into_iter().flatten());
    plumb.run(&["reject", "web"]).await;
    assert_eq!(server.asked("POST", &format!("/approvals/{RUN}/reject")).len(), 1);

    for (line, problem) in
        [("approve web", "no run of web is awaiting approval"), ("logs we", "did you mean")]
    {
        let ran = plumb.run(&Vec::from_iter(line.split(' '))).await;
        assert!(ran.code == 2 && ran.stderr.contains(problem), "{ran:?}");
    }
}

#[tokio::test]
async fn a_state_version_is_named_by_its_workspace_and_serial() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    workspace_web(&server);
    let versions = json!([{ "id": RUN, "serial": 7, "is_current": true }, { "id": TWIN, "serial": 5 }]);
    server.on("GET", &format!("/workspaces/{WORKSPACE}/state-versions"), list(versions));

    plumb.run(&["state", "show", "web:5"]).await;
    assert_eq!(server.asked("GET", &format!("/state-versions/{TWIN}")).len(), 1);
    plumb.run(&["state", "diff", "web", "--against", "5"]).await;
    assert!(format!("{:?}", server.asked("GET", &format!("/state-versions/{RUN}/diff"))).contains(TWIN));
    for (line, problem) in
        [("state rollback web --yes", "specify web:SERIAL"), ("state show web:6", "no such state version")]
    {
        let ran = plumb.run(&Vec::from_iter(line.split(' '))).await;
        assert!(ran.code == 2 && ran.stderr.contains(problem), "{ran:?}");
    }
}

#[tokio::test]
async fn a_schedule_is_found_by_its_name_within_a_workspace_or_its_short_id() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    workspace_web(&server);
    let nightly = |id, workspace| json!({ "id": id, "name": "nightly", "workspace_id": workspace });
    server.on("GET", "/schedules", list(json!([nightly(RUN, WORKSPACE), nightly(TWIN, USER)])));

    let ambiguous = plumb.run(&["schedule", "delete", "nightly", "--yes"]).await;
    assert!(
        ambiguous.code == 2 && [RUN, TWIN].iter().all(|id| ambiguous.stderr.contains(id)),
        "{ambiguous:?}"
    );
    for (text, id) in [("web:nightly", RUN), ("1000000D1", TWIN)] {
        plumb.run(&["schedule", "delete", text, "--yes"]).await;
        assert_eq!(server.asked("DELETE", &format!("/schedules/{id}")).len(), 1, "{text}");
    }
}

#[tokio::test]
async fn only_an_approver_is_told_to_approve_again() {
    for (reason, is_hinted) in [(Value::Null, true), (json!("Your role is too low."), false)] {
        let server = server_with_names().await;
        let mut waiting = run("apply", "awaiting_approval");
        waiting["actions"] = json!({ "approve": { "reason": reason } });
        server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&waiting)]);
        let standing = json!({ "approvals": [{ "user_name": "Ada" }], "rules": [] });
        server.on("GET", &format!("/runs/{RUN}/approvals"), [Reply::json(&standing)]);

        let ran = Plumb::signed_in(&server).await.run(&["run", "show", RUN]).await;

        assert!(ran.stdout.contains("The approval rules are met."), "{ran:?}");
        assert_eq!(ran.stdout.contains(&format!("plumb approve {SHORT}")), is_hinted, "{ran:?}");
    }
}

#[tokio::test]
async fn a_rule_marks_a_former_member_only_if_the_members_could_be_read() {
    let server = FakeServer::start().await;
    let rule = json!({ "id": TWIN, "name": "two", "risk_min": "destroy", "approvers_min": 1, "not_author": false, "users": [USER] });
    server.on("GET", "/approval-rules", list(json!([rule])));
    let plumb = Plumb::signed_in(&server).await;

    let unknown = plumb.run(&["approval-rule", "list"]).await;
    server.on("GET", "/names", list(json!([])));
    let removed = plumb.run(&["approval-rule", "list"]).await;
    let mut command = plumb.command(&["approval-rule", "list"]);
    let with_key = command.env("PLUMB_API_KEY", "key").output().await.unwrap();
    server.on("GET", "/names", list(json!([{ "id": USER, "kind": "user", "name": "Ada" }])));
    let member = plumb.run(&["approval-rule", "list"]).await;

    assert!(unknown.stdout.contains(&format!("from user {USER}")), "{unknown:?}");
    assert!(removed.stdout.contains(&format!("from a former member ({USER})")), "{removed:?}");
    assert!(String::from_utf8_lossy(&with_key.stdout).contains(&format!("from user {USER}")), "{with_key:?}");
    assert!(member.stdout.contains("from Ada"), "{member:?}");
}

#[tokio::test]
async fn a_resource_search_distinguishes_workspaces_with_one_name() {
    let server = FakeServer::start().await;
    let found =
        [WORKSPACE, TWIN].map(|id| json!({ "workspace_id": id, "workspace_name": "web", "address": "a.b" }));
    server.on("GET", "/resources", list(json!(found)));
    server.on("GET", "/names", list(json!([{ "id": WORKSPACE, "kind": "workspace", "name": "web@prod" }])));

    let ran = Plumb::signed_in(&server).await.run(&["resource", "list"]).await;

    assert!(ran.stdout.contains("web@prod ") && ran.stdout.contains(&format!("web ({TWIN})")), "{ran:?}");
}

#[tokio::test]
async fn a_rule_name_without_exactly_one_match_deletes_nothing() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    for (command, path) in [
        ("approval-rule", "/approval-rules"),
        ("auto-apply", "/auto-apply-rules"),
        ("drift rule", "/drift-repair-rules"),
    ] {
        server.on("GET", path, list(json!([{ "id": RUN, "name": "dev" }, { "id": TWIN, "name": "dev" }])));
        for (name, error) in [("dev", "specify --business-unit"), ("DEV", "rules: dev, dev")] {
            let ran = plumb.run(&Vec::from_iter(command.split(' ').chain(["delete", name]))).await;

            assert!(ran.code == 1 && ran.stderr.contains(error), "{command}: {ran:?}");
        }
    }
}

#[tokio::test]
async fn an_api_key_is_not_used_for_another_business_unit() {
    let server = FakeServer::start().await;
    server.on("GET", "/business-units", list(json!([{ "id": TWIN, "slug": "default" }])));
    server.on("GET", "/approval-rules", list(json!([])));
    let plumb = Plumb::signed_in(&server).await;

    for (unit, is_accepted) in [("default", true), ("pay", false), ("all", false)] {
        let mut command = plumb.command(&["approval-rule", "list", "--business-unit", unit]);
        let ran = command.env("PLUMB_API_KEY", "key").output().await.unwrap();
        let is_refused =
            String::from_utf8_lossy(&ran.stderr).contains("acts only in the business unit default");
        assert_eq!((ran.status.success(), is_refused), (is_accepted, !is_accepted), "{ran:?}");
    }
}

#[tokio::test]
async fn a_suggested_command_keeps_a_business_unit_that_overrides_the_environment() {
    let server = FakeServer::start().await;
    let set = json!({ "id": TWIN, "name": "shared", "priority": 0, "description": "", "variable_count": 0, "workspace_count": 0 });
    server.on("POST", "/variable-sets", [Reply::json(&set)]);
    let plumb = Plumb::signed_in(&server).await;

    for (usual, next) in
        [("pay", "Next: plumb var set"), ("default", "Next: plumb --business-unit pay var set")]
    {
        let mut command = plumb.command(&["variable-set", "create", "shared", "--business-unit", "pay"]);
        let ran = command.env("PLUMB_BUSINESS_UNIT", usual).output().await.unwrap();
        assert!(String::from_utf8_lossy(&ran.stderr).contains(next), "{ran:?}");
    }
}

#[tokio::test]
async fn one_output_is_printed_alone_unless_it_is_withheld() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let outputs = json!({ "serial": 4, "truncated": false, "items": [
        { "name": "url", "type": "string", "value": "https://x" },
        { "name": "key", "type": "string", "value": null, "withheld": "sensitive" },
    ] });
    server.on("GET", &format!("/workspaces/{WORKSPACE}/outputs"), [Reply::json(&outputs)]);

    for (name, code, printed) in [("url", 0, "https://x\n"), ("key", 1, ""), ("other", 1, "")] {
        let ran = plumb.run(&["output", WORKSPACE, name]).await;
        assert_eq!((ran.code, ran.stdout.as_str()), (code, printed), "{ran:?}");
    }
}
