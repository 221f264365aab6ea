//! Rules that create workspaces for new directories, or ignore them.

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::{Pending, Success};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, MergeStyle, NewPull};
use serde_json::{Value, json};

use super::harness::{Flow, assert_says, sized};

const PROPOSED: &str = "SELECT count(*) FROM workspaces WHERE proposed_by IS NOT NULL";
const ALL: &str = "SELECT count(*) FROM workspaces";

impl Flow {
    /// A flow whose rule gives `prod/*` the environment `dev` and a tag. Bob is an operator.
    async fn with_directory_rule() -> Self {
        let flow = Self::github().await;
        flow.link(BOB, Role::Operator).await;
        flow.set_directory_rule("prod/*", json!({ "environment": "dev", "tags": { "team": "core" } })).await;
        flow
    }

    async fn set_directory_rule(&self, pattern: &str, workspace: Value) {
        self.change_directory_rules(json!({ "set": [{ "pattern": pattern, "workspace": workspace }] })).await;
    }

    async fn change_directory_rules(&self, change: Value) {
        self.ok("PATCH", &format!("{}/rules", self.repository), change).await;
        self.settle().await;
    }

    /// The ID of the only workspace of the newest pull request.
    async fn proposed_workspace(&self) -> String {
        let pull = self.list("pull-requests").await.pop().unwrap();
        pull["workspaces"][0]["workspace_id"].as_str().unwrap().to_owned()
    }

    pub async fn workspace_names(&self) -> Vec<String> {
        self.list("workspaces").await.iter().map(|one| one["name"].as_str().unwrap().to_owned()).collect()
    }
}

#[tokio::test]
async fn a_new_directory_is_planned_and_its_approval_applies_it_after_the_merge() {
    let flow = Flow::with_directory_rule().await;
    let number = flow.open_module("queue", "prod/queue").await;
    assert_eq!(flow.verdict("queue", "plan").await.0, Success);
    assert_says(flow.say(BOB, number, "plumb plan -d prod/queue").await, "| planned");
    assert_eq!(flow.workspace_names().await, ["app", "db", "net"]);
    let id = flow.proposed_workspace().await;

    flow.command(BOB, number, "approve").await;
    let commit = flow.merge(number).await;
    assert_eq!(flow.applied(), ["prod/queue/main.tf="]);
    assert_eq!(flow.status(&commit, "apply").await, Some(Success));
    assert_says(flow.comment(number).await.body, "| `bob` |");
    let created = flow.list("workspaces").await.pop().unwrap();
    assert_eq!(
        [&created["id"], &created["name"], &created["tags"], &created["webhook_enabled"]],
        [&json!(id), &json!("prod-queue"), &json!({ "team": "core" }), &json!(true)]
    );
}

#[tokio::test]
async fn closing_retargeting_or_removing_the_directory_leaves_nothing_behind() {
    let flow = Flow::with_directory_rule().await;
    flow.push("release", "notes.txt", 1).await;
    let number = flow.open_module("queue", "prod/queue").await;
    let expect = async |proposed: i64| {
        flow.settle().await;
        assert_eq!(flow.count(ALL).await, 3 + proposed);
        assert_eq!(flow.count("SELECT count(*) FROM runs").await, proposed);
    };
    expect(1).await;
    flow.forge.close(number).await;
    expect(0).await;
    flow.forge.reopen(number);
    expect(1).await;
    flow.forge.retarget(number, "release");
    expect(0).await;
    flow.forge.retarget(number, MAIN);
    expect(1).await;
    flow.forge.commit(ALICE, "queue", &[("prod/queue/main.tf", None)]).await;
    expect(0).await;
    assert_eq!(flow.audited("workspace.delete").await.len(), 3);
}

#[tokio::test]
async fn a_proposed_workspace_cannot_be_run_locked_scheduled_or_edited() {
    let flow = Flow::with_directory_rule().await;
    flow.open_module("queue", "prod/queue").await;
    let id = flow.proposed_workspace().await;
    let path = format!("workspaces/{id}");
    let schedule = json!({ "name": "nightly", "command": "plan", "cron": "@daily", "time_zone": "UTC" });
    for (method, path, body) in [
        ("POST", "runs".to_owned(), json!({ "workspace_id": id, "command": "apply" })),
        ("POST", format!("{path}/lock"), json!({ "reason": "mine" })),
        ("POST", format!("{path}/schedules"), schedule),
        ("PUT", path.clone(), json!({ "state_writes": "runs_and_people" })),
        ("PATCH", format!("{path}/git"), json!({ "apply_mode": "before_merge" })),
    ] {
        let (status, answer) = flow.call(&flow.admin, method, &path, body).await;
        assert_eq!(status, StatusCode::CONFLICT, "{method} {path}: {answer}");
    }
    let conn = flow.plane.db().conn().await.unwrap();
    let state = "INSERT INTO tfstates (workspace_id, business_unit_id, lock_id)
                 SELECT id, business_unit_id, 'lock' FROM workspaces WHERE proposed_by IS NOT NULL";
    assert_says(conn.batch(state).await.unwrap_err(), "workspace_proposed");
}

