//! What happens to an approved apply while a window or a freeze holds it.

use std::time::Duration;

use plumbline_core::platform::access::Role;
use plumbline_test_support::forges::hosted::Fault;
use plumbline_test_support::forges::{BOB, Host as _, MAIN, Verdict};
use serde_json::{Value, json};

use super::merges::{add_later_window, with_operator};
use crate::git_flow::harness::{Flow, approval_path, assert_says, run_path};

const CAROL: &str = "carol";
const MINUTE: Duration = Duration::from_secs(60);
const UNTIL_THE_WINDOW: Duration = Duration::from_hours(6);

/// A merged pull request that adds `db/users.tf`, and its held run.
async fn held_merge() -> (Flow, i64, Value) {
    let flow = with_operator().await;
    add_later_window(&flow).await;
    let number = flow.open("users", "db/users.tf").await;
    flow.settle().await;
    flow.follow(number, "approve").await;
    flow.merge(number).await;
    let held = flow.latest("db").await;
    assert_eq!(held["status"], "applying");
    (flow, number, held)
}

async fn pass(flow: &Flow, time: Duration) {
    flow.sweep_after(time).await;
    flow.settle().await;
}

async fn break_glass(flow: &Flow) -> Value {
    let fix = json!({ "workspace_id": flow.workspaces["db"], "command": "apply", "break_glass": "outage" });
    flow.ok("POST", "runs", fix).await
}

fn has_users(flow: &Flow) -> bool {
    flow.cloud.lock().unwrap().resources["db"].contains_key("db/users.tf")
}

#[tokio::test]
async fn the_comment_of_a_held_apply_asks_for_nothing() {
    let (flow, number, _) = held_merge().await;
    let comment = flow.comment(number).await.body;
    assert_says(&comment, "`plumb reject` withdraws the approval");
    assert_says(&comment, "**Next:** No action is needed.");
}

#[tokio::test]
async fn the_comment_names_the_freeze_that_holds_its_apply() {
    let flow = with_operator().await;
    flow.ok("PUT", "freeze", json!({ "reason": "release" })).await;
    let number = flow.open("users", "db/users.tf").await;
    flow.settle().await;
    flow.follow(number, "approve").await;

    flow.merge(number).await;

    let comment = flow.comment(number).await.body;
    for phrase in ["1 waiting", "the business unit is frozen", "**Next:** No action is needed."] {
        assert_says(&comment, phrase);
    }
}

#[tokio::test]
async fn a_reverted_change_is_not_applied() {
    let (flow, number, held) = held_merge().await;
    let revert = flow.propose("revert", &[("db/users.tf", None)]).await;
    flow.merge(revert).await;

    pass(&flow, MINUTE).await;

    let ended = flow.get(&run_path(&held)).await;
    assert_eq!(ended["status_reason"], "superseded");
    assert_says(&ended["error"], "the branch has the newer commit");
    assert_says(
        flow.comment(number).await.body,
        &format!("because #{revert} altered or reverted the change"),
    );
    pass(&flow, UNTIL_THE_WINDOW).await;
    assert!(!has_users(&flow));
}

#[tokio::test]
async fn a_change_is_not_applied_by_a_run_that_reverts_it_and_makes_another() {
    let (flow, number, _) = held_merge().await;
    let roles = "resource \"terraform_data\" \"roles\" {}";
    let revert = flow.propose("revert", &[("db/users.tf", None), ("db/roles.tf", Some(roles))]).await;
    flow.follow(revert, "approve").await;
    flow.merge(revert).await;
    pass(&flow, MINUTE).await;

    pass(&flow, UNTIL_THE_WINDOW).await;

    assert_says(flow.comment(revert).await.body, "1 applied");
    let comment = flow.comment(number).await.body;
    for phrase in
        ["1 not applied", &format!("because #{revert} altered or reverted the change"), "Nothing left to do."]
    {
        assert_says(&comment, phrase);
    }
}

