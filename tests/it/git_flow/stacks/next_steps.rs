//! The next step follows from the reason of a failure, and taking it resolves that reason.

use plumbline_core::formats::notices::{MERGE_CONFLICT, Notice};
use plumbline_core::targets::forges::StatusState::{Pending, Success};
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, NewPull, Verdict};
use serde_json::json;

use super::ADMIN;
use super::added::KEYED;
use crate::git_flow::forge::{command_in, next_in};
use crate::git_flow::harness::{Flow, assert_says};

const PROTECTED: &str = "resource \"terraform_data\" \"db\" {\n lifecycle { prevent_destroy = true }\n}\n";
const QUEUE: Option<&str> = Some("provider \"aws\" {}\nresource \"terraform_data\" \"queue\" {}\n");
const PROJECTS: &str =
    "version: 3\nprojects:\n- {name: app, dir: app}\n- {name: net, dir: net}\n- {name: db, dir: db}\n";

impl Flow {
    /// Opens a pull request whose only plan fails with these errors.
    async fn propose_failing(&self, files: &[(&str, Option<&str>)], errors: &[Notice]) -> i64 {
        self.forge.commit(ALICE, "failing", files).await;
        let number = self.forge.open(NewPull::of("failing")).await;
        self.receive().await;
        let executor = Box::pin(FakeExecutor::start(&self.plane)).await;
        executor.report_notices(errors).await;
        assert!(executor.fail("permanent", "terraform plan failed").await.0.is_success());
        self.settle().await;
        number
    }

    /// Opens the removal of `db`, whose code has `prevent_destroy`.
    async fn remove_protected(&self) -> i64 {
        self.forge.commit(ALICE, MAIN, &[("db/guard.tf", Some(PROTECTED))]).await;
        self.settle().await;
        self.approve("db").await;
        self.settle().await;
        self.propose("remove", &[("db/main.tf", None), ("db/guard.tf", None)]).await
    }

    async fn next(&self, number: i64) -> String {
        next_in(&self.comment(number).await.body).to_owned()
    }
}

#[tokio::test]
async fn a_protected_stack_is_destroyed_once_the_target_branch_lifts_the_protection() {
    let flow = Flow::in_mode("after_merge").await;
    let number = flow.remove_protected().await;
    let next = flow.next(number).await;
    assert_says(&next, "remove it on `main` first, then rebase");
    assert!(!next.contains("retry"), "{next}");

    flow.forge.commit(ALICE, MAIN, &[("db/guard.tf", Some("locals {}"))]).await;
    flow.settle().await;
    flow.forge.rebase(ALICE, "remove", &[("db/main.tf", None), ("db/guard.tf", None)]);
    flow.settle().await;
    flow.follow(number, "destroy").await;
    assert_says(flow.follow(number, "approve").await, "Merge to apply");
}

#[tokio::test]
async fn a_merged_removal_of_a_protected_stack_is_kept_or_destroyed_from_another_branch() {
    for is_kept in [true, false] {
        let flow = Flow::in_mode("after_merge").await;
        let number = flow.remove_protected().await;
        flow.merge(number).await;
        assert_says(flow.next(number).await, "start a destroy run of that branch");
        if is_kept {
            assert_says(flow.follow(number, "keep").await, "Nothing left to do");
            continue;
        }
        flow.push("lifted", "db/main.tf", 1).await;
        let run = json!({ "workspace_id": flow.workspaces["db"], "command": "destroy", "branch": "lifted" });
        flow.ok("POST", "runs", run).await;
        flow.settle().await;
        flow.approve("db").await;
        flow.settle().await;
        assert_says(flow.last("db").await, "destroy applied");
    }
}

#[tokio::test]
async fn an_abandoned_stack_is_destroyed_in_the_directory_in_which_it_was_applied() {
    let mut flow = Flow::in_mode("before_merge").await;
    flow.import_api("before_merge").await;
    let number = flow.propose("queue", &[("queue/main.tf", KEYED)]).await;
    flow.accept(number, "before_merge").await;
    flow.forge.commit(ALICE, "queue", &[("queue/main.tf", None), ("jobs/main.tf", KEYED)]).await;
    flow.settle().await;
    flow.forge.close(number).await;
    flow.settle().await;

    flow.forge.comment(BOB, number, command_in(&flow.comment(number).await.body).unwrap()).await;
    flow.receive().await;

    let executor = Box::pin(FakeExecutor::start(&flow.plane)).await;
    let source = &executor.bundle.source;
    assert_eq!(source.working_dir, "queue");
    assert!(flow.forge.files(source.commit.as_deref().unwrap(), None).contains_key("queue/main.tf"));
}

