//! Reviews that count as approvals, and automatic merges.

use chrono::TimeDelta;
use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::platform::access::Role;
use plumbline_test_support::forges::hosted::Fault;
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MergeStyle, Verdict};
use serde_json::json;

use super::functions::POLL_PERIOD;
use super::harness::{Flow, assert_says};

const TOO_EARLY: &str = "had not shown the whole plan before the review";

async fn opted_in(kind: ForgeKind, setting: &str) -> Flow {
    let flow = Flow::start(kind, json!({})).await;
    flow.link(BOB, Role::Operator).await;
    assert_eq!(flow.ok("PATCH", &flow.repository, json!({ setting: true })).await[setting], true);
    flow
}

async fn planned(flow: &Flow) -> i64 {
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    number
}

/// Returns Plumbline's comment.
async fn review(flow: &Flow, login: &str, number: i64, verdict: Verdict) -> String {
    flow.forge.next_second().await;
    flow.forge.review(login, number, verdict).await;
    flow.settle().await;
    flow.comment(number).await.body
}

async fn votes(flow: &Flow) -> i64 {
    flow.count("SELECT count(*) FROM run_approvals").await
}

async fn is_merged(flow: &Flow) -> bool {
    flow.settle().await;
    flow.list("pull-requests").await[0]["status"] == "merged"
}

#[tokio::test]
async fn a_held_plan_starts_for_a_linked_review_of_its_commit_or_for_a_comment() {
    let flow = Flow::start(ForgeKind::Github, json!({})).await;
    let hold = async |start: &str| {
        let update =
            format!("WITH held AS (UPDATE workspaces SET pull_request_plans = '{start}') SELECT 0::bigint");
        flow.count(&update).await
    };
    let plans = async || flow.count("SELECT count(*) FROM runs WHERE pull_request_id IS NOT NULL").await;
    hold("after_review").await;
    let number = planned(&flow).await;
    assert_says(review(&flow, BOB, number, Verdict::Approve).await, "approves this commit in a review");
    assert_eq!(plans().await, 0, "the reviewer is not linked");

    flow.link(BOB, Role::Operator).await;
    let comment = review(&flow, BOB, number, Verdict::Approve).await;
    assert!(plans().await == 1 && !comment.contains("in a review"), "{comment}");

    flow.forge.commit(ALICE, "vpc", &[("net/other.tf", Some("# A later commit."))]).await;
    flow.poll().await;
    assert_eq!(plans().await, 1, "the review is of an earlier commit");

    hold("on_request").await;
    flow.forge.commit(ALICE, "vpc", &[("net/other.tf", Some("# The last commit."))]).await;
    flow.poll().await;
    assert_says(review(&flow, BOB, number, Verdict::Approve).await, "Planned only on request");
    assert_eq!(plans().await, 1);
    flow.follow(number, "plan").await;
    assert_eq!(plans().await, 2);
}

#[tokio::test]
async fn a_review_after_the_plan_counts_once_and_carries_over() {
    for kind in [ForgeKind::Github, ForgeKind::Gitlab] {
        let flow = opted_in(kind, "count_reviews").await;
        let number = planned(&flow).await;

        assert_says(review(&flow, BOB, number, Verdict::Approve).await, "| `bob`");
        flow.poll().await;
        flow.merge(number).await;

        let audited = flow.audited("run.vote").await;
        assert_eq!(audited.len(), 1, "{kind}");
        assert_says(&audited[0]["details"]["comment"], "Approved in forge review");
        assert_eq!(flow.applied(), ["net/vpc.tf=1"], "{kind}");
        assert_eq!(
            flow.audited("repository.update").await[0]["details"]["repository"]["count_reviews"],
            true
        );
    }
}

