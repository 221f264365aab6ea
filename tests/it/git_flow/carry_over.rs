//! When the approval of a pull request's plan also approves the run after its merge.

use std::time::Duration;

use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_core::targets::forges::StatusState::{Pending, Success};
use plumbline_test_support::forges::hosted::{Delivery, Fault};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, MergeStyle, NewPull};
use plumbline_test_support::plane::ADMIN_EMAIL;
use serde_json::json;

use super::harness::{Flow, approval_path, assert_says, run_path};

const CAROL: &str = "carol";
const AWAITING: &str = "push apply awaiting_approval";

#[tokio::test]
async fn on_github_an_equivalent_plan_is_applied_whichever_delivery_comes_first() {
    Box::pin(is_applied_in_either_order(ForgeKind::Github)).await;
}

#[tokio::test]
async fn on_gitlab_an_equivalent_plan_is_applied_whichever_delivery_comes_first() {
    Box::pin(is_applied_in_either_order(ForgeKind::Gitlab)).await;
}

async fn is_applied_in_either_order(kind: ForgeKind) {
    let flow = Flow::start(kind, json!({})).await;
    flow.link(BOB, Role::Operator).await;
    let is_push =
        |delivery: &Delivery| delivery.headers.values().any(|value| value == "push" || value == "Push Hook");
    for (name, style, push_is_first) in [("net", MergeStyle::Commit, false), ("db", MergeStyle::Squash, true)]
    {
        let number = flow.open(name, &format!("{name}/new.tf")).await;
        flow.settle().await;
        flow.command(BOB, number, "approve").await;
        let plan = flow.latest(name).await;

        let commit = flow.forge.merge(BOB, number, style).await;
        let (first, second): (Vec<_>, Vec<_>) =
            flow.outbox().into_iter().partition(|one| is_push(one) == push_is_first);
        // Otherwise the sync of the push would find the merge in the forge's listing.
        flow.forge.set_fault(push_is_first.then_some(Fault::Outage));
        flow.deliver(&first).await;
        flow.drain().await;
        assert_eq!(flow.last(name).await == AWAITING, push_is_first);
        flow.forge.set_fault(None);
        flow.plane.advance(Duration::from_secs(60)).await;
        flow.deliver(&second).await;
        flow.settle().await;

        let run = flow.latest(name).await;
        assert_eq!(flow.history(name).await, ["pull_request plan planned", "push apply applied"]);
        assert_eq!((&run["commit_sha"], &run["carry_over"]["from_run_id"]), (&json!(commit), &plan["id"]));
        assert_eq!(flow.status(&commit, "apply").await, Some(Success));
        assert_says(flow.comment(number).await.body, "| `bob` |");
        let entries = flow.audited("run.approval_carry_over").await;
        let entry = entries.iter().find(|entry| entry["run_id"] == run["id"]).unwrap();
        assert!(entry["resource_type"] == "run" && entry["user_id"].is_null(), "{entry}");
        assert_says(&entry["details"], plan["id"].as_str().unwrap());
    }
    assert_eq!(flow.applied(), ["net/new.tf=1", "db/new.tf=1"]);

    let changelog = flow.list("changelog").await;
    let entry = changelog.iter().find(|entry| entry["pull_request_number"] == 1).unwrap();
    assert_eq!(changelog.len(), 2);
    assert_eq!(
        ["title", "body", "author"].map(|field| entry[field].as_str().unwrap()),
        ["Add a bucket", "For logs.", ALICE]
    );
}

