//! The inputs of workspaces, and workspaces that are not opted in.

use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::Pending;
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, NewPull};
use serde_json::json;

use super::resource;
use crate::git_flow::harness::{Flow, assert_says};

impl Flow {
    /// Opens a pull request that adds a root module.
    pub async fn open_module(&self, branch: &str, directory: &str) -> i64 {
        let path = format!("{directory}/main.tf");
        self.forge.commit(ALICE, branch, &[(path.as_str(), Some(resource("new").as_str()))]).await;
        let number = self.forge.open(NewPull::of(branch)).await;
        self.settle().await;
        number
    }
}

#[tokio::test]
async fn a_workspace_that_is_not_opted_in_is_named() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.configure("db", json!({ "webhook_enabled": false })).await;
    let number = flow.open("users", "db/users.tf").await;
    flow.settle().await;
    assert_eq!(flow.verdict("users", "plan").await.0, Pending);
    assert_says(
        flow.comment(number).await.body,
        "does not run from Git. Run `plumb workspace git db --enable`",
    );
    assert_says(flow.say(BOB, number, "plumb plan -w db").await, "That workspace does not run from Git");
    assert!(flow.runs("db").await.is_empty());
    flow.ok("PUT", &flow.workspace("db"), json!({ "name": "data" })).await;
    assert_says(
        &flow.list("pull-requests").await[0]["unplanned_directories"],
        "plumb workspace git data --enable",
    );

    flow.configure("db", json!({ "webhook_enabled": true })).await;
    let comment = flow.say(BOB, number, "plumb plan").await;
    assert!(comment.contains("| planned") && !comment.contains("run from Git"), "{comment}");
}

#[tokio::test]
async fn a_var_file_runs_only_its_own_workspace() {
    let mut flow = Flow::github().await;
    let files = ["api/main.tf", "api/env/qa.tfvars", "api/env/live.tfvars"].map(|path| (path, Some("")));
    flow.forge.commit(ALICE, MAIN, &files).await;
    for name in ["qa", "live"] {
        let new = json!({
            "name": name, "environment": name, "repo_url": flow.forge.url(), "repo_ref": MAIN,
            "tf_working_dir": "api", "var_files": [format!("env/{name}.tfvars")],
        });
        let created = flow.ok("POST", "workspaces", new).await;
        flow.workspaces.insert(name, created["id"].as_str().unwrap().to_owned());
        flow.configure(name, json!({ "webhook_enabled": true })).await;
    }
    flow.settle().await;

    flow.forge.commit(ALICE, MAIN, &[("api/env/qa.tfvars", Some("size = 2"))]).await;
    flow.settle().await;
    assert_eq!([flow.runs("qa").await.len(), flow.runs("live").await.len()], [1, 0]);
}

#[tokio::test]
async fn a_script_that_the_build_command_names_is_an_input() {
    let flow = Flow::github().await;
    let path = format!("workspaces/{}/backend", flow.workspaces["app"]);
    flow.ok("PUT", &path, json!({ "build_command": "sh '../scripts/build.sh' && true" })).await;
    flow.forge.commit(ALICE, MAIN, &[("scripts/other.sh", Some(""))]).await;
    flow.settle().await;
    assert_eq!(flow.runs("app").await.len(), 0);

    flow.forge.commit(ALICE, MAIN, &[("scripts/build.sh", Some(""))]).await;
    flow.settle().await;
    assert_eq!(flow.runs("app").await.len(), 1);
}
