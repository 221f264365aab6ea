//! Imports with `atlantis.yaml`, after a move, and into a connected repository.

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_runtime::Function;
use plumbline_test_support::git::git;
use serde_json::json;

use super::plane;
use crate::api::smart_http::{GitServer, Repository};

const DISCOVER: &str = "/api/v1/workspaces/discover";
const IMPORT: &str = "/api/v1/workspaces/import";
const CONFIG: &str = "\u{feff}version: 3\r
automerge: true\r
projects:\r
  - {name: network, dir: net}\r
  - name: billing\r
    dir: terraform\r
    workspace: prod\r
    terraform_version: v1.5.7\r
    execution_order_group: 1\r
    autoplan: {when_modified: ['*.tf', ../policies/*.json]}\r
";

/// Edits the work tree and pushes the result.
pub(super) fn push(repository: &Repository, edit: impl FnOnce(&std::path::Path)) {
    let work = repository.root().with_file_name("work");
    edit(&work);
    git(&work, &["add", "--all"]);
    git(&work, &["commit", "--quiet", "-m", "Edit"]);
    git(&work, &["push", "--quiet", "../served/infra.git", "HEAD:main"]);
}

fn with_config(text: &str) -> Repository {
    let repository = Repository::with(&["net/main.tf", "terraform/main.tf", "terraform/env/prod.tfvars"]);
    push(&repository, |work| std::fs::write(work.join("atlantis.yaml"), text).expect("a file"));
    repository
}

#[tokio::test]
async fn discovered_projects_are_stored_with_all_their_settings_once() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = with_config(CONFIG);
    let server = GitServer::serve(&repository, None).await;
    let found = plane.short(DISCOVER, &admin, json!({ "repo_url": server.url })).await;
    assert!(found["atlantis"]["warnings"][0].to_string().contains("automerge"), "{found}");

    plane
        .call("POST", IMPORT, &*admin, json!({ "repo_url": server.url, "entries": found["candidates"] }))
        .await;
    let (task, imported) = plane.do_short().await;
    let again = plumbline_outbound::handle(&plane.as_function(Function::Outbound), &task).await;

    assert_eq!(imported, again);
    let created = &imported.unwrap()["created"];
    let path = format!("/api/v1/workspaces/{}", created[1]["id"].as_str().unwrap());
    let (_, _, stored) = plane.call("GET", &path, &*admin, None).await;
    assert_eq!(
        json!(
            ["name", "environment", "terraform_workspace", "tool_version", "var_files"]
                .map(|key| &stored[key])
        ),
        json!(["billing", "prod", "prod", "1.5.7", ["env/prod.tfvars"]])
    );
    let (_, _, settings) = plane.call("GET", &format!("{path}/git"), &*admin, None).await;
    assert_eq!(settings["trigger_paths"], json!(["policies/*.json"]));
    assert_eq!(settings["depends_on"], json!([created[0]["id"]]));
    let (_, _, log) = plane.call("GET", "/api/v1/audit?action=workspace.update", &*admin, None).await;
    assert_eq!(log["items"].as_array().map(Vec::len), Some(1));
}

#[tokio::test]
async fn an_import_returns_and_audits_the_rules_that_cover_its_workspaces() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&["envs/dev/main.tf", "envs/prod/main.tf", "dns/main.tf"]);
    let server = GitServer::serve(&repository, None).await;
    let rule = json!({ "name": "dev", "selector": { "environments": ["dev"] }, "max_risk": "additive" });
    let (_, _, rule) = plane.call("POST", "/api/v1/auto-apply-rules", &*admin, rule).await;

    let result = plane.short(IMPORT, &admin, json!({ "repo_url": server.url })).await;

    // The environment of `dns` is a guess, which the rule does not match.
    let gain = &result["gained"][0];
    assert_eq!([&gain["id"], &gain["workspace_count"]], [&rule["id"], &json!(1)], "{result}");
    let (_, _, log) = plane.call("GET", "/api/v1/audit?action=workspace.import", &*admin, None).await;
    let details = log["items"].as_array().unwrap().iter().map(|entry| &entry["details"]);
    let covered = details.filter(|details| details["selectors"]["gained"][0]["id"] == rule["id"]);
    assert_eq!(Vec::from_iter(covered.map(|details| &details["tf_working_dir"])), ["envs/dev"]);
}

#[tokio::test]
async fn a_malformed_file_fails_with_its_line_unless_it_is_ignored() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = with_config("version: 3\nprojects:\n  - name: network\n");
    let server = GitServer::serve(&repository, None).await;

    plane.call("POST", IMPORT, &*admin, json!({ "repo_url": server.url })).await;
    let failure = plane.do_short_and_settle().await.unwrap_err();
    let ignored =
        plane.short(IMPORT, &admin, json!({ "repo_url": server.url, "ignore_atlantis": true })).await;

    assert!(
        failure.why().starts_with("atlantis.yaml: projects[0]: missing key `dir` (line 3)"),
        "{failure:?}"
    );
    assert_eq!(ignored["created"].as_array().map(Vec::len), Some(2), "{ignored}");
}

#[tokio::test]
async fn a_project_with_a_mistyped_directory_is_a_failure() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = with_config("version: 3\nprojects:\n  - dir: nett\n");
    let server = GitServer::serve(&repository, None).await;

    let result = plane.short(IMPORT, &admin, json!({ "repo_url": server.url })).await;

    assert_eq!(result["failed"], 1, "{result}");
}

#[tokio::test]
async fn a_moved_directory_is_imported_only_on_request() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&["prod/cache/main.tf"]);
    let server = GitServer::serve(&repository, None).await;
    plane.short(IMPORT, &admin, json!({ "repo_url": server.url })).await;
    push(&repository, |work| std::fs::rename(work.join("prod/cache"), work.join("prod/redis")).unwrap());

    for entries in [json!(null), json!([{ "path": "prod/redis" }])] {
        let result = plane.short(IMPORT, &admin, json!({ "repo_url": server.url, "entries": entries })).await;
        assert_eq!(result["created"], json!([]));
        let reason = result["skipped"][0]["reason"].to_string();
        assert!(reason.contains("plumb workspace update cache --dir prod/redis"), "{result}");
    }
    let entries = json!([{ "path": "prod/redis", "ignore_move": true }]);
    let result = plane.short(IMPORT, &admin, json!({ "repo_url": server.url, "entries": entries })).await;
    assert_eq!(result["created"][0]["name"], "redis");
}

#[tokio::test]
async fn an_import_reports_whether_its_repository_is_connected() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&["dns/main.tf"]);
    let server = GitServer::serve(&repository, None).await;
    plane.call("POST", IMPORT, &*admin, json!({ "repo_url": server.url })).await;
    let (task, before) = plane.do_short().await;

    let connection = json!({ "url": server.url, "forge": "none" });
    let (status, _, body) = plane.call("POST", "/api/v1/repositories", &*admin, connection).await;
    let after = plumbline_outbound::handle(&plane.as_function(Function::Outbound), &task).await;

    assert_eq!(status, StatusCode::CREATED, "{body}");
    assert_eq!([before, after].map(|result| result.unwrap()["is_connected"] == true), [false, true]);
}

#[tokio::test]
async fn each_state_of_a_directory_is_imported_once_with_what_selects_it() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository =
        Repository::with(&["app/main.tf", "net/main.tf", "web/qa.tfbackend", "web/test.tfbackend"]);
    let state = "remote_state { config = { key = get_env(\"STAGE\", \"\") } }\n";
    let app = format!("{state}dependency \"net\" {{ config_path = \"../net\" }}\n");
    push(&repository, |work| {
        std::fs::write(work.join("app/terragrunt.hcl"), app).unwrap();
        std::fs::write(work.join("net/terragrunt.hcl"), state).unwrap();
        std::fs::write(work.join("web/main.tf"), "terraform {\n backend \"s3\" {}\n}\n").unwrap();
    });
    let server = GitServer::serve(&repository, None).await;
    // Both values are in the environment `dev`, so only the variant tells their workspaces apart.
    let request = json!({ "repo_url": server.url, "each": { "STAGE": ["qa", "test"] } });
    let found = plane.short(DISCOVER, &admin, request.clone()).await;

    let result =
        plane.short(IMPORT, &admin, json!({ "repo_url": server.url, "entries": found["candidates"] })).await;

    let created = result["created"].as_array().unwrap();
    assert_eq!(
        Vec::from_iter(created.iter().map(|one| &one["name"])),
        ["app-qa", "app-test", "net-qa", "net-test", "web-qa", "web-test"]
    );
    assert_eq!(created[1]["depends_on"], json!(["net-test"]));
    let path = |at: usize| format!("/api/v1/workspaces/{}", created[at]["id"].as_str().unwrap());
    let (_, _, variables) =
        plane.call("GET", &format!("{}/variables/effective", path(1)), &*admin, None).await;
    assert_eq!(
        [&variables["items"][0]["key"], &variables["items"][0]["value"]],
        ["STAGE", "test"],
        "{variables}"
    );
    let (_, _, kept) = plane
        .call("PUT", &format!("{}/backend", path(5)), &*admin, json!({ "state_mode": "external" }))
        .await;
    assert_eq!(kept["backend_config"], json!(["test.tfbackend"]), "{kept}");
    for request in [request, json!({ "repo_url": server.url })] {
        let again = plane.short(IMPORT, &admin, request).await;
        assert_eq!([&again["created"], &again["updated"]], [&json!([]), &json!(null)], "{again}");
    }
    for variant in [json!({ "variables": { "LD_PRELOAD": "a" } }), json!({ "backend_file": "../../a" })] {
        let request = json!({ "repo_url": server.url, "entries": [{ "path": "web", "variant": variant }] });
        let (status, _, body) = plane.call("POST", IMPORT, &*admin, request).await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY, "{body}");
    }
}
