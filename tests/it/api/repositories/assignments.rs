//! Guessed environments, settings by path, and the needs of imported stacks.

use http::StatusCode;
use plumbline_core::platform::access::Role;
use serde_json::json;

use super::imports::push;
use super::plane;
use crate::api::smart_http::{GitServer, Repository};

const ASSIGN: &str = "/api/v1/workspaces/assign";
const DISCOVER: &str = "/api/v1/workspaces/discover";
const IMPORT: &str = "/api/v1/workspaces/import";

#[tokio::test]
async fn a_guess_is_shown_on_runs_until_an_admin_confirms_it() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&["billing/main.tf", "dns/main.tf"]);
    let server = GitServer::serve(&repository, None).await;
    let assignments = json!([{ "pattern": "dns", "environment": "prod", "aws_account_id": "123456789012" }]);
    let imported =
        plane.short(IMPORT, &admin, json!({ "repo_url": server.url, "assignments": assignments })).await;
    let [billing, dns] = [0, 1].map(|at| imported["created"][at]["id"].as_str().unwrap());
    let get = async |path: String| plane.call("GET", &format!("/api/v1/{path}"), &*admin, None).await.2;
    let chosen = get(format!("workspaces/{dns}")).await;
    assert_eq!(
        json!(["environment", "aws_account_id", "environment_guessed"].map(|key| &chosen[key])),
        json!(["prod", "123456789012", false])
    );
    let new_run = json!({ "workspace_id": billing, "command": "plan" });
    let (_, _, run) = plane.call("POST", "/api/v1/runs", &*admin, new_run).await;
    let run = format!("runs/{}", run["id"].as_str().unwrap());

    let assignments =
        json!([{ "pattern": "bill*", "environment": "dev" }, { "pattern": "typo", "region": "global" }]);
    let (_, _, preview) =
        plane.call("POST", ASSIGN, &*admin, json!({ "assignments": assignments, "dry_run": true })).await;
    assert_eq!(
        preview["workspaces"][0]["changes"],
        json!([{ "field": "environment", "from": "dev", "to": "dev" }])
    );
    assert_eq!(preview["unmatched"], json!(["typo"]));
    let guessed = get(format!("workspaces/{billing}")).await;
    assert_eq!([&guessed["environment_guessed"], &guessed["environment_confirmable"]], [true, true]);
    assert_eq!(get(run.clone()).await["notices"][0]["code"], "guessed_environment");

    let (_, _, done) = plane.call("POST", ASSIGN, &*admin, json!({ "assignments": assignments })).await;
    assert_eq!(done, preview);
    assert_eq!(get(run).await["notices"], json!([]));
    let log = get("audit?action=workspace.update".into()).await;
    assert_eq!(
        log["items"][0]["details"]["environment_confirmed"],
        json!({ "guess": "dev", "environment": "dev" })
    );
}

#[tokio::test]
async fn an_assignment_that_fails_for_one_workspace_changes_none() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&["billing/main.tf", "dns/main.tf"]);
    let server = GitServer::serve(&repository, None).await;
    plane.short(IMPORT, &admin, json!({ "repo_url": server.url })).await;

    for wrong in [json!({ "pattern": "dns", "gcp_project_id": "unregistered" }), json!({ "pattern": "dns" })]
    {
        let assignments = json!([{ "pattern": ".", "environment": "prod" }, wrong]);
        let (status, _, problem) =
            plane.call("POST", ASSIGN, &*admin, json!({ "assignments": assignments })).await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{problem}");
    }

    let (_, _, list) = plane.call("GET", "/api/v1/workspaces?environment=prod", &*admin, None).await;
    assert_eq!(list["items"], json!([]));
}

#[tokio::test]
async fn a_variable_is_no_longer_needed_once_the_workspace_has_it() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&["dns/main.tf"]);
    push(&repository, |work| {
        std::fs::write(work.join("dns/variables.tf"), "variable \"zone\" {}\n").unwrap()
    });
    let server = GitServer::serve(&repository, None).await;
    let request = json!({ "repo_url": server.url });
    let imported = plane.short(IMPORT, &admin, request.clone()).await;
    let created = &imported["created"][0];
    assert_eq!(created["needs"][0]["command"], "plumb var set zone VALUE --workspace dns");

    let path = format!("/api/v1/workspaces/{}/variables", created["id"].as_str().unwrap());
    plane.call("POST", &path, &*admin, json!({ "key": "zone", "value": "example.com" })).await;

    let found = plane.short(DISCOVER, &admin, request).await;
    assert_eq!(found["candidates"][0]["needs"][0]["kind"], "state", "{found}");
}
