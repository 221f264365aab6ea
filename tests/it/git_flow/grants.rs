//! Grants in comment commands and reviews, and what a repository's content can do to their selectors.

use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::{Pending, Success};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, Verdict};
use serde_json::{Value, json};

use super::harness::{Flow, assert_says, sized};

const ERIN: &str = "erin";

impl Flow {
    /// Returns the grant's API path.
    async fn grant_on(&self, email: &str, rights: &[&str], glob: &str) -> String {
        let grant = json!({ "user": email, "rights": rights, "selector": { "names": [glob] } });
        format!("grants/{}", self.ok("POST", "grants", grant).await["id"].as_str().unwrap())
    }

    /// Opens and plans a pull request that changes `db` and `net`.
    async fn open_for_two(&self) -> i64 {
        self.push("both", "db/users.tf", 1).await;
        let number = self.open("both", "net/vpc.tf").await;
        self.settle().await;
        number
    }

    async fn may_plan(&self, token: &str, workspace: &str) -> bool {
        let (_, shown) = self.call(token, "GET", workspace, None).await;
        shown["permissions"].as_array().unwrap().contains(&json!("plan"))
    }
}

#[tokio::test]
async fn a_command_acts_where_its_author_has_a_grant_and_the_reply_names_the_rest() {
    let flow = Flow::github().await;
    let erin = flow.link(ERIN, Role::Viewer).await;
    flow.grant_on(&erin, &["plan"], "net").await;
    let number = flow.open_for_two().await;

    assert_says(flow.say(ERIN, number, "plumb plan").await, "no grant there: db (needs plan).");
    assert_eq!((flow.runs("db").await.len(), flow.runs("net").await.len()), (1, 2));
    assert_says(flow.say(ERIN, number, "plumb plan -w app").await, "no grant there: app (needs plan).");
    assert_eq!(flow.list("pull-requests").await[0]["workspaces"].as_array().unwrap().len(), 2);
    assert_says(flow.command(ERIN, number, "approve").await, "db (needs approve), net (needs approve).");
    assert!(flow.audited("run.vote").await.is_empty());

    flow.grant_on(&erin, &["approve"], "net").await;
    assert_says(flow.command(ERIN, number, "approve").await, "no grant there: db (needs approve).");
    let commit = flow.merge(number).await;
    assert_eq!(flow.applied(), ["net/vpc.tf=1"]);
    assert_eq!(flow.last("db").await, "push apply awaiting_approval");
    assert_ne!(flow.status(&commit, "apply").await, Some(Success));
}

#[tokio::test]
async fn cancel_stops_only_the_runs_that_its_author_may_start() {
    let flow = Flow::github().await;
    flow.grant_on(&flow.link(ERIN, Role::Viewer).await, &["plan"], "db").await;
    flow.push("both", "db/users.tf", 1).await;
    let number = flow.open("both", "net/vpc.tf").await;
    flow.receive().await;

    assert_says(flow.say(ERIN, number, "plumb cancel").await, "no grant there: net (needs plan).");
    assert_eq!(flow.history("db").await, ["pull_request plan cancelled"]);
    assert_eq!(flow.history("net").await, ["pull_request plan planned"]);
}

#[tokio::test]
async fn apply_and_approve_are_separate_and_a_partial_apply_is_not_green() {
    let flow = Flow::github().await;
    flow.grant_on(&flow.link(ERIN, Role::Viewer).await, &["apply"], "net").await;
    flow.grant_on(&flow.link(BOB, Role::Viewer).await, &["approve"], "*").await;
    for name in ["db", "net"] {
        flow.configure(name, json!({ "apply_mode": "before_merge" })).await;
    }
    let number = flow.open_for_two().await;
    flow.forge.review(BOB, number, Verdict::Approve).await;
    flow.settle().await;

    assert_says(flow.command(ERIN, number, "apply").await, "another user must approve first");
    assert_says(flow.command(BOB, number, "apply").await, "db (needs apply), net (needs apply).");
    flow.command(BOB, number, "approve").await;
    assert!(flow.applied().is_empty());

    assert_says(flow.command(ERIN, number, "apply").await, "no grant there: db (needs apply).");
    assert_eq!(flow.applied(), ["net/vpc.tf=1"]);
    assert_eq!(flow.verdict("both", "apply").await.0, Pending);

    assert_says(flow.say(BOB, number, "plumb unlock").await, "no grant there: net (needs apply).");
    assert_ne!(flow.holder("net").await, Value::Null);
    flow.say(ERIN, number, "plumb unlock").await;
    assert_eq!(flow.holder("net").await, Value::Null);
}

