//! The runs that a pull request causes or waits for: its record of them, and the commands that decide them.

use plumbline_core::delivery::pull_requests::carry_over;
use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::{Failure, Success};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, MergeStyle, NewPull, Verdict};
use serde_json::json;

use super::forge::next_in;
use super::harness::{Flow, assert_says, run_path};
use super::terraform::NET_OUTPUTS;

async fn linked() -> Flow {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow
}

async fn roles(flow: &Flow, number: i64) -> Vec<String> {
    let pull = flow.list("pull-requests").await.into_iter().find(|pull| pull["number"] == number).unwrap();
    pull["runs"].as_array().unwrap().iter().map(|run| run["role"].as_str().unwrap().to_owned()).collect()
}

/// Merges an approved pull request whose apply fails. Returns its number and its merge commit.
async fn merge_and_fail(flow: &Flow) -> (i64, String) {
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    flow.follow(number, "approve").await;
    let commit = flow.forge.merge(BOB, number, MergeStyle::Commit).await;
    flow.receive().await;
    flow.execute().await;
    flow.work().await;
    flow.fail_apply(false).await;
    flow.settle().await;
    (number, commit)
}

#[tokio::test]
async fn an_apply_before_the_merge_stays_in_the_comment() {
    let flow = linked().await;
    let number = flow.apply_before_merge("net").await;
    let apply = run_path(&flow.latest("net").await);
    flow.push("net", "README.md", 1).await;
    flow.settle().await;
    flow.merge(number).await;

    let comment = flow.comment(number).await.body;
    for phrase in [": 1 applied (", &apply, "| `bob` |", "terraform_data.net_new", "Nothing left to do"] {
        assert_says(&comment, phrase);
    }
    assert_eq!(roles(&flow, number).await, ["plan", "apply", "plan", "merge"]);
}

#[tokio::test]
async fn a_failure_is_announced_once_and_outlasts_the_pull_request_that_fixes_it() {
    let flow = linked().await;
    let (number, commit) = merge_and_fail(&flow).await;
    let failed = run_path(&flow.latest("net").await);
    let fix = flow.open("fix", "net/fix.tf").await;
    flow.settle().await;
    assert_says(flow.follow(fix, "approve").await, &format!("the unapplied change of #{number}"));
    flow.merge(fix).await;
    assert_says(flow.comment(fix).await.body, &format!("**also applied** the change of #{number}"));

    let comments = flow.own_comments(number).await;
    let [summary, alert] = &comments[..] else { panic!("{comments:#?}") };
    for phrase in ["@alice, ", &failed, "quota exceeded", "\nplumb retry\n"] {
        assert_says(&alert.body, phrase);
    }
    for phrase in [": 1 failed (", &failed, &format!(") again by #{fix}"), "Nothing left to do"] {
        assert_says(&summary.body, phrase);
    }
    assert!(!summary.body.contains("net_fix"), "{}", summary.body);
    assert_eq!(flow.status(&commit, "apply").await, Some(Failure));
    assert_eq!(roles(&flow, number).await, ["plan", "merge", "later"]);
}

#[tokio::test]
async fn a_retry_is_the_pull_requests_own_run_although_the_branch_has_moved() {
    let flow = linked().await;
    let (number, commit) = merge_and_fail(&flow).await;
    flow.push(MAIN, "README.md", 1).await;
    flow.settle().await;

    assert_says(flow.follow(number, "retry").await, "has earlier runs: [failed](");
    assert_eq!(flow.status(&commit, "apply").await, Some(Success));
    assert_says(flow.say(BOB, number, "plumb retry").await, "nothing for that command to do");
    assert_eq!(roles(&flow, number).await, ["plan", "merge", "merge"]);
}

#[tokio::test]
async fn a_push_supersedes_the_waiting_repetition_of_an_earlier_push() {
    let flow = linked().await;
    merge_and_fail(&flow).await;
    flow.ok("POST", &format!("{}/repeat", run_path(&flow.latest("net").await)), json!({})).await;
    flow.settle().await;
    let first = run_path(&flow.latest("net").await);
    flow.ok("POST", &format!("{first}/cancel"), json!({})).await;
    flow.ok("POST", &format!("{first}/repeat"), json!({})).await;
    flow.settle().await;
    flow.push(MAIN, "net/vpc.tf", 2).await;
    flow.settle().await;
    assert_eq!(
        flow.history("net").await[3..],
        ["repetition apply superseded", "push apply awaiting_approval"]
    );
}

#[tokio::test]
async fn a_plan_with_a_rejected_change_names_it_and_has_the_rules_of_its_merge() {
    let flow = linked().await;
    flow.link(ALICE, Role::Operator).await;
    flow.add_rule("net", json!({ "not_author": true })).await;
    flow.push("vpc", "net/vpc.tf", 1).await;
    let rejected = flow.forge.open(NewPull { author: "dave", ..NewPull::of("vpc") }).await;
    flow.settle().await;
    flow.merge(rejected).await;
    assert_says(flow.command(BOB, rejected, "reject").await, "1 rejected");
    assert_eq!(flow.own_comments(rejected).await.len(), 1);

    let number = flow.open("dns", "net/dns.tf").await;
    flow.settle().await;
    let comment = flow.comment(number).await.body;
    assert_says(&comment, &format!("**rejected** change of #{rejected}"));
    assert_says(&comment, "2 more approvals required");

    flow.follow(rejected, "retry").await;
    assert_eq!(flow.latest("net").await["status"], "awaiting_approval");
    assert_says(flow.command(BOB, number, "approve").await, "1 more approval required");
}