#[tokio::test]
async fn a_change_that_is_reverted_in_part_names_what_was_not_applied() {
    for is_expired in [false, true] {
        let flow = with_operator().await;
        add_later_window(&flow).await;
        let code = Some("resource \"terraform_data\" \"one\" {}");
        let number = flow.propose("both", &[("db/users.tf", code), ("db/roles.tf", code)]).await;
        flow.follow(number, "approve").await;
        flow.merge(number).await;
        let held = flow.latest("db").await;
        let expire = format!("DELETE FROM artifacts WHERE run_id = '{}'", held["id"].as_str().unwrap());
        if is_expired {
            flow.plane.execute(&expire).await.unwrap();
        }
        let revert = flow.propose("revert", &[("db/users.tf", None)]).await;
        flow.follow(revert, "approve").await;
        flow.merge(revert).await;
        pass(&flow, MINUTE).await;
        assert_eq!(flow.comment(number).await.body.contains("**will be** applied only in part"), !is_expired);

        pass(&flow, UNTIL_THE_WINDOW).await;

        let comment = flow.comment(number).await.body;
        flow.plane.execute(&expire).await.unwrap();
        let listed = flow.list("pull-requests").await;
        let first = listed.iter().find(|pull| pull["number"] == number).unwrap();
        let found = [&first["not_applied_workspace_ids"], &first["uncertain_workspace_ids"]];
        let (db, none) = (json!([flow.workspaces["db"]]), json!([]));
        if is_expired {
            assert_eq!(found, [&none, &db]);
            for phrase in
                ["1 possibly not applied", "**may not include this change**", "**Next:** Check that `main`"]
            {
                assert_says(&comment, phrase);
            }
            continue;
        }
        assert_eq!(found, [&db, &none]);
        assert_says(
            &comment,
            &format!(
                "was applied only in part, because #{revert} altered or reverted `terraform_data.db_users`: "
            ),
        );
    }
}

/// The time passes without a delivery or a poll, and the executor that arrives is turned away.
async fn arrive_unsynced(flow: &Flow, time: Duration) {
    flow.plane.advance(time).await;
    assert!(!flow.execute().await);
    assert_eq!(flow.get(&run_path(&flow.latest("db").await)).await["waiting_code"], "sync");
}

#[tokio::test]
async fn an_unannounced_revert_stops_a_held_apply() {
    let (flow, _, held) = held_merge().await;
    flow.forge.commit(BOB, MAIN, &[("db/users.tf", None)]).await;
    arrive_unsynced(&flow, UNTIL_THE_WINDOW).await;

    flow.work().await;
    flow.plane.advance(MINUTE).await;
    flow.drain().await;

    assert_says(&flow.get(&run_path(&held)).await["error"], "the branch has the newer commit");
    assert!(!has_users(&flow));
}

#[tokio::test]
async fn an_unannounced_rejection_stops_a_held_apply() {
    let (flow, number, _) = held_merge().await;
    flow.forge.comment(BOB, number, "plumb reject").await;
    flow.plane.advance(UNTIL_THE_WINDOW).await;

    flow.drain().await;

    assert_eq!((flow.last("db").await.as_str(), has_users(&flow)), ("push apply rejected", false));
}

#[tokio::test]
async fn a_change_and_its_revert_between_two_syncs_stop_a_users_held_apply() {
    let flow = with_operator().await;
    add_later_window(&flow).await;
    flow.forge.commit(BOB, MAIN, &[("db/users.tf", Some("locals { size = 1 }"))]).await;
    flow.trigger("db", "apply").await;
    flow.drain().await;
    flow.approve("db").await;
    let held = flow.latest("db").await;
    flow.forge.commit(BOB, MAIN, &[("db/users.tf", None)]).await;
    flow.plane.advance(UNTIL_THE_WINDOW).await;

    flow.drain().await;

    assert_eq!(flow.get(&run_path(&held)).await["status_reason"], "superseded");
    assert!(!has_users(&flow));
}

#[tokio::test]
async fn a_held_apply_waits_while_its_repository_cannot_be_synced() {
    let (flow, number, held) = held_merge().await;
    arrive_unsynced(&flow, UNTIL_THE_WINDOW).await;
    flow.forge.set_fault(Some(Fault::GitRefused));

    for _ in 0..5 {
        flow.sweep_after(MINUTE * 2).await;
        flow.drain().await;
    }

    assert_says(&flow.latest("db").await["waiting"]["reason"], "must be synced before it begins: ");
    assert_says(flow.comment(number).await.body, "must be synced before it begins");
    assert!(!has_users(&flow));
    flow.forge.set_fault(None);
    for _ in 0..2 {
        flow.sweep_after(MINUTE * 16).await;
        flow.drain().await;
    }
    assert_eq!(flow.get(&run_path(&held)).await["status"], "applied");
}

#[tokio::test]
async fn a_sync_before_a_freeze_does_not_count_after_it() {
    let (flow, _, _) = held_merge().await;
    arrive_unsynced(&flow, UNTIL_THE_WINDOW).await;
    flow.work().await;
    flow.ok("PUT", "freeze", json!({ "reason": "release" })).await;
    flow.sweep_after(MINUTE).await;
    flow.drain().await;

    flow.ok("DELETE", "freeze", Value::Null).await;

    arrive_unsynced(&flow, MINUTE).await;
}

