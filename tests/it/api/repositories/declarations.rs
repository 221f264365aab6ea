//! What the code of a workspace declares, and the health that follows from it before any run.

use plumbline_core::platform::access::Role;
use plumbline_test_support::plane::TestPlane;
use serde_json::{Value, json};

use super::imports::push;
use super::plane;
use crate::api::smart_http::{GitServer, Repository};

const CODE: &str = r#"
terraform {
  backend "s3" { key = "app" }
}
variable "zones" { type = list(string) }
variable "size" { default = 2 }
variable "password" {
  default   = "in-the-code"
  sensitive = true
}
"#;

fn write(repository: &Repository, path: &str, text: &str) {
    push(repository, |work| std::fs::write(work.join(path), text).expect("a file"));
}

async fn reasons(plane: &TestPlane, token: &str, workspace: &str) -> Vec<Value> {
    let (_, _, found) = plane.call("GET", workspace, token, None).await;
    let reasons = found["health"]["reasons"].as_array().expect("reasons");
    reasons.iter().map(|reason| reason["code"].clone()).collect()
}

#[tokio::test]
async fn declarations_follow_the_branch_and_unreadable_code_is_a_problem() {
    let plane = plane().await;
    let (admin, viewer) = (plane.user(Role::Admin).await, plane.user(Role::Viewer).await);
    let repository = Repository::with(&["app/main.tf", "other/main.tf"]);
    write(&repository, "app/main.tf", CODE);
    write(&repository, "prod.vars", "size = 3\n");
    let server = GitServer::serve(&repository, None).await;
    let new = json!({
        "name": "app", "environment": "dev", "repo_url": server.url, "tf_working_dir": "app",
        "var_files": ["../prod.vars"],
    });
    let (_, _, made) = plane.call("POST", "/api/v1/workspaces", &*admin, new).await;
    let workspace = format!("/api/v1/workspaces/{}", made["id"].as_str().unwrap());
    let path = format!("{workspace}/declarations");

    let found = plane.short(&path, &viewer, None).await;
    let fields = ["name", "type", "default", "is_required", "is_hcl", "is_sensitive", "var_file"];
    let rows =
        found["variables"].as_array().unwrap().iter().map(|row| fields.map(|field| row[field].clone()));
    assert_eq!(
        json!(Vec::from_iter(rows)),
        json!([
            ["zones", "list(string)", null, true, true, false, null],
            ["password", null, null, false, false, true, null],
            ["size", null, "2", false, false, false, "app/../prod.vars"],
        ])
    );
    assert_eq!((&found["problems"], &found["can_keep_backend"]), (&json!([]), &json!(true)));
    assert_eq!(reasons(&plane, &admin, &workspace).await, ["unadopted_state"]);

    let providers = "provider \"aws\" {}\nprovider \"google\" { credentials = \"key.json\" }\n";
    write(&repository, "app/main.tf", &format!("{CODE}{providers}"));
    assert_eq!(plane.short(&path, &viewer, None).await["clouds"], json!(["aws"]));

    write(&repository, "app/main.tf", "variable \"zones\" {\n");
    let problems = plane.short(&path, &viewer, None).await["problems"].to_string();
    assert!(problems.contains("main.tf: invalid HCL"), "{problems}");
    assert_eq!(reasons(&plane, &admin, &workspace).await, ["unadopted_state"]);

    write(&repository, "app/main.tf", "variable \"region\" {}\n");
    assert_eq!(plane.short(&path, &viewer, None).await["variables"][0]["name"], "region");
    assert!(reasons(&plane, &admin, &workspace).await.is_empty());

    let change = json!({ "repo_ref": "missing" });
    plane.call_with("PUT", &workspace, &*admin, change, &[("If-Match", "*")]).await;
    let found = plane.short(&path, &viewer, None).await;
    assert!(found["commit_sha"].is_null() && found["problems"][0].is_string(), "{found}");
}

