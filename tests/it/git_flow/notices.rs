//! Notices in the comment of a pull request, and their effect on carry-over.

use plumbline_core::formats::actions::Action;
use plumbline_core::formats::ids::RunId;
use plumbline_core::formats::notices::{
    CODES, Class, DESTROY_NOT_ALLOWED, Notice, Notices, PLACEMENT_CHANGED, SHARED_OUTPUTS_CHANGED,
    VARIABLES_CHANGED,
};
use plumbline_core::formats::text::short_id;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::api::gates::fail_scan;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MergeStyle};
use serde_json::json;

use super::harness::{Flow, assert_says, run_path};

#[tokio::test]
async fn a_comment_shows_as_much_of_an_error_as_its_readers_may_know() {
    let flow = Flow::github().await;
    flow.link(ALICE, Role::Operator).await;
    let fail = async |branch: &str| {
        let number = flow.open(branch, &format!("net/{branch}.tf")).await;
        flow.receive().await;
        Box::pin(FakeExecutor::start(&flow.plane)).await.fail_with_diagnostic().await;
        flow.settle().await;
        flow.comment(number).await.body
    };

    flow.ok("PATCH", &flow.repository, json!({ "show_diffs": false })).await;
    let private = fail("private").await;
    assert_says(&private, "- `net` **Error:** Reference to undeclared input variable (`main.tf:3`)\n");
    assert_says(&private, "- `net` **Warning:** Deprecated attribute\n");
    assert!(!private.contains("sizee") && !private.contains("which its run shows"), "{private}");

    flow.ok("PATCH", &flow.repository, json!({ "show_diffs": true })).await;
    assert_says(fail("diffs").await, "  | An input variable named sizee has not been declared.\n");

    flow.forge.set_private(false).await;
    let public = fail("public").await;
    assert_says(&public, "- `net` has 2 notices in its run.");
    assert!(!public.contains("main.tf") && !public.contains("variable"), "{public}");
}

#[tokio::test]
async fn an_approval_does_not_carry_over_to_a_plan_whose_variables_have_changed() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let size = flow.ok("POST", "variables", json!({ "key": "size", "value": "1" })).await;
    for (name, is_changed) in [("net", false), ("db", true)] {
        let number = flow.open(name, &format!("{name}/new.tf")).await;
        flow.settle().await;
        flow.command(BOB, number, "approve").await;
        flow.forge.merge(BOB, number, MergeStyle::Commit).await;
        flow.receive().await;
        assert!(flow.execute().await);
        if is_changed {
            let path = format!("variables/{}", size["id"].as_str().unwrap());
            flow.ok("PATCH", &path, json!({ "value": "2" })).await;
        }
        flow.settle().await;
        if is_changed {
            assert_says(flow.comment(number).await.body, "Variables changed since the plan: size");
        }
    }

    assert_eq!(flow.last("net").await, "push apply applied");
    assert_eq!(flow.last("db").await, "push apply awaiting_approval");
    assert_eq!(flow.latest("db").await["carry_over"]["reason"], "the plan is in doubt (variables changed)");
}

#[tokio::test]
async fn a_comment_lists_blocking_findings_only_where_it_shows_values() {
    let flow = Flow::github().await;
    flow.ok("PUT", "integrations/checkov", json!({ "mode": "enforce" })).await;
    for (branch, show_diffs) in [("hidden", false), ("shown", true)] {
        flow.ok("PATCH", &flow.repository, json!({ "show_diffs": show_diffs })).await;
        let number = flow.open(branch, &format!("net/{branch}.tf")).await;
        flow.receive().await;
        fail_scan(&Box::pin(FakeExecutor::start(&flow.plane)).await).await;
        flow.settle().await;

        let body = flow.comment(number).await.body;
        let finding = "violates `CKV_AWS_20` in `aws_s3_bucket.logs`: `everybody can read the bucket`";
        assert_eq!((body.contains(finding), body.contains("findings RUN")), (show_diffs, false), "{body}");
    }
}

#[tokio::test]
async fn every_code_of_a_run_reaches_the_api_and_the_comment_with_its_command() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let number = flow.open("change", "net/new.tf").await;
    flow.settle().await;
    let run = flow.latest("net").await;
    let id: RunId = serde_json::from_value(run["id"].clone()).unwrap();
    let codes =
        Vec::from_iter(CODES.iter().filter(|(_, class)| *class != Class::Request).map(|(code, _)| *code));
    let remedy = "Resolve it: `plumb unlock net`.";

    // A comment lists five notices of a workspace.
    for (round, codes) in codes.chunks(5).enumerate() {
        let summary = |index| format!("Problem {round} {index} occurred");
        let notice = |(index, code): (usize, &&str)| {
            Notice::warning(*code, summary(index)).resolved_by("Resolve it.", Action::Unlock)
        };
        let stored = json!([Notices::from_iter(codes.iter().enumerate().map(notice))]);
        let conn = flow.plane.db().conn().await.unwrap();
        conn.execute("UPDATE runs SET notices = $2 WHERE id = $1", &[&id, &stored]).await.unwrap();
        drop(conn);
        flow.say(BOB, number, "plumb help").await;

        let (shown, comment) = (flow.get(&run_path(&run)).await, flow.comment(number).await.body);
        // Those about changed inputs are computed again while the plan can be approved.
        let is_computed =
            |code| [VARIABLES_CHANGED, SHARED_OUTPUTS_CHANGED, PLACEMENT_CHANGED].contains(code);
        for (index, code) in codes.iter().enumerate().filter(|(_, code)| !is_computed(code)) {
            let found =
                shown["notices"].as_array().unwrap().iter().find(|one| one["code"] == *code).expect(code);
            assert_eq!((&found["summary"], &found["remedy"]), (&json!(summary(index)), &json!(remedy)));
            assert_says(&comment, &format!("**Warning:** {}. {remedy}", summary(index)));
        }
    }
}

#[tokio::test]
async fn the_next_step_after_blocked_deletions_is_the_command_of_their_notice() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let number = flow.open("change", "net/new.tf").await;
    let block = async || {
        flow.receive().await;
        let executor = Box::pin(FakeExecutor::start(&flow.plane)).await;
        let notice =
            Notice::warning(DESTROY_NOT_ALLOWED, "Blocked").resolved_by("Allow them.", Action::AllowDestroy);
        executor.report_notices(&[notice]).await;
        executor.fail("permanent", "the policy gate failed").await;
        flow.settle().await;
    };
    block().await;

    let run = flow.get(&run_path(&flow.latest("net").await)).await;
    assert_eq!(run["notices"][0]["remedy"], "Allow them: comment `plumb plan -w net --allow-destroy`.");
    assert_says(
        flow.comment(number).await.body,
        "comment:\n\n```text\nplumb plan -w net --allow-destroy\n```",
    );
    flow.follow(number, "plan").await;
    assert_eq!(flow.count("SELECT count(*) FROM runs WHERE allow_destroy AND status = 'planned'").await, 1);

    flow.forge.merge(BOB, number, MergeStyle::Commit).await;
    block().await;
    let id = flow.latest("net").await["id"].take();
    let repeat = format!(
        "run:\n\n```text\nplumb run repeat {} --allow-destroy\n```",
        short_id(serde_json::from_value(id).unwrap())
    );
    assert_says(flow.comment(number).await.body, &repeat);
}
