//! The plans of pull requests, and how they are reported.

use std::time::Duration;

use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::{Pending, Success};
use plumbline_test_support::api::pools::{pool_path, redeem};
use plumbline_test_support::forges::hosted::Fault;
use plumbline_test_support::forges::{BOB, Host as _, MAIN, NewPull};
use serde_json::json;

use super::harness::{Flow, assert_says, run_path};

#[tokio::test]
async fn a_pull_request_is_planned_without_a_lock_and_keeps_one_comment() {
    let flow = Flow::github().await;
    let first = flow.push("vpc", "net/vpc.tf", 1).await;
    flow.push(MAIN, "net/newer.tf", 1).await;
    flow.settle().await;
    flow.approve("net").await;
    flow.settle().await;

    flow.ok("PATCH", &flow.repository, json!({ "show_diffs": false })).await;
    let number = flow.forge.open(NewPull::of("vpc")).await;
    flow.forge.set_fault(Some(Fault::LostResponse));
    flow.receive().await;
    flow.plane.advance(Duration::from_secs(10)).await;
    flow.work().await;
    let created = flow.comment(number).await;
    assert_eq!(flow.status(&first, "plan").await, Some(Pending));
    assert_eq!(flow.count("SELECT count(*) FROM workspaces WHERE active_run_id IS NOT NULL").await, 0);

    let second = flow.push("vpc", "net/vpc.tf", 2).await;
    flow.settle().await;
    let edited = flow.comment(number).await;
    assert_eq!(flow.history("net").await[1..], ["pull_request plan superseded", "pull_request plan planned"]);
    assert_eq!((edited.id, flow.status(&second, "plan").await), (created.id, Some(Success)));
    assert_says(&edited.body, &second[..7]);
    assert_says(&edited.body, "terraform_data.net_vpc");
    assert_says(&edited.body, "### Plumbline: 1 to add\n");
    assert!(!edited.body.contains("size = 2"), "values are hidden: {}", edited.body);

    let plan = flow.latest("net").await;
    let pulls = flow.list("pull-requests").await;
    assert_eq!(pulls[0]["workspaces"][0]["plan_run_id"], plan["id"]);
    for action in ["promote", "repeat"] {
        assert_says(
            flow.refused("POST", &format!("{}/{action}", run_path(&plan)), json!({})).await,
            "pull request",
        );
    }

    flow.forge.delete_comment(created.id).await;
    flow.forge.set_private(false).await;
    flow.push(MAIN, "net/newer.tf", 2).await;
    flow.settle().await;
    let public = flow.comment(number).await.body;
    assert_says(&public, "1 to add");
    assert_says(&public, "outdated");
    assert!(!public.contains("terraform_data"), "a public repository gets counts only: {public}");
}

#[tokio::test]
async fn drafts_bots_and_forks_get_no_run_until_somebody_allows_it() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.push("draft", "app/web.tf", 1).await;
    flow.push("update", "db/main.tf", 2).await;
    let reviewed = flow.push("dave:patch", "net/vpc.tf", 1).await;
    let draft = flow.forge.open(NewPull { is_draft: true, ..NewPull::of("draft") }).await;
    let bot = flow.forge.open(NewPull { author: "renovate[bot]", ..NewPull::of("update") }).await;
    let fork = flow.forge.open(NewPull { author: "dave", ..NewPull::of("dave:patch") }).await;
    flow.settle().await;
    assert_says(flow.comment(draft).await.body, "Drafts are not planned");
    assert_says(flow.comment(bot).await.body, "bot are not planned");
    let release = format!("plumb plan {reviewed}");
    assert_says(flow.say(BOB, fork, &release).await, "Plans for forks are turned off");

    flow.ok("PATCH", &flow.repository, json!({ "allow_forks": true, "trusted_bots": ["renovate[bot]"] }))
        .await;
    assert_says(flow.say(BOB, fork, "plumb plan").await, "name the commit");
    assert!(flow.list("runs").await.is_empty(), "without a run, no executor gets credentials");
    assert_eq!(flow.status(&reviewed, "plan").await, Some(Pending));

    flow.forge.mark_ready(draft).await;
    flow.push("update", "db/main.tf", 3).await;
    flow.say(BOB, fork, &release).await;
    flow.push("dave:patch", "net/vpc.tf", 2).await;
    assert_says(flow.say(BOB, fork, &release).await, "not the head");
    for name in ["app", "db", "net"] {
        assert_eq!(flow.history(name).await, ["pull_request plan planned"], "{name}");
    }
    assert_eq!(flow.latest("net").await["commit_sha"], reviewed);
}