#[tokio::test]
async fn a_review_counts_where_its_author_may_approve_and_only_while_they_may() {
    let flow = Flow::github().await;
    flow.ok("PATCH", &flow.repository, json!({ "count_reviews": true })).await;
    let grant = flow.grant_on(&flow.link(BOB, Role::Viewer).await, &["approve"], "net").await;
    let number = flow.open_for_two().await;
    flow.forge.next_second().await;
    flow.forge.review(BOB, number, Verdict::Approve).await;
    flow.settle().await;

    assert_says(flow.comment(number).await.body, "db: you may not approve there");
    let votes = flow.audited("run.vote").await;
    assert_eq!((votes.len(), &votes[0]["run_id"]), (1, &flow.latest("net").await["id"]));

    assert!(flow.call(&flow.admin, "DELETE", &grant, None).await.0.is_success());
    flow.merge(number).await;
    assert_eq!(flow.last("net").await, "push apply awaiting_approval");
    assert!(flow.applied().is_empty());
}

#[tokio::test]
async fn the_author_of_a_new_directory_cannot_name_its_workspace_into_a_grant() {
    let flow = Flow::github().await;
    let rule = json!({ "pattern": "apps/*", "workspace": { "environment": "dev" } });
    flow.ok("PATCH", &format!("{}/rules", flow.repository), json!({ "set": [rule] })).await;
    let (erin, bob) = (flow.link(ERIN, Role::Viewer).await, flow.link(BOB, Role::Viewer).await);
    flow.grant_on(&erin, &["plan"], "*-mine").await;
    flow.grant_on(&bob, &["plan"], "apps-*").await;
    let (erin, bob) = (flow.plane.login(&erin).await, flow.plane.login(&bob).await);
    let number = flow.open_module("new", "apps/mine").await;
    assert_says(flow.say(ERIN, number, "plumb plan").await, "apps-mine (needs plan)");

    flow.merge(number).await;
    let created = flow.list("workspaces").await.pop().unwrap();
    assert_eq!(created["name"], "apps-mine");
    let gained =
        flow.audited("workspace.create").await.pop().unwrap()["details"]["selectors"]["gained"].take();
    assert!(gained[0]["summary"].to_string().contains("(name apps-*)") && gained[1].is_null(), "{gained}");
    let path = format!("workspaces/{}", created["id"].as_str().unwrap());
    assert_eq!((flow.may_plan(&erin, &path).await, flow.may_plan(&bob, &path).await), (false, true));

    flow.ok("PUT", &path, json!({ "name": "apps-mine" })).await;
    assert!(flow.may_plan(&erin, &path).await);
    let details = flow.audited("workspace.update").await.pop().unwrap()["details"].take();
    assert_eq!(
        [&details["name_confirmed"], &details["selectors"]["gained"][0]["kind"]],
        [&json!(true), &json!("grant")]
    );
}

#[tokio::test]
async fn a_push_of_atlantis_yaml_or_of_a_moved_directory_changes_no_setting() {
    let flow = Flow::github().await;
    let settings = async || {
        let fields = ["name", "environment", "tags", "aws_account_id", "repo_ref", "tf_working_dir"];
        let all = flow.list("workspaces").await;
        Vec::from_iter(all.iter().map(|one| fields.map(|field| one[field].clone())))
    };
    let before = settings().await;
    let (projects, code) = ("version: 3\nprojects:\n  - name: mine\n    dir: net\n", sized(1));
    let files =
        [("atlantis.yaml", Some(projects)), ("db/main.tf", None), ("qa/db/main.tf", Some(code.as_str()))];
    flow.forge.commit(ALICE, MAIN, &files).await;
    flow.settle().await;

    assert_eq!(flow.get(&flow.workspace("db")).await["path_status"], "orphaned");
    assert_eq!(settings().await, before);
}
