//! New plans of an open pull request: when they start without a command, and which approvals they keep.

use std::time::Duration;

use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::platform::access::Role;
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, MergeStyle, NewPull, Verdict};
use plumbline_test_support::plane::ADMIN_EMAIL;
use serde_json::json;

use super::forge::next_in;
use super::harness::{Flow, assert_says};

const APPROVED: &str = "Merge to apply the approved plans.";

async fn approved() -> (Flow, i64) {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    assert_eq!(next_in(&flow.follow(number, "approve").await), APPROVED);
    (flow, number)
}

async fn pass_days(flow: &mut Flow, days: u64) {
    flow.plane.advance(Duration::from_secs(days * 24 * 3600)).await;
    flow.admin = flow.plane.login(ADMIN_EMAIL).await;
}

#[tokio::test]
async fn only_an_equivalent_plan_keeps_the_approvals_even_if_the_merge_precedes_it() {
    let (flow, number) = approved().await;
    assert_eq!(next_in(&flow.say(BOB, number, "plumb plan").await), APPROVED);
    for (path, size, is_kept) in [("README.md", 1, true), ("net/vpc.tf", 2, false), ("net/vpc.tf", 1, true)] {
        flow.push("vpc", path, size).await;
        flow.settle().await;
        let comment = flow.comment(number).await.body;
        assert_eq!(next_in(&comment) == APPROVED, is_kept, "{comment}");
        assert_eq!(comment.contains("differs from the approved plan"), !is_kept, "{comment}");
    }
    assert_eq!(flow.audited("run.vote_carry_over").await.len(), 3);

    flow.push("vpc", "README.md", 2).await;
    flow.merge(number).await;
    assert_eq!(flow.applied(), ["net/vpc.tf=1"]);
}

#[tokio::test]
async fn a_new_plan_revives_no_approval_that_was_rejected_or_has_expired() {
    let (mut flow, number) = approved().await;
    flow.say(BOB, number, "plumb plan").await;
    assert_says(flow.command(BOB, number, "reject").await, "1 rejected");
    flow.follow(number, "retry").await;
    flow.follow(number, "approve").await;

    for is_kept in [true, false] {
        pass_days(&mut flow, 4).await;
        let comment = flow.say(BOB, number, "plumb plan").await;
        assert_eq!(next_in(&comment) == APPROVED, is_kept, "{comment}");
    }
    flow.merge(number).await;
    assert!(flow.applied().is_empty());
}

#[tokio::test]
async fn a_withdrawn_review_loses_the_votes_of_every_plan() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.ok("PATCH", &flow.repository, json!({ "count_reviews": true })).await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    for (size, verdict, votes) in [(1, Verdict::Approve, 2), (2, Verdict::RequestChanges, 0)] {
        flow.settle().await;
        flow.forge.next_second().await;
        flow.forge.review(BOB, number, verdict).await;
        flow.settle().await;
        flow.push("vpc", "README.md", size).await;
        flow.settle().await;
        assert_eq!(flow.count("SELECT count(*) FROM run_approvals").await, votes);
        assert!(!flow.comment(number).await.body.contains("Reply"));
    }
}

#[tokio::test]
async fn an_outdated_plan_is_replaced_once_and_names_what_came_between_until_the_pull_request_is_idle() {
    let (mut flow, first) = approved().await;
    let second = flow.open("dns", "net/dns.tf").await;
    flow.settle().await;
    flow.follow(second, "approve").await;
    flow.merge(first).await;
    assert_says(next_in(&flow.comment(second).await.body), "start automatically");

    flow.poll().await;
    flow.poll().await;
    let comment = flow.comment(second).await.body;
    assert_says(&comment, "**same resource changes** as the approved plan");
    assert_says(&comment, &format!("after the apply of #{first}"));
    assert_eq!(flow.runs("net").await.len(), 4);

    pass_days(&mut flow, 15).await;
    flow.push(MAIN, "net/other.tf", 1).await;
    flow.poll().await;
    flow.poll().await;
    flow.follow(second, "plan").await;
}

#[tokio::test]
async fn a_plan_is_replaced_when_a_module_changes_that_only_its_pull_request_calls() {
    const CALL: Option<&str> = Some("module \"label\" { source = \"../modules/label\" }");
    const PLANS: &str = "SELECT count(*) FROM runs WHERE command = 'plan' AND pull_request_id IS NOT NULL";
    let flow = Flow::github().await;
    flow.push(MAIN, "modules/label/main.tf", 1).await;
    flow.propose("existing", &[("net/label.tf", CALL)]).await;
    flow.propose("new", &[("queue/main.tf", CALL)]).await;
    for (path, size, plans) in [("README.md", 2, 2), ("modules/label/main.tf", 2, 4), ("README.md", 3, 4)] {
        flow.push(MAIN, path, size).await;
        flow.poll().await;
        flow.poll().await;
        assert_eq!(flow.count(PLANS).await, plans, "{path}");
    }
}

