//! Moved directories, and the options of a plan.

use plumbline_core::targets::forges::StatusState::{Failure, Pending, Success};
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::forges::{BOB, Host as _, MergeStyle, NewPull, Verdict};
use serde_json::json;

use super::MODES;
use crate::git_flow::forge::next_in;
use crate::git_flow::harness::{Flow, assert_says, sized};

#[tokio::test]
async fn a_move_is_planned_at_its_new_path_and_disturbs_no_other_pull_request() {
    for (mode, is_push_first) in [(MODES[0], false), (MODES[0], true), (MODES[1], false)] {
        let flow = Flow::in_mode(mode).await;
        let same = sized(1);
        let files =
            [("db/main.tf", None), ("postgres/main.tf", Some(&*same)), ("postgres/more.tf", Some(&*same))];
        let number = flow.propose("move", &files).await;
        let other = flow.propose("other", &[("db/main.tf", Some(&sized(3)))]).await;
        assert_says(flow.comment(number).await.body, "`db` is **moved** from `db` to `postgres`");
        assert_eq!(flow.verdict("other", "plan").await, (Success, "Workspaces: 1 planned".to_owned()));

        flow.accept(number, mode).await;
        assert_eq!(flow.get(&flow.workspace("db")).await["tf_working_dir"], "db");
        let commit = flow.forge.merge(BOB, number, MergeStyle::Squash).await;
        if is_push_first {
            flow.outbox();
            flow.poll().await;
        }
        flow.settle().await;
        assert_eq!(flow.status(&commit, "apply").await, Some(Success), "{}", flow.comment(number).await.body);
        assert_eq!(flow.get(&flow.workspace("db")).await["tf_working_dir"], "postgres");
        assert_eq!(flow.applied(), ["db/more.tf=1"]);

        flow.say(BOB, other, "plumb plan").await;
        assert_eq!(flow.count("SELECT count(*) FROM workspaces").await, 3);
    }
}

#[tokio::test]
async fn a_plan_whose_backend_an_apply_would_refuse_fails_the_status_and_offers_no_apply() {
    let flow = Flow::in_mode("before_merge").await;
    flow.ok("PUT", &format!("{}/backend", flow.workspace("db")), json!({ "state_mode": "external" })).await;
    let number = flow.propose("users", &[("db/users.tf", Some("locals {}"))]).await;

    assert_eq!(flow.verdict("users", "plan").await.0, Failure);
    assert_says(next_in(&flow.comment(number).await.body), "The backend of `db` is not accepted");
    assert_says(flow.command(BOB, number, "apply").await, "its backend is not accepted");
    flow.merge(number).await;
    assert_eq!(flow.verdict("users", "plan").await.0, Failure);
}

#[tokio::test]
async fn a_replacement_is_applied_once_also_where_the_merge_changes_nothing() {
    for mode in MODES {
        let flow = Flow::in_mode(mode).await;
        let number = flow.propose("notes", &[("notes.txt", Some(""))]).await;
        flow.say(BOB, number, "plumb plan -w db -- -replace=terraform_data.db_main").await;
        flow.push("notes", "notes.txt", 2).await;
        flow.forge.review(BOB, number, Verdict::Approve).await;
        flow.settle().await;
        flow.accept(number, mode).await;
        let commit = flow.merge(number).await;
        assert_eq!(flow.status(&commit, "apply").await, Some(Success), "{}", flow.comment(number).await.body);
        assert_eq!(flow.applied(), ["db/main.tf=1"]);
    }
}

#[tokio::test]
async fn a_destroy_plan_of_a_stack_that_stays_cannot_be_approved() {
    let flow = Flow::in_mode("before_merge").await;
    let number = flow.propose("users", &[("db/users.tf", Some("locals {}"))]).await;
    let comment = flow.say(BOB, number, "plumb plan -- -destroy").await;
    assert!(comment.contains("1 to destroy") && !comment.contains("Plan code"), "{comment}");
    assert_eq!(flow.verdict("users", "plan").await.0, Pending);
    assert_says(flow.follow(number, "plan").await, "1 to add");
}

#[tokio::test]
async fn apply_needs_no_code_if_it_adds_no_approval() {
    let flow = Flow::in_mode("before_merge").await;
    let number = flow.propose("users", &[("db/users.tf", Some("locals {}"))]).await;
    assert_says(flow.say(BOB, number, "plumb apply").await, "it needs an approval");
    assert!(flow.applied().is_empty());

    flow.command(super::ADMIN, number, "approve").await;
    flow.say(BOB, number, "plumb apply").await;
    assert_eq!(flow.applied(), ["db/users.tf="]);
    assert_eq!(flow.count("SELECT count(DISTINCT user_id) FROM run_approvals").await, 1);
}

#[tokio::test]
async fn a_replacement_outlasts_pushes_that_are_not_planned() {
    for is_planned_again in [true, false] {
        let flow = Flow::in_mode("after_merge").await;
        flow.push("notes", "notes.txt", 1).await;
        let number = flow.forge.open(NewPull { is_draft: true, ..NewPull::of("notes") }).await;
        flow.say(BOB, number, "plumb plan -w db --replace terraform_data.db_main").await;
        for version in [2, 3] {
            flow.push("notes", "notes.txt", version).await;
            flow.settle().await;
        }
        flow.forge.mark_ready(number).await;
        if is_planned_again {
            flow.settle().await;
        }

        flow.merge(number).await;
        flow.follow(number, "approve").await;
        assert_eq!(flow.applied(), ["db/main.tf=1"]);
    }
}

#[tokio::test]
async fn the_retry_of_a_failed_replacement_replaces() {
    let flow = Flow::in_mode("after_merge").await;
    let number = flow.propose("notes", &[("notes.txt", Some(""))]).await;
    flow.say(BOB, number, "plumb plan -w db --replace terraform_data.db_main").await;
    flow.merge(number).await;
    flow.approve("db").await;
    flow.fail_apply(false).await;
    flow.settle().await;

    flow.follow(number, "retry").await;
    flow.follow(number, "approve").await;
    assert_eq!(flow.applied(), ["db/main.tf=1"]);
}

#[tokio::test]
async fn a_failed_plan_is_not_reported_as_unchanged_when_its_merge_starts_no_run() {
    let flow = Flow::in_mode("after_merge").await;
    let number = flow.propose("notes", &[("notes.txt", Some(""))]).await;
    flow.forge.comment(BOB, number, "plumb plan -w db").await;
    flow.receive().await;
    let executor = Box::pin(FakeExecutor::start(&flow.plane)).await;
    assert!(executor.fail("permanent", "terraform plan failed").await.0.is_success());

    let commit = flow.merge(number).await;
    assert_eq!(flow.status(&commit, "apply").await, Some(Failure));
    assert_says(next_in(&flow.comment(number).await.body), "The plan of `db` failed");
}