#[tokio::test]
async fn an_unannounced_new_head_stops_the_held_apply_of_a_pull_request() {
    let flow = Flow::in_mode("before_merge").await;
    add_later_window(&flow).await;
    let number = flow.open("users", "db/users.tf").await;
    flow.settle().await;
    flow.forge.review(BOB, number, Verdict::Approve).await;
    flow.follow(number, "approve").await;
    flow.command(BOB, number, "apply").await;
    let held = flow.latest("db").await;
    flow.forge.commit(BOB, "users", &[("db/users.tf", None)]).await;
    arrive_unsynced(&flow, UNTIL_THE_WINDOW).await;

    flow.work().await;
    flow.plane.advance(MINUTE).await;
    flow.drain().await;

    assert_eq!(flow.get(&run_path(&held)).await["status_reason"], "superseded");
    assert!(!has_users(&flow));
}

#[tokio::test]
async fn a_second_change_is_approved_for_the_same_window() {
    let (flow, first, _) = held_merge().await;
    let second = flow.open("roles", "db/roles.tf").await;
    flow.settle().await;
    flow.follow(second, "approve").await;
    flow.merge(second).await;

    pass(&flow, MINUTE).await;

    let both = flow.latest("db").await;
    assert_eq!(json!([both["status"], both["plan_summary"]["add"]]), json!(["applying", 2]));
    assert!(!has_users(&flow));
    pass(&flow, UNTIL_THE_WINDOW).await;
    assert!(has_users(&flow));
    let comment = flow.comment(first).await.body;
    assert!(comment.contains("1 applied") && comment.contains("Nothing left to do"), "{comment}");
}

#[tokio::test]
async fn a_changed_variable_plans_again_and_keeps_the_approval_twice() {
    let (flow, _, _) = held_merge().await;
    for (key, is_replaced) in [("a", true), ("b", true), ("c", false)] {
        let held = flow.latest("db").await;
        let secret = json!({ "key": key, "value": "a rotated secret", "is_secret": true });
        flow.ok("POST", &format!("{}/variables", flow.workspace("db")), secret).await;

        pass(&flow, MINUTE).await;

        let error = flow.get(&run_path(&held)).await["error"].take();
        assert_says(error, &format!("variables changed since the plan: {key}"));
        let expected = if is_replaced { "push apply applying" } else { "push apply stale_plan" };
        assert_eq!(flow.last("db").await, expected);
    }
}

#[tokio::test]
async fn the_comment_says_why_an_approved_change_awaits_approval_again() {
    let (flow, number, held) = held_merge().await;
    flow.push(MAIN, "db/roles.tf", 1).await;
    flow.settle().await;

    pass(&flow, MINUTE).await;

    let why = format!("{}): the approval no longer holds: the branch has the newer commit", run_path(&held));
    assert_says(flow.comment(number).await.body, &why);
}

#[tokio::test]
async fn a_replacement_keeps_its_one_off_variables_and_options() {
    let flow = with_operator().await;
    add_later_window(&flow).await;
    flow.cloud.lock().unwrap().resources.get_mut("db").unwrap().clear();
    let new = json!({
        "workspace_id": flow.workspaces["db"], "command": "apply", "options": { "parallelism": 2 },
        "variables": [{ "key": "size", "value": "3" }],
    });
    let held = flow.ok("POST", "runs", new).await;
    flow.settle().await;
    flow.approve("db").await;
    flow.ok("POST", &format!("{}/variables", flow.workspace("db")), json!({ "key": "other", "value": "1" }))
        .await;

    pass(&flow, MINUTE).await;

    let copy = flow.latest("db").await;
    assert_ne!(copy["id"], held["id"]);
    assert_eq!(json!([copy["status"], copy["options"]["parallelism"]]), json!(["applying", 2]));
    assert_says(flow.get(&format!("{}/variables", run_path(&copy))).await, "\"size\"");
}

#[tokio::test]
async fn an_approval_can_be_withdrawn_until_the_apply_begins() {
    let (flow, number, held) = held_merge().await;

    flow.ok("POST", &approval_path(&held).replace("/approve", "/reject"), json!({ "comment": "not ready" }))
        .await;
    pass(&flow, UNTIL_THE_WINDOW).await;

    assert_eq!((flow.last("db").await.as_str(), has_users(&flow)), ("push apply rejected", false));
    assert_says(flow.comment(number).await.body, "was rejected, but the branch still has its change");
    let health = flow.get(&flow.workspace("db")).await["health"].take();
    assert_eq!(health["reasons"], json!([]));
}

