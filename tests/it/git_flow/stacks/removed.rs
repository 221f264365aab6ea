//! Removed directories and environments.

use plumbline_core::targets::forges::StatusState::{Failure, Pending, Success};
use plumbline_test_support::forges::{BOB, Host as _, MAIN, MergeStyle};
use serde_json::json;

use super::MODES;
use crate::git_flow::forge::next_in;
use crate::git_flow::harness::{Flow, assert_says};

const WITHOUT_DB: [(&str, Option<&str>); 1] = [("db/main.tf", None)];

#[tokio::test]
async fn removed_stacks_are_destroyed_from_the_base_commit_dependents_first() {
    for mode in MODES {
        let flow = Flow::in_mode(mode).await;
        flow.configure("db", json!({ "depends_on": [flow.workspaces["app"]] })).await;
        let number = flow.propose("remove", &[("app/main.tf", None), ("db/main.tf", None)]).await;
        assert_says(flow.comment(number).await.body, "2 to destroy");
        assert_eq!(flow.latest("db").await["commit_sha"], flow.forge.tip(MAIN).await);
        assert_eq!(
            flow.verdict("remove", "plan").await,
            (Pending, "Workspaces: 2 to destroy or keep".to_owned())
        );

        flow.follow(number, "destroy").await;
        assert!(flow.applied().is_empty());
        flow.accept(number, mode).await;
        assert_eq!(flow.verdict("remove", "plan").await.0, Success);
        let commit = flow.merge(number).await;
        flow.poll().await;

        let comment = flow.comment(number).await.body;
        assert_eq!(flow.applied(), ["db/main.tf=", "app/main.tf="], "{comment}");
        assert_eq!(
            (flow.status(&commit, "apply").await, next_in(&comment)),
            (Some(Success), "Nothing left to do.")
        );
        assert_eq!(flow.workspace_names().await, ["net"]);
        assert_says(flow.last("db").await, "destroy applied");
    }
}

#[tokio::test]
async fn neither_an_approval_nor_a_merge_makes_the_choice() {
    let flow = Flow::in_mode("before_merge").await;
    let number = flow.propose("remove", &WITHOUT_DB).await;
    flow.command(BOB, number, "approve").await;
    assert_says(flow.command(BOB, number, "apply").await, "choose `plumb destroy` or `plumb keep` first");
    let commit = flow.merge(number).await;
    flow.poll().await;
    assert_eq!((flow.status(&commit, "apply").await, flow.applied().len()), (Some(Pending), 0));
    assert_eq!(flow.workspace_names().await.len(), 3);

    flow.follow(number, "destroy").await;
    assert_eq!((flow.status(&commit, "apply").await, flow.applied().len()), (Some(Success), 1));
}

#[tokio::test]
async fn a_failed_destroy_is_retried_or_given_up_by_comment() {
    let flow = Flow::in_mode("after_merge").await;
    let number = flow.propose("remove", &WITHOUT_DB).await;
    flow.follow(number, "destroy").await;
    let commit = flow.merge(number).await;
    flow.approve("db").await;
    flow.fail_apply(false).await;
    flow.poll().await;
    assert_eq!((flow.status(&commit, "apply").await, flow.workspace_names().await.len()), (Some(Failure), 3));

    assert_says(flow.follow(number, "retry").await, "1 awaiting approval");
    assert_eq!(next_in(&flow.say(BOB, number, "plumb keep -w db").await), "Nothing left to do.");
    assert_eq!((flow.status(&commit, "apply").await, flow.applied().len()), (Some(Success), 0));
}

#[tokio::test]
async fn closing_discards_the_choice() {
    let flow = Flow::in_mode("after_merge").await;
    let number = flow.propose("remove", &WITHOUT_DB).await;
    flow.follow(number, "destroy").await;
    flow.follow(number, "approve").await;
    flow.forge.close(number).await;
    assert_says(flow.say(BOB, number, "plumb destroy -w db").await, "not a removed stack");
    assert!(flow.applied().is_empty());
    assert_eq!(flow.verdict("remove", "plan").await.0, Pending);
    assert_eq!(flow.get(&flow.workspace("db")).await["webhook_enabled"], true);

    flow.forge.reopen(number);
    flow.settle().await;
    assert_eq!(flow.verdict("remove", "plan").await.0, Pending);
}

#[tokio::test]
async fn a_kept_stack_is_archived_unless_plumbline_has_the_only_copy_of_its_state() {
    let mut flow = Flow::in_mode("after_merge").await;
    flow.import_api("after_merge").await;
    flow.push(MAIN, "db/main.tf", 2).await;
    flow.settle().await;
    flow.approve("db").await;
    let files = [WITHOUT_DB[0], ("api/env/qa.tfvars", None), ("api/backends/qa.tfbackend", None)];
    flow.settle().await;
    flow.plane.db().conn().await.unwrap().batch("UPDATE tfstates SET head_resource_count = 1").await.unwrap();
    let (number, applied) = (flow.propose("remove", &files).await, flow.applied());

    assert_eq!(next_in(&flow.say(BOB, number, "plumb keep -w api-qa -w db").await), "Merge when ready.");
    let commit = flow.merge(number).await;
    flow.poll().await;
    assert_eq!((flow.status(&commit, "apply").await, flow.applied()), (Some(Success), applied));
    let mut names = flow.workspace_names().await;
    names.sort();
    assert_eq!(names, ["api-prod", "app", "db", "net"]);
}