#[tokio::test]
async fn of_several_pull_requests_with_one_directory_the_first_merge_creates_the_workspace() {
    let flow = Flow::with_directory_rule().await;
    let closed = flow.open_module("closed", "prod/queue").await;
    let merged = flow.open("merged", "prod/queue/a.tf").await;
    let open = flow.open("open", "prod/queue/b.tf").await;
    flow.settle().await;
    assert_eq!(flow.count(PROPOSED).await, 3);
    flow.command(BOB, open, "approve").await;
    let namesake = json!({ "name": "prod-queue", "environment": "dev", "repo_url": flow.forge.url(), "tf_working_dir": "x" });
    flow.ok("POST", "workspaces", namesake).await;

    flow.forge.close(closed).await;
    flow.merge(merged).await;
    assert_eq!((flow.count(PROPOSED).await, flow.count(ALL).await), (0, 5));
    let comment = flow.comment(open).await.body;
    assert_says(&comment, "prod-queue-2");
    assert_says(&comment, "another workspace has replaced");
}

#[tokio::test]
async fn the_second_merge_of_one_directory_gets_its_plan_status_from_the_run_of_the_merge() {
    let flow = Flow::with_directory_rule().await;
    let first = flow.open("first", "prod/queue/a.tf").await;
    let second = flow.open("second", "prod/queue/b.tf").await;
    flow.settle().await;
    flow.forge.merge(BOB, first, MergeStyle::Commit).await;
    flow.merge(second).await;

    assert_eq!((flow.count(PROPOSED).await, flow.count(ALL).await), (0, 4));
    for branch in ["first", "second"] {
        assert_eq!(flow.verdict(branch, "plan").await, (Success, "Workspaces: 1 planned".to_owned()));
    }
}

#[tokio::test]
async fn a_fork_creates_its_workspace_at_the_merge_and_a_draft_waits_for_a_command() {
    let flow = Flow::with_directory_rule().await;
    flow.forge.commit("dave", "dave:patch", &[("prod/cache/main.tf", Some(sized(1).as_str()))]).await;
    let fork = flow.forge.open(NewPull { author: "dave", ..NewPull::of("dave:patch") }).await;
    flow.settle().await;
    assert_says(flow.comment(fork).await.body, "from a fork creates its workspaces only when it is merged");
    assert_eq!(flow.count(ALL).await, 3);

    flow.push("draft", "prod/queue/main.tf", 1).await;
    let draft = flow.forge.open(NewPull { is_draft: true, ..NewPull::of("draft") }).await;
    flow.settle().await;
    assert_eq!(flow.count("SELECT count(*) FROM runs").await, 0);
    assert_says(flow.say(BOB, draft, "plumb plan").await, "| planned");

    flow.merge(fork).await;
    assert_says(flow.comment(fork).await.body, "1 awaiting approval");
}

#[tokio::test]
async fn a_merge_that_is_seen_only_afterwards_creates_the_workspace() {
    let flow = Flow::with_directory_rule().await;
    for (name, style) in [("a", MergeStyle::Commit), ("b", MergeStyle::Squash), ("c", MergeStyle::Rebase)] {
        let number = flow.open(name, &format!("prod/{name}/main.tf")).await;
        flow.forge.merge(BOB, number, style).await;
        flow.settle().await;
        assert_says(flow.comment(number).await.body, "1 awaiting approval");
    }
    assert_eq!(flow.workspace_names().await[3..], ["prod-a", "prod-b", "prod-c"]);
}

#[tokio::test]
async fn neither_a_move_nor_an_existing_directory_is_new_and_the_number_of_workspaces_is_bounded() {
    let flow = Flow::with_directory_rule().await;
    let code = sized(1);
    flow.push(MAIN, "prod/old/main.tf", 7).await;
    flow.open("old", "prod/old/more.tf").await;
    flow.forge.commit(ALICE, "move", &[("db/main.tf", None), ("prod/db/main.tf", Some(code.as_str()))]).await;
    let moving = flow.forge.open(NewPull::of("move")).await;
    flow.settle().await;
    assert_says(flow.comment(moving).await.body, "is **moved** from `db` to `prod/db`");
    assert_eq!(flow.count(ALL).await, 3);

    let paths = Vec::from_iter((0..101).map(|number| format!("prod/n{number}/main.tf")));
    let files = Vec::from_iter(paths.iter().map(|path| (path.as_str(), Some(code.as_str()))));
    flow.forge.commit(ALICE, "many", &files).await;
    let many = flow.forge.open(NewPull { is_draft: true, ..NewPull::of("many") }).await;
    flow.settle().await;
    assert_eq!(flow.count(PROPOSED).await, 100);
    assert_says(flow.comment(many).await.body, "creates at most 100 workspaces");
}

