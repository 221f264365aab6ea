//! New, moved and removed directories, and workspaces that are not opted in.

use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::{Pending, Success};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, NewPull};
use serde_json::json;

use super::resource;
use crate::git_flow::harness::{Flow, assert_says, sized};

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
async fn a_new_root_module_blocks_the_merge_until_it_is_planned() {
    let mut flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let number = flow.open_module("new", "queue").await;
    assert_eq!(flow.verdict("new", "plan").await, (Pending, "1 changed directory is not planned".to_owned()));
    let comment = flow.comment(number).await.body;
    assert_says(
        &comment,
        "`queue` is a new root module without a workspace. Run `plumb workspace create queue ",
    );
    assert_says(&comment, "--repo-ref main --dir queue` and `plumb workspace git queue --enable`");
    let shown = flow.list("pull-requests").await[0]["unplanned_directories"][0].clone();
    assert_eq!([&shown["directory"], &shown["is_new"]], [&json!("queue"), &json!(true)]);

    flow.add_workspace("queue", MAIN).await;
    flow.configure("queue", json!({ "webhook_enabled": true })).await;
    let comment = flow.say(BOB, number, "plumb plan -d queue").await;
    assert!(comment.contains("1 planned") && !comment.contains("not planned"), "{comment}");
    assert_eq!(flow.verdict("new", "plan").await.0, Success);
}

#[tokio::test]
async fn a_workspace_that_is_not_opted_in_is_named() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.configure("db", json!({ "webhook_enabled": false })).await;
    let number = flow.open("users", "db/users.tf").await;
    flow.settle().await;
    assert_eq!(flow.verdict("users", "plan").await.0, Pending);
    assert_says(flow.comment(number).await.body, "not opted in. Run `plumb workspace git db --enable`");
    assert_says(flow.say(BOB, number, "plumb plan -w db").await, "That workspace is not opted in");
    assert!(flow.runs("db").await.is_empty());

    flow.configure("db", json!({ "webhook_enabled": true })).await;
    let comment = flow.say(BOB, number, "plumb plan").await;
    assert!(comment.contains("1 planned") && !comment.contains("opted in"), "{comment}");
}

#[tokio::test]
async fn a_move_is_reported_with_the_command_that_keeps_the_state() {
    let flow = Flow::github().await;
    let code = sized(1);
    flow.forge
        .commit(ALICE, "move", &[("db/main.tf", None), ("postgres/main.tf", Some(code.as_str()))])
        .await;
    let number = flow.forge.open(NewPull::of("move")).await;
    flow.forge.commit(ALICE, "remove", &[("app/main.tf", None)]).await;
    flow.forge.open(NewPull::of("remove")).await;
    flow.settle().await;

    let comment = flow.comment(number).await.body;
    assert_says(&comment, "To keep the state of `db`, run `plumb workspace update db --dir postgres`");
    assert!(!comment.contains("destroy") && !comment.contains("removed"), "{comment}");
    let description = "1 changed directory is not planned. Workspaces: 1 moved".to_owned();
    assert_eq!(flow.verdict("move", "plan").await, (Pending, description));
    assert_eq!(flow.verdict("remove", "plan").await, (Success, "Workspaces: 1 removed".to_owned()));
}

#[tokio::test]
async fn a_var_file_runs_only_its_own_workspace_and_a_new_one_is_named() {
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

    let files =
        ["api/env/demo.tfvars", "api/env/example.tfvars", "db/env/qa.tfvars"].map(|path| (path, Some("")));
    flow.forge.commit(ALICE, "demo", &files).await;
    let number = flow.forge.open(NewPull::of("demo")).await;
    flow.settle().await;
    assert_eq!(
        flow.verdict("demo", "plan").await,
        (Pending, "1 changed directory is not planned. Workspaces: 3 unchanged".to_owned())
    );
    let comment = flow.comment(number).await.body;
    assert_says(&comment, "`api/env/demo.tfvars` is a new environment without a workspace");
    assert_says(&comment, "--dir api --var-file env/demo.tfvars`");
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