#[tokio::test]
async fn an_outage_or_a_rate_limit_delays_reports_but_no_run() {
    const SPENT: &str = "SELECT sum(attempts)::bigint FROM tasks WHERE kind = 'forge_report'";
    let flow = Flow::github().await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    for (fault, size, attempts) in [(Fault::Outage, 2, 1), (Fault::RateLimit, 3, 0)] {
        let head = flow.push("vpc", "net/vpc.tf", size).await;
        flow.receive().await;

        flow.forge.set_fault(Some(fault));
        let pushed = flow.push(MAIN, "db/main.tf", size).await;
        flow.deliver(&flow.outbox()).await;
        flow.drain().await;
        assert_eq!(flow.last("net").await, "pull_request plan planned", "{fault:?}");
        assert_eq!(flow.last("db").await, "push apply awaiting_approval", "{fault:?}");
        assert_eq!(flow.latest("db").await["commit_sha"], pushed);
        assert_eq!(flow.status(&head, "plan").await, Some(Pending), "{fault:?}");
        assert_eq!(flow.count(SPENT).await.min(1), attempts, "{fault:?}");
        assert!(flow.get(&flow.repository).await["last_error"].is_string(), "{fault:?}");
        assert!(flow.list("pull-requests").await[0]["report_error"].is_string(), "{fault:?}");

        flow.forge.set_fault(None);
        flow.plane.advance(Duration::from_secs(60)).await;
        flow.forge.requests();
        flow.work().await;
        assert_eq!(
            flow.forge.requests().is_empty(),
            fault == Fault::RateLimit,
            "only a rate limit pauses the credential"
        );
        flow.poll().await;
        assert_eq!(flow.status(&head, "plan").await, Some(Success), "{fault:?}");
        assert_says(flow.comment(number).await.body, "| planned");
    }
}

#[tokio::test]
async fn updates_are_batched_and_statuses_reach_merge_queues_and_unrelated_pull_requests() {
    let gap = Duration::from_secs(3600);
    let flow = Box::pin(Flow::start_with(ForgeKind::Github, json!({}), gap)).await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    let unrelated = flow.open("docs", "docs/index.md").await;
    flow.receive().await;
    flow.drain().await;
    assert_eq!(flow.last("net").await, "pull_request plan planned");
    assert_says(flow.comment(number).await.body, "1 waiting");
    assert!(flow.own_comments(unrelated).await.is_empty());
    assert_eq!(flow.status(&flow.forge.tip("docs").await, "plan").await, Some(Success));

    let queued = flow.push(&format!("gh-readonly-queue/main/pr-{number}-c0ffee"), "net/vpc.tf", 1).await;
    flow.plane.advance(gap).await;
    flow.receive().await;
    assert_says(flow.comment(number).await.body, "| planned");
    assert_eq!(flow.status(&queued, "plan").await, Some(Success));
    assert_eq!(flow.list("runs").await.len(), 1);
}

#[tokio::test]
async fn a_pool_plans_a_fork_only_if_it_allows_forks_and_is_part_of_the_effect() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.ok("PATCH", &flow.repository, json!({ "allow_forks": true })).await;
    let pool = flow.ok("POST", "pools", json!({ "name": "dc" })).await;
    flow.ok("PUT", &flow.workspace("net"), json!({ "pool": "dc" })).await;
    let head = flow.push("dave:patch", "net/vpc.tf", 1).await;
    let fork = flow.forge.open(NewPull { author: "dave", ..NewPull::of("dave:patch") }).await;
    flow.settle().await;

    assert_says(flow.say(BOB, fork, &format!("plumb plan {head}")).await, "pool dc does not plan");
    assert!(flow.list("runs").await.is_empty());
    assert_ne!(flow.status(&head, "plan").await, Some(Success));

    flow.ok("PATCH", &pool_path(&pool), json!({ "allow_forks": true })).await;
    flow.say(BOB, fork, &format!("plumb plan {head}")).await;
    flow.ok("PATCH", &pool_path(&pool), json!({ "allow_forks": false })).await;
    assert!(redeem(&flow.plane, &pool).await.0.is_client_error());
    let run = flow.get(&run_path(&flow.latest("net").await)).await;
    assert!(run["status"] == "failed" && run["error"].to_string().contains("--allow-forks"), "{run}");

    flow.ok("PATCH", &pool_path(&pool), json!({ "allow_forks": true })).await;
    flow.say(BOB, fork, &format!("plumb plan {head}")).await;
    let bundle = redeem(&flow.plane, &pool).await.1;
    assert!(bundle["effect"]["target"].as_str().unwrap().contains(pool["id"].as_str().unwrap()));
}

#[tokio::test]
async fn a_fork_is_always_scanned_first() {
    const SCANNED_FIRST: &str =
        "SELECT count(*) FROM runs WHERE gate_modes -> 'scan_options' ->> 'plans_when_blocked' = 'false'";
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.ok("PUT", "integrations/checkov", json!({ "mode": "enforce", "order": "beside_plan" })).await;
    flow.ok("PATCH", &flow.repository, json!({ "allow_forks": true })).await;
    flow.open("web", "app/web.tf").await;
    let head = flow.push("dave:patch", "net/vpc.tf", 1).await;
    let fork = flow.forge.open(NewPull { author: "dave", ..NewPull::of("dave:patch") }).await;
    flow.settle().await;
    assert_eq!(flow.last("app").await, "pull_request plan planned");
    assert_eq!(flow.count(SCANNED_FIRST).await, 0);

    flow.say(BOB, fork, &format!("plumb plan {head}")).await;

    assert_eq!(flow.count(SCANNED_FIRST).await, 1);
}