#[tokio::test]
async fn a_kept_stack_stays_listed_if_its_return_could_lift_an_approval_rule() {
    let files = [
        ("api/env/qa.tfvars", Some("cidr = 2")),
        ("api/backends/qa.tfbackend", Some("address = \"https://states.test/qa\"")),
    ];
    for (selector, is_listed) in
        [(json!({ "tags": { "tier": "gold" } }), true), (json!({ "names": ["*"] }), false)]
    {
        let mut flow = Flow::in_mode("after_merge").await;
        flow.import_api("after_merge").await;
        flow.ok("PUT", &flow.workspace("api-qa"), json!({ "set_tags": { "tier": "gold" } })).await;
        let rule = json!({ "name": "gold", "risk_min": "no_op", "selector": selector });
        flow.ok("POST", "approval-rules", rule).await;
        let number = flow.propose("remove", &files.map(|(path, _)| (path, None))).await;
        flow.say(BOB, number, "plumb keep -w api-qa").await;
        flow.merge(number).await;
        flow.poll().await;

        let revert = flow.propose("revert", &files).await;
        assert_says(
            flow.comment(revert).await.body,
            if is_listed { "does not run from Git" } else { "**new stack**" },
        );
        let archived = flow.count("SELECT count(*) FROM former_states WHERE location IS NOT NULL").await;
        assert_eq!(archived, i64::from(!is_listed));
    }
}

#[tokio::test]
async fn an_upgrade_finds_the_states_of_workspaces_that_were_already_archived() {
    let mut flow = Flow::in_mode("after_merge").await;
    flow.import_api("after_merge").await;
    let files = [("api/env/qa.tfvars", None), ("api/backends/qa.tfbackend", None)];
    let number = flow.propose("remove", &files).await;
    flow.say(BOB, number, "plumb keep -w api-qa").await;
    flow.merge(number).await;
    flow.poll().await;

    let migration = include_str!("../../../../migrations/1211_former_states.sql");
    let backfill = &migration[migration.find("INSERT INTO").unwrap()..];
    for sql in ["CREATE TABLE recorded AS TABLE former_states", "DELETE FROM former_states", backfill] {
        flow.plane.execute(sql).await.unwrap();
    }

    let equal = "
        SELECT count(*) FROM former_states f JOIN recorded r USING (workspace_id, name, environment, tags, location)
        WHERE f.lineage IS NOT DISTINCT FROM r.lineage";
    assert_eq!([flow.count(equal).await, flow.count("SELECT count(*) FROM former_states").await], [1, 1]);
}

#[tokio::test]
async fn a_stack_that_is_in_use_again_is_not_destroyed() {
    for is_reverted in [true, false] {
        let flow = Flow::in_mode("after_merge").await;
        let number = flow.propose("remove", &WITHOUT_DB).await;
        flow.follow(number, "destroy").await;
        flow.merge(number).await;
        assert_eq!(flow.last("db").await, "push destroy awaiting_approval");

        if is_reverted {
            flow.push(MAIN, "db/main.tf", 1).await;
        } else {
            flow.configure("db", json!({ "webhook_enabled": true })).await;
        }
        flow.settle().await;
        assert_says(flow.say(BOB, number, "plumb destroy -w db").await, "not a removed stack");
        assert_eq!(flow.last("db").await, "push destroy superseded");
    }
}

#[tokio::test]
async fn a_merge_names_the_code_that_another_one_has_just_added_to_its_old_directory() {
    for style in [MergeStyle::Commit, MergeStyle::Squash] {
        let flow = Flow::in_mode("after_merge").await;
        let number = flow.propose("remove", &WITHOUT_DB).await;
        flow.follow(number, "destroy").await;
        flow.follow(number, "approve").await;

        flow.push(MAIN, "db/late.tf", 1).await;
        let commit = flow.forge.merge(BOB, number, style).await;
        flow.settle().await;
        assert_eq!(flow.status(&commit, "apply").await, Some(Failure));
        assert_says(flow.comment(number).await.body, "added code here before the merge");
    }
}