#[tokio::test]
async fn an_approver_withdraws_an_approval_by_comment() {
    for has_code in [false, true] {
        let flow = with_operator().await;
        let approver = flow.link(CAROL, Role::Viewer).await;
        let grant = json!({ "user": approver, "rights": ["approve"], "selector": { "names": ["db"] } });
        flow.ok("POST", "grants", grant).await;
        add_later_window(&flow).await;
        let number = flow.open("users", "db/users.tf").await;
        flow.settle().await;
        let code = flow.code(number).await;
        assert_says(flow.say(CAROL, number, "plumb reject").await, "No approved apply is waiting");
        flow.command(CAROL, number, "approve").await;
        flow.merge(number).await;
        assert_says(flow.say(CAROL, number, "plumb reject 0ther").await, "without a code");
        assert_eq!(flow.last("db").await, "push apply applying");

        flow.say(CAROL, number, &format!("plumb reject {}", if has_code { &code } else { "" })).await;
        pass(&flow, UNTIL_THE_WINDOW).await;

        assert_eq!((flow.last("db").await.as_str(), has_users(&flow)), ("push apply rejected", false));
    }
}

#[tokio::test]
async fn a_break_glass_run_replaces_a_held_apply() {
    let (flow, number, held) = held_merge().await;

    assert_eq!(break_glass(&flow).await["waiting"], Value::Null);
    flow.settle().await;
    assert_says(flow.comment(number).await.body, "was not applied: replaced by the break-glass run");
    flow.approve("db").await;
    flow.settle().await;

    assert_eq!(flow.get(&run_path(&held)).await["status_reason"], "superseded");
    assert!(has_users(&flow));
}

#[tokio::test]
async fn a_break_glass_run_replaces_the_run_that_took_the_place_of_a_held_apply() {
    let (flow, _, _) = held_merge().await;
    flow.push(MAIN, "db/fix.tf", 1).await;
    flow.settle().await;
    pass(&flow, MINUTE).await;
    assert_eq!(flow.last("db").await, "push apply awaiting_approval");

    assert_eq!(break_glass(&flow).await["waiting"], Value::Null);
}

#[tokio::test]
async fn a_break_glass_run_replaces_a_run_that_is_held_after_it_was_queued() {
    let flow = with_operator().await;
    add_later_window(&flow).await;
    flow.push(MAIN, "db/users.tf", 1).await;
    flow.settle().await;
    let first = flow.latest("db").await;
    assert_eq!(break_glass(&flow).await["waiting"]["blocking_run_id"], first["id"]);
    flow.ok("POST", &approval_path(&first), json!({ "digest": first["approval_digest"] })).await;

    pass(&flow, MINUTE).await;

    assert_eq!(flow.get(&run_path(&first)).await["status_reason"], "superseded");
    assert_eq!(flow.latest("db").await["status"], "awaiting_approval");
}

#[tokio::test]
async fn two_quick_merges_apply_in_order() {
    let flow = with_operator().await;
    flow.push(MAIN, "db/users.tf", 1).await;
    flow.settle().await;
    let first = flow.latest("db").await;
    flow.approve("db").await;
    flow.push(MAIN, "db/roles.tf", 1).await;
    flow.receive().await;

    pass(&flow, MINUTE).await;

    assert_eq!(flow.get(&run_path(&first)).await["status"], "applied");
    assert_eq!(flow.last("db").await, "push apply awaiting_approval");
}

#[tokio::test]
async fn a_schedule_does_not_destroy_a_removed_stack() {
    for (keeps, reason) in [(true, "chose to keep"), (false, "no user has chosen")] {
        let flow = Flow::in_mode("after_merge").await;
        let evening =
            json!({ "name": "evening", "command": "destroy", "auto_approve": true, "cron": "0 * * * *" });
        flow.ok("POST", &format!("{}/schedules", flow.workspace("db")), evening).await;
        // It has the only copy of its state, so it is not archived.
        flow.push(MAIN, "db/users.tf", 1).await;
        flow.settle().await;
        flow.approve("db").await;
        flow.settle().await;
        flow.plane.execute("UPDATE tfstates SET head_resource_count = 1").await.unwrap();
        let number = flow.propose("remove", &[("db/main.tf", None), ("db/users.tf", None)]).await;
        if keeps {
            flow.say(BOB, number, "plumb keep -w db").await;
        }
        flow.merge(number).await;

        pass(&flow, MINUTE * 60).await;

        assert_eq!(flow.last("db").await, "schedule destroy awaiting_approval");
        assert_says(&flow.get(&run_path(&flow.latest("db").await)).await["automatic_refusal"], reason);
        assert!(has_users(&flow));
    }
}