#[tokio::test]
async fn an_apply_overtakes_the_dependent_run_that_its_pull_request_caused() {
    let flow = linked().await;
    flow.configure("net", json!({ "apply_mode": "before_merge" })).await;
    flow.configure("db", json!({ "apply_mode": "before_merge", "depends_on": [flow.workspaces["net"]] }))
        .await;
    // So that the run of the target branch needs approval.
    flow.cloud.lock().unwrap().resources.remove("db");
    let reader = format!("locals {{ subnet = {NET_OUTPUTS}.id }}\n");
    flow.forge.commit(ALICE, "both", &[("db/reader.tf", Some(&reader))]).await;
    let number = flow.open("both", "net/outputs.tf").await;
    flow.settle().await;
    assert_says(next_in(&flow.comment(number).await.body), "cannot be applied yet: it has no approval");
    flow.forge.review(BOB, number, Verdict::Approve).await;
    flow.settle().await;
    assert_says(next_in(&flow.comment(number).await.body), "To apply before merging");

    flow.follow(number, "apply").await;
    assert_eq!(flow.last("db").await, "dependency apply awaiting_approval");
    flow.poll().await;
    assert_says(flow.follow(number, "apply").await, ": 2 applied (");
    let commit = flow.merge(number).await;
    assert_eq!(flow.status(&commit, "apply").await, Some(Success));
    assert_eq!(flow.count("SELECT count(*) FROM runs WHERE completed_at IS NULL").await, 0);
}

#[tokio::test]
async fn an_apply_overtakes_its_revert_which_returns_if_the_apply_never_begins() {
    let flow = linked().await;
    let number = flow.apply_before_merge("net").await;
    flow.say(BOB, number, "plumb unlock").await;
    flow.push("net", "net/new.tf", 2).await;
    flow.settle().await;
    flow.forge.review(BOB, number, Verdict::Approve).await;
    flow.command(BOB, number, "approve").await;
    assert_eq!(flow.applied(), ["net/new.tf=1"], "the revert has another code");

    flow.forge.comment(BOB, number, &format!("plumb apply {}", flow.code(number).await)).await;
    flow.receive().await;
    assert_eq!(flow.count("SELECT count(*) FROM runs WHERE status = 'awaiting_approval'").await, 0);
    flow.forge.close(number).await;
    flow.settle().await;
    assert_says(flow.follow(number, "approve").await, "1 reverted");
    assert_eq!(flow.applied(), ["net/new.tf=1", "net/new.tf="]);
}

#[tokio::test]
async fn a_users_run_that_blocks_the_merge_is_decided_by_comment_without_showing_its_plan() {
    let flow = linked().await;
    flow.push("hotfix", "net/secret.tf", 1).await;
    let new = json!({ "workspace_id": flow.workspaces["net"], "command": "apply", "branch": "hotfix" });
    let blocker = run_path(&flow.ok("POST", "runs", new).await);
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    flow.follow(number, "approve").await;
    flow.merge(number).await;

    let comment = flow.comment(number).await.body;
    assert!(comment.contains(&blocker) && !comment.contains("net_secret"), "{comment}");
    let reject = next_in(&comment).split('`').find(|text| text.starts_with("plumb reject")).unwrap();
    assert!(!flow.say(BOB, number, reject).await.contains("(blocking run)"));
    assert_eq!(flow.get(&blocker).await["status_reason"], "rejected");
    assert_eq!(roles(&flow, number).await, ["blocker", "plan", "merge"]);
}

#[tokio::test]
async fn a_failed_upstream_run_is_retried_from_the_pull_request_that_waits_for_it() {
    let flow = linked().await;
    flow.configure("db", json!({ "depends_on": [flow.workspaces["net"]] })).await;
    merge_and_fail(&flow).await;
    let number = flow.open("users", "db/users.tf").await;
    flow.settle().await;
    flow.merge(number).await;

    flow.follow(number, "retry").await;
    flow.follow(number, "approve").await;
    assert_eq!(flow.applied(), ["net/vpc.tf=1", "db/users.tf=1"]);
    assert_eq!(flow.own_comments(number).await.len(), 1);
}

#[tokio::test]
async fn a_rejection_outweighs_the_earlier_approval_of_a_newer_plan_with_that_change() {
    let flow = linked().await;
    let first = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    flow.merge(first).await;
    let second = flow.open("dns", "net/dns.tf").await;
    flow.settle().await;
    flow.follow(second, "approve").await;
    flow.command(BOB, first, "reject").await;

    flow.merge(second).await;
    assert_says(flow.comment(second).await.body, "which a user rejected");
    assert!(flow.applied().is_empty());
}

#[tokio::test]
async fn no_approval_is_requested_while_one_may_still_be_carried_over() {
    let flow = linked().await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    flow.forge.merge(BOB, number, MergeStyle::Commit).await;
    flow.receive().await;
    flow.execute().await;
    let comparison = flow.claim().await.unwrap();
    flow.work().await;
    assert_says(next_in(&flow.comment(number).await.body), "Wait for the runs");

    carry_over::complete(&flow.plane.deps, &comparison).await.unwrap();
    flow.work().await;
    flow.follow(number, "approve").await;
}

#[tokio::test]
async fn the_next_step_names_a_blocked_workspace() {
    let flow = linked().await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.merge(number).await;
    flow.approve("net").await;
    flow.fail_apply(true).await;
    flow.settle().await;
    assert_says(next_in(&flow.follow(number, "retry").await), "unblock the workspace");
}