#[tokio::test]
async fn a_later_merge_does_not_destroy_what_an_earlier_one_kept() {
    for comparisons in [0, 2] {
        let flow = Flow::in_mode("after_merge").await;
        let kept = flow.propose("keep", &WITHOUT_DB).await;
        let destroyed = flow.propose("destroy", &[WITHOUT_DB[0], ("notes.txt", Some("notes"))]).await;
        flow.say(BOB, kept, "plumb keep -w db").await;
        flow.follow(destroyed, "destroy").await;
        flow.follow(destroyed, "approve").await;

        flow.forge.merge(BOB, kept, MergeStyle::Commit).await;
        for _ in 0..comparisons {
            flow.say(BOB, destroyed, "plumb plan").await;
        }
        let commit = flow.merge(destroyed).await;
        assert_eq!(flow.status(&commit, "apply").await, Some(Failure));
        assert_says(flow.comment(destroyed).await.body, "does not destroy it");
        assert!(flow.applied().is_empty());
    }
}

#[tokio::test]
async fn a_removed_environment_concerns_only_the_pull_request_that_restores_it() {
    let mut flow = Flow::in_mode("after_merge").await;
    flow.import_api("after_merge").await;
    let files = [
        ("api/env/qa.tfvars", Some("cidr = 2")),
        ("api/backends/qa.tfbackend", Some("address = \"https://states.test/qa\"")),
    ];
    let number = flow.propose("remove", &files.map(|(path, _)| (path, None))).await;
    flow.follow(number, "destroy").await;
    flow.merge(number).await;

    let other = flow.propose("other", &[("api/more.tf", Some("locals {}"))]).await;
    assert_eq!(flow.verdict("other", "plan").await.0, Success);
    flow.merge(other).await;
    let revert = flow.propose("revert", &files).await;
    assert_says(flow.comment(revert).await.body, "does not run from Git");
    assert_eq!(flow.last("api-qa").await, "push destroy awaiting_approval");

    let commit = flow.merge(revert).await;
    assert_eq!(flow.status(&commit, "apply").await, Some(Failure));
    assert_eq!(flow.last("api-qa").await, "push destroy superseded");
}

#[tokio::test]
async fn a_destroy_waits_for_the_choice_of_its_removed_dependent() {
    for (choice, destroyed) in
        [("destroy", &["db/main.tf=", "app/main.tf="][..]), ("keep", &["app/main.tf="])]
    {
        let flow = Flow::in_mode("after_merge").await;
        flow.configure("db", json!({ "depends_on": [flow.workspaces["app"]] })).await;
        let number = flow.propose("remove", &[("app/main.tf", None), WITHOUT_DB[0]]).await;
        flow.command(BOB, number, "approve").await;
        flow.merge(number).await;
        assert_says(next_in(&flow.say(BOB, number, "plumb destroy -w app").await), "\nplumb keep -w db\n");
        assert!(flow.applied().is_empty());

        flow.say(BOB, number, &format!("plumb {choice} -w db")).await;
        flow.poll().await;
        assert_eq!(flow.applied(), destroyed);
    }
}

#[tokio::test]
async fn a_removal_that_an_earlier_release_examined_gets_its_choice_after_the_merge() {
    let flow = Flow::in_mode("after_merge").await;
    let number = flow.propose("remove", &WITHOUT_DB).await;
    let downgrade =
        "DELETE FROM pull_request_proposals; UPDATE pull_request_workspaces SET plan_run_id = NULL";
    flow.plane.db().conn().await.unwrap().batch(downgrade).await.unwrap();

    let commit = flow.merge(number).await;
    assert_eq!(flow.status(&commit, "apply").await, Some(Pending));
    flow.follow(number, "destroy").await;
    flow.follow(number, "approve").await;
    assert_eq!(flow.applied(), ["db/main.tf="]);
}

#[tokio::test]
async fn a_revert_is_proposed_once_the_destroyed_workspace_is_archived() {
    let flow = Flow::in_mode("after_merge").await;
    let number = flow.propose("remove", &WITHOUT_DB).await;
    flow.follow(number, "destroy").await;
    flow.merge(number).await;
    let revert = flow.propose("revert", &[("db/main.tf", Some("locals {}"))]).await;
    assert_eq!(flow.verdict("revert", "plan").await.0, Pending);

    flow.follow(number, "approve").await;
    flow.poll().await;
    assert_says(flow.comment(revert).await.body, "`db` is a **new stack**");
}

#[tokio::test]
async fn a_choice_counts_when_the_branch_has_the_merge_before_the_forge_reports_it() {
    let flow = Flow::in_mode("after_merge").await;
    let number = flow.propose("remove", &WITHOUT_DB).await;
    let other = flow.propose("queue", &[("queue/main.tf", Some("locals {}"))]).await;
    flow.forge.commit(BOB, MAIN, &WITHOUT_DB).await;
    flow.merge(other).await;

    assert_says(flow.say(BOB, number, "```\nplumb keep -w db\n```").await, "chose to **keep**");
    flow.merge(number).await;
    flow.poll().await;
    assert_eq!(flow.workspace_names().await, ["app", "net", "queue"]);
}