#[tokio::test]
async fn a_result_is_reused_until_the_commit_or_the_workspace_changes() {
    let plane = plane().await;
    let (admin, viewer) = (plane.user(Role::Admin).await, plane.user(Role::Viewer).await);
    let repository = Repository::with(&["app/main.tf", "other/main.tf"]);
    let server = GitServer::serve(&repository, None).await;
    let new = json!({ "name": "app", "environment": "dev", "repo_url": server.url, "tf_working_dir": "app" });
    let (_, _, made) = plane.call("POST", "/api/v1/workspaces", &*admin, new).await;
    let workspace = format!("/api/v1/workspaces/{}", made["id"].as_str().unwrap());
    let path = format!("{workspace}/declarations");
    // A result that is read from the repository lacks this mark.
    let mark = r#"UPDATE finished_tasks SET result = result || '{"backend_file": "mark"}'"#;
    let is_reused = async || {
        plane.db().conn().await.unwrap().batch(mark).await.unwrap();
        plane.short(&path, &viewer, None).await["backend_file"] == "mark"
    };

    write(&repository, "app/main.tf", CODE);
    plane.short(&path, &admin, None).await;
    assert!(is_reused().await);

    write(&repository, "app/main.tf", "variable \"region\" {}\n");
    assert!(!is_reused().await);
    assert!(is_reused().await);

    let change = json!({ "tf_working_dir": "other" });
    plane.call_with("PUT", &workspace, &*admin, change, &[("If-Match", "*")]).await;
    assert!(!is_reused().await);
}

#[tokio::test]
async fn an_imported_backend_is_unadopted_until_the_workspace_keeps_it() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&["app/main.tf", "other/main.tf"]);
    write(&repository, "app/main.tf", CODE);
    let server = GitServer::serve(&repository, None).await;
    let imported = plane.short("/api/v1/workspaces/import", &admin, json!({ "repo_url": server.url })).await;
    let [app, other] =
        [0, 1].map(|at| format!("/api/v1/workspaces/{}", imported["created"][at]["id"].as_str().unwrap()));

    assert_eq!(reasons(&plane, &admin, &app).await, ["unadopted_state"]);
    assert!(reasons(&plane, &admin, &other).await.is_empty());

    plane.call("PUT", &format!("{app}/backend"), &*admin, json!({ "state_mode": "external" })).await;
    assert!(reasons(&plane, &admin, &app).await.is_empty());
}

#[tokio::test]
async fn a_new_variable_with_the_name_of_a_secret_is_checked_as_a_secret() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let secret = json!({ "key": "file:salt", "category": "env", "value": "AAAA", "is_secret": true });
    plane.call("POST", "/api/v1/variables", &*admin, secret).await;

    for (key, category, expected) in [
        ("salt", "env", json!([true, "similar_secret"])),
        ("salt", "terraform", json!([true, "similar_secret"])),
        ("TF_VAR_salt", "env", json!([true, "similar_secret"])),
        ("file:salt", "env", json!([true, null])),
        ("size", "env", json!([false, null])),
    ] {
        let body = json!({ "items": [{ "key": key, "category": category }] });
        let (_, _, found) = plane.call("POST", "/api/v1/variables/check", &*admin, body).await;
        let advice = &found["items"][0];
        assert_eq!(json!([advice["is_secret"], advice["warnings"][0]["code"]]), expected, "{key} {category}");
    }
}

#[tokio::test]
async fn checks_and_imports_use_the_latest_declarations() {
    let plane = plane().await;
    let admin = plane.user(Role::Admin).await;
    let repository = Repository::with(&["app/main.tf"]);
    write(&repository, "app/main.tf", &CODE.replace("password", "salt"));
    let server = GitServer::serve(&repository, None).await;
    let new = json!({ "name": "app", "environment": "dev", "repo_url": server.url, "tf_working_dir": "app" });
    let (_, _, made) = plane.call("POST", "/api/v1/workspaces", &*admin, new).await;
    let workspace = format!("/api/v1/workspaces/{}", made["id"].as_str().unwrap());
    let check = async || {
        let items = ["salt", "zones"].map(|key| json!({ "key": key, "is_secret": false, "is_hcl": false }));
        let body = json!({ "workspace_id": made["id"], "items": items });
        let (_, _, found) = plane.call("POST", "/api/v1/variables/check", &*admin, body).await;
        let code = |at: usize| found["items"][at]["warnings"][0]["code"].clone();
        json!([found["is_code_outdated"], code(0), code(1)])
    };

    assert_eq!(check().await, json!([true, null, null]));
    plane.short(&format!("{workspace}/declarations"), &admin, None).await;
    assert_eq!(check().await, json!([false, "exposed_secret", "wrong_type"]));
    plane.advance(std::time::Duration::from_secs(60)).await;
    assert_eq!(check().await, json!([true, "exposed_secret", "wrong_type"]));

    let file = json!({ "content": "salt = \"pepper\"\nzones = {}\n" });
    let (_, _, imported) = plane.call("POST", &format!("{workspace}/variables/import"), &*admin, file).await;
    assert_eq!(imported["items"][0]["is_secret"], true, "{imported}");
    assert_eq!(imported["items"][1]["warning"], "The code expects a list, but the value is a map.");
}