#[tokio::test]
async fn a_review_does_not_approve_a_later_plan_even_if_the_forges_clock_is_ahead() {
    let flow = opted_in(ForgeKind::Github, "count_reviews").await;
    flow.forge.shift_clock(TimeDelta::hours(1));
    let number = planned(&flow).await;

    // The review is seen only after the second plan was posted.
    flow.forge.comment(BOB, number, "plumb plan").await;
    flow.deliver(&flow.outbox()).await;
    flow.work().await;
    flow.forge.next_second().await;
    flow.forge.review(BOB, number, Verdict::Approve).await;
    flow.drain().await;
    flow.settle().await;

    assert_says(flow.comment(number).await.body, TOO_EARLY);
    assert_eq!(votes(&flow).await, 0);
    let comment = review(&flow, BOB, number, Verdict::Approve).await;
    assert!(comment.contains("| `bob`") && !comment.contains(TOO_EARLY), "{comment}");

    flow.push("vpc", "net/vpc.tf", 2).await;
    flow.settle().await;
    assert_says(flow.comment(number).await.body, "differs from the approved plan in");
}

#[tokio::test]
async fn a_review_from_before_the_opt_in_does_not_count() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let number = planned(&flow).await;
    let comment = review(&flow, BOB, number, Verdict::Approve).await;
    assert!(!comment.contains("review"), "{comment}");

    flow.ok("PATCH", &flow.repository, json!({ "count_reviews": true })).await;
    flow.settle().await;
    assert_says(flow.say(ALICE, number, "plumb help").await, TOO_EARLY);
    assert_eq!(votes(&flow).await, 0);
}

#[tokio::test]
async fn a_reviewer_needs_a_link_and_a_role_and_starts_no_apply() {
    let flow = opted_in(ForgeKind::Github, "count_reviews").await;
    flow.configure("net", json!({ "apply_mode": "before_merge" })).await;
    flow.link("erin", Role::Viewer).await;
    let number = planned(&flow).await;

    let command = "plumb git-host link 127.0.0.1 dave --business-unit default";
    assert_says(review(&flow, "dave", number, Verdict::Approve).await, command);
    assert_says(review(&flow, "erin", number, Verdict::Approve).await, "may not approve runs");
    assert_eq!(votes(&flow).await, 0);

    assert_says(review(&flow, BOB, number, Verdict::Approve).await, "| `bob`");
    assert_eq!(flow.history("net").await, ["pull_request plan planned"]);
}

#[tokio::test]
async fn a_request_for_changes_or_a_dismissal_removes_the_approval() {
    let flow = opted_in(ForgeKind::Github, "count_reviews").await;
    let number = planned(&flow).await;
    review(&flow, BOB, number, Verdict::Approve).await;
    assert_says(review(&flow, BOB, number, Verdict::RequestChanges).await, "no longer approves");
    assert_eq!(votes(&flow).await, 0);

    // Only polls see the next review and its dismissal.
    flow.forge.next_second().await;
    flow.forge.review(BOB, number, Verdict::Approve).await;
    flow.outbox();
    flow.poll().await;
    assert_eq!(votes(&flow).await, 1);
    flow.forge.next_second().await;
    flow.forge.dismiss_review(number);
    flow.poll().await;
    assert_eq!(flow.audited("run.vote_withdraw").await.len(), 2);

    flow.merge(number).await;
    assert_eq!(flow.last("net").await, "push apply awaiting_approval");
}

#[tokio::test]
async fn a_request_for_changes_on_gitlab_removes_the_approval_without_a_poll() {
    let flow = opted_in(ForgeKind::Gitlab, "count_reviews").await;
    let number = planned(&flow).await;
    for (verdict, expected) in [(Verdict::Approve, 1), (Verdict::RequestChanges, 0)] {
        review(&flow, BOB, number, verdict).await;
        assert_eq!(votes(&flow).await, expected, "{verdict:?}");
    }
}

#[tokio::test]
async fn a_withdrawn_review_stops_an_approved_apply_that_has_not_begun() {
    let flow = opted_in(ForgeKind::Github, "count_reviews").await;
    let number = planned(&flow).await;
    review(&flow, BOB, number, Verdict::Approve).await;
    flow.forge.merge(BOB, number, MergeStyle::Commit).await;
    flow.receive().await;
    flow.execute().await;
    flow.work().await;
    assert_eq!(flow.last("net").await, "push apply applying");

    review(&flow, BOB, number, Verdict::RequestChanges).await;

    assert_eq!(flow.last("net").await, "push apply cancelled");
    assert!(flow.applied().is_empty());
}