#[tokio::test]
async fn approvals_and_merges_that_one_poll_finds_together_each_count_for_their_own_pull_request() {
    let flow = Flow::start(ForgeKind::Github, json!({ "poll_only": true })).await;
    flow.link(BOB, Role::Operator).await;
    let numbers = [flow.open("vpc", "net/vpc.tf").await, flow.open("users", "db/users.tf").await];
    flow.poll().await;

    flow.forge.next_second().await;
    for number in numbers {
        flow.forge.comment(BOB, number, &format!("plumb approve {}", flow.code(number).await)).await;
        flow.forge.merge(BOB, number, MergeStyle::Rebase).await;
    }
    flow.poll().await;

    assert!(flow.forge.hooks().await.is_empty());
    for pull in flow.list("pull-requests").await {
        assert_eq!(pull["workspaces"].as_array().unwrap().len(), 1, "{pull:#}");
    }
    for name in ["net", "db"] {
        assert_eq!(flow.last(name).await, "push apply applied", "{name}");
    }
}

#[tokio::test]
async fn another_change_in_between_needs_a_new_approval_and_drops_allow_destroy() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let mut numbers = Vec::new();
    for name in ["app", "db", "net"] {
        let number = flow.open(name, &format!("{name}/new.tf")).await;
        flow.say(BOB, number, "plumb plan --allow-destroy").await;
        numbers.push(number);
    }
    let [unapproved, unchanged, overtaken] = numbers[..] else { unreachable!() };
    flow.command(BOB, unchanged, "approve").await;
    flow.command(BOB, overtaken, "approve").await;
    flow.push(MAIN, "net/other.tf", 1).await;
    flow.settle().await;

    flow.merge(unapproved).await;
    flow.merge(unchanged).await;
    let commit = flow.merge(overtaken).await;

    for (name, last, allows_destroy) in
        [("app", AWAITING, 0), ("db", "push apply applied", 1), ("net", AWAITING, 0)]
    {
        assert_eq!(flow.last(name).await, last, "{name}");
        let id = flow.latest(name).await["id"].as_str().unwrap().to_owned();
        let sql = format!("SELECT count(*) FROM runs WHERE id = '{id}' AND allow_destroy");
        assert_eq!(flow.count(&sql).await, allows_destroy, "{name}");
    }
    let differences = "differs from the approved plan in its configuration, `terraform_data.net_other`";
    assert_says(flow.comment(overtaken).await.body, differences);
    assert_eq!(flow.status(&commit, "apply").await, Some(Pending));

    flow.command(BOB, overtaken, "approve").await;
    assert_eq!(flow.applied(), ["db/new.tf=1", "net/new.tf=1", "net/other.tf=1"]);
    assert_eq!(flow.status(&commit, "apply").await, Some(Success));
}

#[tokio::test]
async fn votes_count_only_while_they_are_recent_their_users_may_approve_and_the_rules_are_met() {
    const DEMOTE: &str =
        "UPDATE memberships SET role = 'viewer' FROM users u WHERE u.id = user_id AND u.email = $1";
    let mut flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.link(CAROL, Role::Operator).await;
    let demoted = flow.link("dave", Role::Operator).await;
    flow.add_rule("app", json!({ "approvers_min": 2 })).await;

    let expired = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    flow.command(BOB, expired, "approve").await;
    flow.plane.advance(Duration::from_secs(7 * 24 * 3600 + 1)).await;
    flow.admin = flow.plane.login(ADMIN_EMAIL).await;
    let (revoked, partial) = (flow.open("users", "db/users.tf").await, flow.open("web", "app/web.tf").await);
    flow.settle().await;
    flow.command("dave", revoked, "approve").await;
    flow.command(BOB, partial, "approve").await;
    flow.plane.db().conn().await.unwrap().execute(DEMOTE, &[&demoted]).await.unwrap();

    for (number, name, reason) in
        [(expired, "net", "7 days"), (revoked, "db", "no longer"), (partial, "app", "1 more approval")]
    {
        flow.merge(number).await;
        assert_eq!(flow.last(name).await, AWAITING, "{name}");
        assert_says(&flow.latest(name).await["carry_over"]["reason"], reason);
    }
    assert!(flow.audited("run.approval_carry_over").await.is_empty());

    flow.command(CAROL, partial, "approve").await;
    assert_eq!(flow.applied(), ["app/web.tf=1"], "Bob's vote was kept");
}