#[tokio::test]
async fn a_directory_that_atlantis_yaml_lacks_is_planned_once_it_is_a_valid_project() {
    let flow = Flow::in_mode("after_merge").await;
    flow.forge.commit(ALICE, MAIN, &[("atlantis.yaml", Some(PROJECTS))]).await;
    let number = flow.propose("queue", &[("queue/main.tf", QUEUE)]).await;
    assert_says(flow.next(number).await, "add `queue` to its projects");

    let push = async |project: &str| {
        flow.forge
            .commit(ALICE, "queue", &[("atlantis.yaml", Some(&format!("{PROJECTS}{project}\n")))])
            .await;
        flow.settle().await;
        flow.comment(number).await.body
    };
    let comment = push("- {name: queue, dir: [queue]}").await;
    for phrase in [": `atlantis.yaml` is invalid\n", "an error in line 6", "**Next:** Fix `atlantis.yaml`"] {
        assert_says(&comment, phrase);
    }
    assert_eq!(flow.verdict("queue", "plan").await, (Pending, "atlantis.yaml is invalid".to_owned()));

    push("- {name: queue, dir: queue}").await;
    flow.follow(number, "approve").await;
}

#[tokio::test]
async fn a_revert_that_awaits_approval_precedes_the_apply_of_other_plans() {
    let flow = Flow::in_mode("before_merge").await;
    let number = flow.apply_before_merge("net").await;
    flow.forge.commit(ALICE, "net", &[("net/new.tf", None), ("db/users.tf", Some("locals {}"))]).await;
    flow.forge.review(BOB, number, Verdict::Approve).await;
    flow.settle().await;
    flow.follow(number, "unlock").await;

    assert_says(flow.next(number).await, "Review `net` (revert)");
    flow.follow(number, "approve").await;
    flow.follow(number, "apply").await;
    assert_eq!(flow.applied(), ["net/new.tf=1", "net/new.tf=", "db/users.tf="]);
}

#[tokio::test]
async fn a_merge_conflict_is_resolved_by_a_push_and_not_by_a_retry() {
    let flow = Flow::in_mode("after_merge").await;
    let conflict = Notice::error(MERGE_CONFLICT, "any wording");
    let number = flow.propose_failing(&[("db/users.tf", Some("locals {}"))], &[conflict]).await;
    assert_eq!(flow.next(number).await, "Resolve the conflict with `main`, and push.");

    flow.push("failing", "db/users.tf", 2).await;
    flow.settle().await;
    flow.follow(number, "approve").await;
}

#[tokio::test]
async fn a_new_stack_without_credentials_awaits_confirmation_with_one_note_and_one_command() {
    let flow = Flow::in_mode("after_merge").await;
    let errors = ["No valid credential sources found", "Invalid provider configuration"];
    let errors = errors.map(|summary| Notice::error("terraform_error", summary).remedy("Link an account"));
    let number = flow.propose_failing(&[("dev/queue/main.tf", QUEUE)], &errors).await;

    let comment = flow.comment(number).await.body;
    assert_says(&comment, ": 1 awaiting confirmation\n");
    let counts =
        ["\n- ", "plumb ", "credential sources", "failed", "guess"].map(|text| comment.matches(text).count());
    assert_eq!(counts, [1, 1, 1, 0, 1], "{comment}");
    assert_eq!(
        flow.verdict("failing", "plan").await,
        (Pending, "Workspaces: 1 awaiting confirmation".to_owned())
    );
    assert_eq!(command_in(&comment), Some("plumb confirm -w queue --like app"));

    flow.say(ADMIN, number, command_in(&comment).unwrap()).await;
    assert_eq!(flow.verdict("failing", "plan").await.0, Success);
}

#[tokio::test]
async fn a_push_does_not_hide_an_apply_that_is_still_running() {
    let flow = Flow::in_mode("before_merge").await;
    let number = flow.propose("users", &[("db/users.tf", Some("locals {}"))]).await;
    flow.forge.comment(BOB, number, &format!("plumb apply {}", flow.code(number).await)).await;
    flow.receive().await;
    flow.execute().await;
    flow.work().await;
    let executor = Box::pin(FakeExecutor::start(&flow.plane)).await;
    assert!(executor.begin_apply().await.0.is_success());

    flow.push("users", "db/users.tf", 2).await;
    flow.settle().await;

    let comment = flow.comment(number).await.body;
    for phrase in ["(still applying an earlier commit", "has earlier runs: [applying](", "**Next:** Wait"] {
        assert_says(&comment, phrase);
    }
}

#[tokio::test]
async fn a_removal_without_outputs_names_its_dependents() {
    let flow = Flow::in_mode("after_merge").await;
    flow.configure("app", json!({ "depends_on": [flow.workspaces["db"]] })).await;
    let number = flow.propose("remove", &[("db/main.tf", None)]).await;
    assert_says(flow.comment(number).await.body, "It is upstream of `app`");
}

#[tokio::test]
async fn a_renamed_project_has_a_note_with_the_name_that_commands_take() {
    let flow = Flow::in_mode("after_merge").await;
    flow.forge.commit(ALICE, MAIN, &[("atlantis.yaml", Some(PROJECTS))]).await;
    let renamed = PROJECTS.replace("name: db", "name: postgres");
    let number = flow.propose("rename", &[("atlantis.yaml", Some(&renamed))]).await;
    assert_says(flow.comment(number).await.body, "`postgres`: its workspace keeps the name `db`");
}