#[tokio::test]
async fn an_applied_pull_request_is_merged_at_its_head_with_an_allowed_method() {
    for kind in [ForgeKind::Github, ForgeKind::Gitlab] {
        let flow = opted_in(kind, "auto_merge").await;
        flow.forge.forbid_merge_commits();
        flow.apply_before_merge("net").await;
        let head = flow.forge.tip("net").await;

        assert!(is_merged(&flow).await, "{kind}");
        let merge = flow.forge.requests().into_iter().rfind(|one| one.call.path.ends_with("/merge")).unwrap();
        assert_eq!(merge.call.body["sha"], head);
        let audited = flow.audited("pull_request.merge").await;
        assert_eq!((audited.len(), &audited[0]["details"]["head_sha"]), (1, &json!(head)));
        assert_eq!(flow.applied(), ["net/new.tf=1"]);
    }
}

#[tokio::test]
async fn a_pull_request_with_unapplied_or_unplanned_changes_is_not_merged() {
    for (other, why) in [
        ("db/users.tf", "because `db` is not applied before merging"),
        ("dns/main.tf", "because `dns` is not applied before merging"),
        ("app/users.tf", "because a changed directory is not planned"),
    ] {
        let flow = opted_in(ForgeKind::Github, "auto_merge").await;
        flow.configure("app", json!({ "webhook_enabled": false })).await;
        flow.forge.commit(ALICE, "net", &[(other, Some("resource \"terraform_data\" \"x\" {}\n"))]).await;
        let number = flow.apply_before_merge("net").await;

        assert!(!is_merged(&flow).await, "{other}");
        assert_says(flow.comment(number).await.body, why);
    }
}

#[tokio::test]
async fn a_failed_apply_is_not_merged_until_it_is_retried_as_the_comment_says() {
    let flow = opted_in(ForgeKind::Github, "auto_merge").await;
    flow.configure("net", json!({ "apply_mode": "before_merge" })).await;
    let number = planned(&flow).await;
    review(&flow, BOB, number, Verdict::Approve).await;
    flow.forge.comment(BOB, number, &format!("plumb apply {}", flow.code(number).await)).await;
    flow.receive().await;
    flow.execute().await;
    flow.work().await;
    flow.fail_apply(false).await;

    assert!(!is_merged(&flow).await);
    let comment = flow.comment(number).await.body;
    assert_says(&comment, "Push a fix, or comment");
    assert!(!comment.contains("plumb approve"), "{comment}");

    flow.follow(number, "retry").await;
    assert_says(flow.follow(number, "apply").await, "has earlier runs: [failed](");
    assert!(is_merged(&flow).await);
}

#[tokio::test]
async fn a_refused_merge_is_shown_and_retried() {
    let flow = opted_in(ForgeKind::Github, "auto_merge").await;
    flow.forge.refuse_merges(Some("A required check is missing"));
    let number = flow.apply_before_merge("net").await;
    assert_says(flow.comment(number).await.body, "A required check is missing");
    assert!(flow.audited("pull_request.merge").await.is_empty());

    flow.forge.refuse_merges(None);
    flow.poll().await;
    assert!(is_merged(&flow).await);
}

#[tokio::test]
async fn a_merge_whose_response_is_lost_is_audited() {
    let flow = opted_in(ForgeKind::Github, "auto_merge").await;
    flow.forge.refuse_merges(Some("Not yet"));
    flow.apply_before_merge("net").await;

    flow.forge.refuse_merges(None);
    flow.forge.set_fault(Some(Fault::LostResponse));
    flow.sweep_after(POLL_PERIOD).await;
    flow.drain().await;
    flow.poll().await;

    assert!(is_merged(&flow).await);
    assert_eq!(flow.audited("pull_request.merge").await.len(), 1);
}