#[tokio::test]
async fn no_approval_carries_over_from_another_pool_even_with_an_equal_digest() {
    const POOLED: &str = "UPDATE runs SET pool_id = gen_random_uuid() WHERE pull_request_id IS NOT NULL";
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    flow.command(BOB, number, "approve").await;
    flow.plane.db().conn().await.unwrap().execute(POOLED, &[]).await.unwrap();

    flow.merge(number).await;

    assert_eq!(flow.last("net").await, AWAITING);
    assert_eq!(flow.latest("net").await["carry_over"]["differences"], json!(["agent pool"]));
}

#[tokio::test]
async fn votes_in_advance_carry_over_for_current_team_members_who_approve_by_a_grant() {
    let flow = Flow::github().await;
    let members = [flow.link(BOB, Role::Viewer).await, flow.link(CAROL, Role::Viewer).await];
    let team = flow.ok("POST", "teams", json!({ "name": "dba", "members": members })).await;
    flow.ok(
        "POST",
        "grants",
        json!({ "team": "dba", "rights": ["approve"], "selector": { "names": ["*"] } }),
    )
    .await;
    for name in ["db", "net"] {
        flow.add_rule(name, json!({ "teams": ["dba"] })).await;
    }
    let (kept, lost) = (flow.open("vpc", "net/vpc.tf").await, flow.open("users", "db/users.tf").await);
    flow.settle().await;
    assert_says(flow.comment(lost).await.body, "from team dba");
    flow.command(BOB, kept, "approve").await;
    flow.command(CAROL, lost, "approve").await;

    let standing = flow.get(&format!("{}/approvals", run_path(&flow.latest("db").await))).await;
    let (team, carol) = (team["id"].as_str().unwrap(), standing["approvals"][0]["user_id"].as_str().unwrap());
    flow.ok("DELETE", &format!("teams/{team}/members/{carol}"), json!({})).await;
    for number in [kept, lost] {
        flow.merge(number).await;
    }
    assert_eq!(flow.applied(), ["net/vpc.tf=1"]);
    assert_eq!(flow.last("db").await, AWAITING);
    assert_says(&flow.latest("db").await["carry_over"]["reason"], "no longer approve");
}

#[tokio::test]
async fn not_author_excludes_the_author_or_pusher_and_needs_one_more_approver_if_they_are_not_linked() {
    let flow = Flow::github().await;
    let alice = flow.plane.login(&flow.link(ALICE, Role::Operator).await).await;
    flow.link(BOB, Role::Operator).await;
    for name in ["app", "db", "net"] {
        flow.add_rule(name, json!({ "not_author": true })).await;
    }
    let linked = flow.open("vpc", "net/vpc.tf").await;
    flow.push("users", "db/users.tf", 1).await;
    let unlinked = flow.forge.open(NewPull { author: "dave", ..NewPull::of("users") }).await;
    flow.push(MAIN, "app/web.tf", 1).await;
    flow.settle().await;

    let (status, problem) =
        flow.call(&alice, "POST", &approval_path(&flow.latest("app").await), json!({})).await;
    assert!(status.is_client_error(), "{status}");
    assert_says(problem, "your own run");
    assert_says(flow.command(ALICE, linked, "approve").await, "your own run");

    // Bob also merges, which does not make him an author.
    for number in [linked, unlinked] {
        flow.command(BOB, number, "approve").await;
        flow.merge(number).await;
    }
    assert_eq!(flow.applied(), ["net/vpc.tf=1"]);
    assert_says(&flow.latest("db").await["carry_over"]["reason"], "no linked Git host account");

    flow.command(ALICE, unlinked, "approve").await;
    assert_eq!(flow.applied(), ["net/vpc.tf=1", "db/users.tf=1"]);
}