#[tokio::test]
async fn ten_merges_under_twenty_pull_requests_queue_at_most_one_plan_for_each() {
    const MOST: &str = "
        SELECT coalesce(max(count), 0) FROM (
            SELECT count(*) FROM runs WHERE command = 'plan' AND completed_at IS NULL GROUP BY pull_request_id) plans";
    const PLANS: &str = "SELECT count(*) FROM runs WHERE command = 'plan'";
    let flow = Box::pin(Flow::start_with(ForgeKind::Github, json!({}), Duration::from_secs(60))).await;
    let mut numbers = Vec::new();
    for at in 0..30 {
        numbers.push(flow.open(&format!("r{at}"), &format!("net/r{at}.tf")).await);
    }
    flow.receive().await;
    flow.drain().await;

    for (at, number) in numbers[..10].iter().enumerate() {
        flow.forge.merge(BOB, *number, MergeStyle::Commit).await;
        flow.receive().await;
        assert!(flow.execute().await);
        assert_eq!(
            flow.count("SELECT count(*) FROM runs WHERE status = 'awaiting_approval'").await,
            1,
            "it overtakes the plans"
        );
        let is_quiet = at >= 7;
        flow.sweep_after(Duration::from_secs(if is_quiet { 181 } else { 1 })).await;
        flow.work().await;
        assert_eq!(
            (flow.count(MOST).await, flow.count(PLANS).await),
            if is_quiet { (1, 52) } else { (0, 30) }
        );
    }
}

#[tokio::test]
async fn a_bot_needs_no_extra_approver_once_an_admin_says_that_it_is_none_of_them() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.add_rule("net", json!({ "not_author": true })).await;
    flow.ok("PATCH", &flow.repository, json!({ "trusted_bots": ["renovate[bot]"] })).await;
    flow.push("vpc", "net/vpc.tf", 1).await;
    let number = flow.forge.open(NewPull { author: "renovate[bot]", ..NewPull::of("vpc") }).await;
    flow.settle().await;
    assert_says(flow.follow(number, "approve").await, "1 more approval required");

    flow.ok("PATCH", &flow.repository, json!({ "non_approving_bots": ["Renovate[bot]"] })).await;
    flow.merge(number).await;
    assert_eq!(flow.applied(), ["net/vpc.tf=1"]);
}

#[tokio::test]
async fn a_module_change_over_ten_workspaces_has_one_row_one_note_and_one_diff() {
    let mut flow = Flow::github().await;
    let names = [
        "prod-api",
        "prod-auth",
        "prod-cache",
        "prod-dns",
        "prod-jobs",
        "prod-mail",
        "prod-queue",
        "prod-search",
        "prod-web",
    ];
    let paths = names.map(|name| format!("{name}/main.tf"));
    let files = paths
        .each_ref()
        .map(|path| (path.as_str(), Some("module \"tags\" {\n  source = \"../modules/tags\"\n}\n")));
    flow.forge.commit(ALICE, MAIN, &files).await;
    for (name, path) in names.into_iter().zip(paths) {
        flow.add_workspace(name, MAIN).await;
        flow.configure(name, json!({ "webhook_enabled": true })).await;
        let resources = &mut flow.cloud.get_mut().unwrap().resources;
        let mut applied = resources["net"].clone();
        let root = applied.remove("net/main.tf").unwrap();
        applied.insert(path, root);
        resources.insert(name.to_owned(), applied);
    }
    flow.ok(
        "POST",
        "approval-rules",
        json!({ "name": "review", "risk_min": "additive", "not_author": true }),
    )
    .await;
    flow.poll().await;
    flow.push("tags", "modules/tags/main.tf", 2).await;
    let number = flow.forge.open(NewPull::of("tags")).await;
    flow.settle().await;

    let comment = flow.comment(number).await.body;
    let counts =
        ["/runs/", "| planned |", "approval rule", "</details>"].map(|text| comment.matches(text).count());
    assert!(counts == [10, 1, 1, 1] && comment.len() < 2_500, "{} bytes:\n{comment}", comment.len());
}

#[tokio::test]
async fn an_edited_or_deleted_variable_starts_one_new_plan() {
    let (flow, number) = approved().await;
    let variables = format!("{}/variables", flow.workspace("net"));
    let variable = flow.ok("POST", &variables, json!({ "key": "unused", "value": "1" })).await;
    assert_eq!(flow.list("pull-requests").await[0]["workspaces"][0]["is_outdated"], true);

    flow.poll().await;
    flow.poll().await;
    assert_eq!((flow.runs("net").await.len(), next_in(&flow.comment(number).await.body)), (2, APPROVED));

    flow.ok("DELETE", &format!("{variables}/{}", variable["id"].as_str().unwrap()), json!({})).await;
    flow.poll().await;
    flow.poll().await;
    assert_eq!(flow.runs("net").await.len(), 3);
}