#[tokio::test]
async fn changing_the_rules_updates_open_pull_requests_and_the_most_specific_rule_wins() {
    let flow = Flow::github().await;
    let number = flow.open_module("one", "sandbox/one").await;
    flow.open_module("two", "sandbox/two").await;
    flow.open_module("similar", "sandboxes").await;
    assert_says(flow.comment(number).await.body, "has no credentials");

    flow.change_directory_rules(json!({ "set": [{ "pattern": "sandbox/", "ignore": true }] })).await;
    assert_says(flow.comment(number).await.body, "`sandbox/one` is ignored by the rule `sandbox`");
    assert_eq!(
        flow.verdict("two", "plan").await,
        (Success, "Only ignored directories are affected".to_owned())
    );
    assert_eq!(flow.verdict("similar", "plan").await.1, "Workspaces: 1 planned");
    let audited = flow.audited("repository.update").await.pop().unwrap();
    assert_eq!(audited["details"]["rules_set"][0]["pattern"], "sandbox");

    flow.set_directory_rule("sandbox/o*", json!({ "environment": "dev" })).await;
    assert_says(flow.comment(number).await.body, "| planned");
    let unconfirmed = format!("{PROPOSED} AND is_unconfirmed");
    assert_eq!((flow.count(PROPOSED).await, flow.count(&unconfirmed).await), (2, 1));

    flow.change_directory_rules(json!({ "remove": ["sandbox", "sandbox/o*"] })).await;
    assert_eq!(flow.count(&unconfirmed).await, 3);
}

#[tokio::test]
async fn a_rule_names_only_what_exists_and_creates_nothing_once_its_variable_set_is_deleted() {
    let flow = Flow::github().await;
    let rules = format!("{}/rules", flow.repository);
    let unknown = "01890000-0000-7000-8000-000000000000";
    for (workspace, error) in [
        (json!({ "environment": "prd" }), "approval rule (dev)"),
        (json!({ "environment": "dev", "branch": "other" }), "runs from Git (main)"),
        (json!({ "environment": "dev", "aws_account_id": "123456789012" }), "aws_account_id names"),
        (json!({ "environment": "dev", "variable_set_ids": [unknown] }), "variable_set_ids names"),
        (Value::Null, "either workspace settings or ignore"),
    ] {
        let change = json!({ "set": [{ "pattern": "prod", "workspace": workspace }] });
        assert_says(flow.refused("PATCH", &rules, change).await, error);
    }
    assert_eq!(flow.get(&rules).await["rules"], json!([]));

    let set = flow.ok("POST", "variable-sets", json!({ "name": "defaults" })).await["id"].clone();
    flow.set_directory_rule("prod", json!({ "environment": "dev", "variable_set_ids": [set] })).await;
    let first = flow.open_module("queue", "prod/queue").await;
    assert_eq!(flow.count("SELECT count(*) FROM variable_set_workspaces").await, 1);
    flow.forge.close(first).await;
    flow.settle().await;

    let path = format!("variable-sets/{}", set.as_str().unwrap());
    assert!(flow.call(&flow.admin, "DELETE", &path, None).await.0.is_success());
    assert_eq!(flow.get(&rules).await["rules"][0]["broken_field"], "variable_set_ids");
    let second = flow.open_module("cache", "prod/cache").await;
    assert_says(flow.comment(second).await.body, "variable set of the rule was deleted");
    assert_eq!((flow.verdict("cache", "plan").await.0, flow.count(PROPOSED).await), (Pending, 0));
}

#[tokio::test]
async fn no_rule_hides_a_move_or_decides_a_removal() {
    let flow = Flow::with_directory_rule().await;
    flow.change_directory_rules(json!({ "set": [{ "pattern": "sandbox", "ignore": true }] })).await;
    let (same, renamed) = (sized(1), "resource \"terraform_data\" \"renamed\" {}\n");
    flow.forge.commit(ALICE, "hide", &[("app/main.tf", None), ("sandbox/app/main.tf", Some(&same))]).await;
    flow.forge.open(NewPull::of("hide")).await;
    flow.forge.commit(ALICE, "rename", &[("db/main.tf", None), ("prod/store/main.tf", Some(renamed))]).await;
    let number = flow.forge.open(NewPull::of("rename")).await;
    flow.settle().await;

    assert_eq!(flow.verdict("hide", "plan").await.1, "Workspaces: 1 moved");
    assert_eq!(flow.verdict("rename", "plan").await.0, Pending);
    assert_says(flow.comment(number).await.body, "\nplumb destroy -w db\n");
}
