//! What polls cost and when they happen, and what a sync learns about the repository itself.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::Json;
use axum::routing::get;
use chrono::TimeDelta;
use http::StatusCode;
use plumbline_core::delivery::repositories::sweeps;
use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::formats::git_secrets::GitSecret;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_runtime::Function;
use plumbline_test_support::forges::hosted::TOKEN;
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, PLUMBLINE};
use serde_json::{Value, json};

use super::functions::POLL_PERIOD;
use super::harness::{Flow, WORKSPACES, approval_path, assert_says};

const MINUTE: Duration = Duration::from_secs(60);

async fn queue_polls(flow: &Flow, after: Duration) {
    flow.plane.advance(after).await;
    sweeps::enqueue_due(&flow.plane.as_function(Function::Reconciler)).await.unwrap();
}

/// Runs the polls that are due after some time, and no other sweep.
async fn poll_after(flow: &Flow, time: Duration) {
    const DUE: &str =
        "SELECT count(*) FROM tasks WHERE kind = 'repository_sync' AND status = 'queued' AND attempts = 0";
    queue_polls(flow, time).await;
    flow.drain().await;
    // A worker stops claiming after a while.
    while flow.count(DUE).await > 0 {
        flow.work().await;
    }
    flow.assert_idle().await;
}

/// Adds connected repositories with one workspace each, and syncs them. The fake serves one path, so they share its URL.
async fn add_repositories(flow: &Flow, count: i32) {
    const COPY: &str = "
        WITH copies AS (
            INSERT INTO repositories (id, business_unit_id, key, url, forge, api_credential_id, version)
            SELECT gen_random_uuid(), business_unit_id, key || n, url, forge, api_credential_id, version
            FROM repositories, generate_series(1, $1) AS n RETURNING id)
        INSERT INTO workspaces
        SELECT twin.* FROM workspaces w, copies, jsonb_populate_record(w, jsonb_build_object(
            'id', gen_random_uuid(), 'repository_id', copies.id, 'name', copies.id, 'terraform_workspace', copies.id)) AS twin
        WHERE w.name = 'app'";
    flow.plane.db().conn().await.unwrap().execute(COPY, &[&count]).await.unwrap();
    poll_after(flow, MINUTE).await;
}

/// The requests of an idle hour with this many sweeps: all, and those that GitHub counts.
async fn idle_hour(flow: &Flow, sweeps: u32) -> (usize, usize) {
    flow.forge.requests();
    let before = flow.forge.counted_requests();
    for _ in 0..sweeps {
        poll_after(flow, MINUTE * 60 / sweeps).await;
    }
    assert_eq!(flow.count("SELECT count(last_error) FROM repositories").await, 0);
    let counted = flow.forge.counted_requests() - before;
    (flow.forge.requests().len(), counted)
}

/// Calls the API as a GitHub App from now on.
async fn use_app(flow: &Flow) {
    let GitSecret::GithubApp(app) = flow.forge.install_app() else { panic!("not an App") };
    let credential = json!({
        "name": "app", "kind": "github_app", "host": flow.forge.url().split('/').nth(2), "path_prefix": "acme",
        "app_id": app.app_id, "installation_id": app.installation_id, "api_url": app.api_url,
        "private_key": app.private_key,
    });
    let id = flow.ok("POST", "git-credentials", credential).await["id"].clone();
    flow.ok("PATCH", &flow.repository, json!({ "api_credential_id": id })).await;
}

/// Pushes a file, and loses the delivery.
async fn push_unannounced(flow: &Flow, path: &str, size: u32) -> String {
    let commit = flow.push(MAIN, path, size).await;
    flow.outbox();
    commit
}

#[tokio::test]
async fn idle_repositories_use_none_of_the_quota() {
    let flow = Flow::github().await;
    flow.push(MAIN, "README.md", 2).await;
    flow.settle().await;
    add_repositories(&flow, 2).await;

    // Only the first repository has a webhook that delivers.
    assert_eq!(idle_hour(&flow, 60).await, (6 + 2 * 60, 0));
}

/// `PLUMBLINE_TEST_REPOSITORIES=1000` measures the documented figure.
#[tokio::test]
async fn idle_repositories_of_an_app_cost_under_half_a_request_an_hour_each() {
    let count: u16 = std::env::var("PLUMBLINE_TEST_REPOSITORIES").map_or(100, |text| text.parse().unwrap());
    let flow = Flow::github().await;
    use_app(&flow).await;
    add_repositories(&flow, i32::from(count) - 1).await;

    // Each poll runs Git, so sixty sweeps would take too long. Every request is counted here, because the next token
    // makes all ETags useless.
    let (all, _) = idle_hour(&flow, 2).await;
    println!("{count} repositories made {all} requests");
    assert!(all <= usize::from(count) / 2, "{all} requests");
}

#[tokio::test]
async fn polls_of_an_app_find_a_comment_in_a_quiet_repository() {
    let flow = Flow::start(ForgeKind::Github, json!({ "poll_only": true })).await;
    use_app(&flow).await;
    flow.forge.shift_clock(TimeDelta::hours(-2));
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.outbox();
    flow.ok("POST", &format!("{}/sync", flow.repository), json!({})).await;
    flow.drain().await;
    for _ in 0..8 {
        poll_after(&flow, MINUTE).await;
    }
    assert_eq!(flow.count("SELECT count(*) FROM forge_activity WHERE repositories = '{}'").await, 1);

    flow.forge.shift_clock(TimeDelta::hours(2));
    flow.forge.comment(BOB, number, "plumb help").await;
    poll_after(&flow, MINUTE).await;
    assert_says(flow.comment(number).await.body, "Reply to `bob`");
}

#[tokio::test]
async fn polling_is_slow_only_while_the_webhook_announces_every_change() {
    let flow = Flow::github().await;
    let latest = async || flow.latest("db").await["commit_sha"].clone();
    poll_after(&flow, MINUTE).await;
    for size in [2, 5] {
        let announced = flow.push(MAIN, "db/main.tf", size).await;
        flow.settle().await;

        let missed = push_unannounced(&flow, "db/main.tf", size + 1).await;
        poll_after(&flow, MINUTE).await;
        assert_eq!(latest().await, announced);
        poll_after(&flow, POLL_PERIOD).await;
        assert_eq!(latest().await, missed);

        let next = push_unannounced(&flow, "db/main.tf", size + 2).await;
        poll_after(&flow, MINUTE).await;
        assert_eq!(latest().await, next);
    }
}

#[tokio::test]
async fn a_pusher_whose_delivery_was_lost_cannot_approve_their_own_change_alone() {
    for is_followed in [false, true] {
        let flow = Flow::github().await;
        let alice = flow.plane.login(&flow.link(ALICE, Role::Operator).await).await;
        flow.link(BOB, Role::Operator).await;
        flow.add_rule("db", json!({ "not_author": true })).await;

        let tip = push_unannounced(&flow, "db/main.tf", 2).await;
        let tip = if is_followed {
            let tip = flow.forge.commit(BOB, MAIN, &[("README.md", Some("Unrelated"))]).await;
            flow.settle().await;
            tip
        } else {
            poll_after(&flow, POLL_PERIOD).await;
            tip
        };

        let run = flow.latest("db").await;
        assert_eq!(run["commit_sha"], tip);
        let (status, response) = flow.call(&alice, "POST", &approval_path(&run), json!({})).await;
        assert!(status.is_success(), "{response}");
        flow.settle().await;
        assert_eq!(flow.last("db").await, "push apply awaiting_approval", "followed: {is_followed}");
    }
}

#[tokio::test]
async fn an_etag_is_sent_only_once_its_listing_is_handled() {
    let flow = Flow::github().await;
    flow.push(MAIN, "README.md", 2).await;
    flow.settle().await;
    flow.open("vpc", "net/vpc.tf").await;
    flow.outbox();

    // The edit discards the result of the sync that first saw the pull request.
    queue_polls(&flow, MINUTE).await;
    let task = flow.claim().await.unwrap();
    let observed = flow.observe(&task).await.unwrap();
    flow.ok("PATCH", &flow.repository, json!({ "allow_forks": true })).await;
    flow.complete(&task, observed).await.unwrap();
    flow.drain().await;
    assert_eq!(flow.history("net").await, ["pull_request plan planned"]);

    // No delivery announced it, so the next poll is soon. A second update in the same second would not change the ETag.
    flow.forge.requests();
    poll_after(&flow, MINUTE).await;
    let listing = flow.forge.requests().into_iter().find(|one| one.call.path.ends_with("/pulls")).unwrap();
    assert_eq!(listing.call.header("if-none-match"), None);
}

#[tokio::test]
async fn polls_leave_the_end_of_the_quota_to_pull_requests() {
    let flow = Flow::github().await;
    flow.forge.set_quota(5000, 900);
    poll_after(&flow, MINUTE).await;

    flow.forge.requests();
    let pushed = push_unannounced(&flow, "db/main.tf", 2).await;
    poll_after(&flow, MINUTE).await;
    assert!(flow.forge.requests().is_empty());
    assert_eq!(flow.latest("db").await["commit_sha"], pushed);
    assert_says(&flow.get(&flow.repository).await["last_error"], "polling for pull requests is paused until");

    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    assert_says(flow.comment(number).await.body, "| planned");

    flow.forge.set_quota(5000, 5000);
    poll_after(&flow, MINUTE * 61).await;
    assert_eq!(flow.get(&flow.repository).await["last_error"], Value::Null);
}

#[tokio::test]
async fn a_moved_repository_keeps_its_workspaces_and_pull_requests() {
    for kind in [ForgeKind::Github, ForgeKind::Gitlab] {
        let flow = Flow::start(kind, json!({})).await;
        let number = flow.open("vpc", "net/vpc.tf").await;
        flow.settle().await;

        let url = flow.forge.rename("platform/cloud").await;
        push_unannounced(&flow, "README.md", 2).await;
        poll_after(&flow, POLL_PERIOD).await;

        let repository = flow.get(&flow.repository).await;
        assert_eq!(repository["last_error"], Value::Null, "{kind}");
        assert_eq!(repository["key"], "127.0.0.1/platform/cloud", "{kind}");
        assert_eq!(repository["url"], url);
        for name in WORKSPACES {
            assert_eq!(flow.get(&flow.workspace(name)).await["repo_url"], url);
        }
        assert_eq!(flow.audited("repository.move").await.len(), 1);
        assert_eq!(flow.list("runs").await.len(), 1, "{kind}: the move starts no run");

        let head = flow.push("vpc", "net/vpc.tf", 2).await;
        flow.settle().await;
        assert_says(flow.comment(number).await.body, &head[..7]);
        assert_eq!(flow.list("pull-requests").await.len(), 1);
    }
}

#[tokio::test]
async fn a_delivery_under_a_new_name_is_followed_without_a_poll() {
    for kind in [ForgeKind::Github, ForgeKind::Gitlab] {
        let flow = Flow::start(kind, json!({})).await;
        let url = flow.forge.rename("platform/cloud").await;
        flow.outbox();

        let number = flow.open("vpc", "net/vpc.tf").await;
        flow.settle().await;

        assert_eq!(flow.get(&flow.repository).await["url"], url, "{kind}");
        assert_says(flow.comment(number).await.body, "| planned");
        assert_eq!(flow.count("SELECT count(*) FROM deliveries WHERE verdict = 'queued'").await, 0);
    }
}

#[tokio::test]
async fn another_repository_at_the_same_path_starts_nothing_until_it_is_connected() {
    // The fake has one repository, so the stored ID changes instead of the forge's.
    const REPLACE: &str = "UPDATE repositories SET forge_id = forge_id + 1 WHERE forge_id IS NOT NULL";
    for is_announced in [true, false] {
        let flow = Flow::github().await;
        assert_eq!(flow.plane.db().conn().await.unwrap().execute(REPLACE, &[]).await.unwrap(), 1);
        let pushed = flow.push(MAIN, "db/main.tf", 2).await;
        flow.open("vpc", "net/vpc.tf").await;
        if is_announced {
            flow.settle().await;
        }
        flow.outbox();
        poll_after(&flow, POLL_PERIOD).await;

        assert_says(&flow.get(&flow.repository).await["last_error"], "another repository has taken the path");
        assert_eq!(
            flow.count("SELECT count(*) FROM repositories WHERE last_error_code = 'replaced'").await,
            1
        );
        assert!(flow.list("runs").await.is_empty());

        flow.ok("POST", "repositories", json!({ "url": flow.forge.url() })).await;
        flow.settle().await;
        assert_eq!(flow.get(&flow.repository).await["last_error"], Value::Null);
        assert_eq!(flow.latest("db").await["commit_sha"], pushed);
    }
}

#[tokio::test]
async fn a_webhook_that_misses_changes_after_its_secret_was_changed_has_a_warning() {
    let flow = Flow::github().await;
    let warning = async || flow.get(&flow.repository).await["webhook_warning"].clone();
    let secret = "anotherWebhookSecret0123456789";
    flow.push(MAIN, "README.md", 2).await;
    flow.settle().await;
    flow.ok("PUT", "integrations/webhook", json!({ "secret": secret })).await;
    assert_eq!(warning().await, Value::Null);

    push_unannounced(&flow, "README.md", 3).await;
    poll_after(&flow, MINUTE).await;
    assert_says(warning().await, "since the webhook secret was changed");

    flow.push(MAIN, "README.md", 4).await;
    flow.deliver(&flow.forge.deliveries(secret)).await;
    assert_eq!(warning().await, Value::Null);
}

#[tokio::test]
async fn a_move_to_other_credentials_or_onto_a_known_repository_is_left_to_an_admin() {
    for why in ["different Git credentials", "already uses that repository"] {
        let mut flow = Flow::github().await;
        let old = flow.forge.url();
        let url = flow.forge.rename("platform/cloud").await;
        if why.contains("credentials") {
            let credential = json!({
                "name": "platform", "kind": "token", "host": url.split('/').nth(2), "path_prefix": "platform",
                "username": PLUMBLINE, "token": TOKEN,
            });
            flow.ok("POST", "git-credentials", credential).await;
        } else {
            flow.add_workspace("edge", MAIN).await;
        }
        push_unannounced(&flow, "README.md", 2).await;

        for _ in 0..2 {
            poll_after(&flow, POLL_PERIOD).await;
            let error = &flow.get(&flow.repository).await["last_error"];
            assert_says(error, why);
            assert_says(error, &format!("plumb workspace update db --repo-url {url}"));
            assert_says(error, &format!("plumb repo connect {url} --git-host github"));
        }
        assert_eq!(flow.get(&flow.workspace("db")).await["repo_url"], old);
    }
}

#[tokio::test]
async fn only_a_newly_connected_private_repository_starts_to_show_diffs() {
    const DISCONNECT: &str = "UPDATE repositories SET version = 1, forge = 'none'";
    let flow = Flow::github().await;
    let connect = async || {
        flow.ok("POST", "repositories", json!({ "url": flow.forge.url(), "forge": "github" })).await;
        flow.settle().await;
        flow.get(&flow.repository).await["show_diffs"].clone()
    };
    assert_eq!(flow.get(&flow.repository).await["show_diffs"], true);

    flow.ok("PATCH", &flow.repository, json!({ "show_diffs": false })).await;
    assert_eq!(connect().await, false);

    flow.plane.db().conn().await.unwrap().execute(DISCONNECT, &[]).await.unwrap();
    flow.forge.set_private(false).await;
    assert_eq!(connect().await, false);
    flow.forge.set_private(true).await;
    assert_eq!(connect().await, false);
}

#[tokio::test]
async fn connecting_waits_for_the_pull_requests_of_a_new_repository() {
    let flow = Flow::github().await;
    let is_ready = Arc::new(AtomicBool::new(false));
    let seen = Arc::clone(&is_ready);
    let pulls = move || {
        let status = if seen.load(Ordering::SeqCst) { StatusCode::OK } else { StatusCode::NOT_FOUND };
        std::future::ready((status, Json(json!([]))))
    };
    let repository = async || Json(json!({ "id": 1, "full_name": "acme/new", "private": true }));
    let gitea = axum::Router::new()
        .route("/api/v1/repos/acme/new", get(repository))
        .route("/api/v1/repos/acme/new/pulls", get(pulls));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let host = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move { axum::serve(listener, gitea).await.unwrap() });
    let url = format!("http://{host}/acme/new.git");
    let credential = json!({ "name": "gitea", "kind": "token", "host": host, "token": TOKEN });
    flow.ok("POST", "git-credentials", credential).await;
    flow.ok("POST", "workspaces", json!({ "name": "new", "environment": "dev", "repo_url": url })).await;

    for becomes_ready in [false, true] {
        let connection = json!({ "url": url, "forge": "forgejo", "poll_only": true });
        let connected = flow.ok("POST", "repositories", connection).await;
        let task = format!("tasks/{}", connected["task_id"].as_str().unwrap());
        flow.work().await;
        assert_eq!(flow.get(&task).await["status"], "queued");

        is_ready.store(becomes_ready, Ordering::SeqCst);
        for _ in 0..2 {
            flow.plane.advance(MINUTE).await;
            flow.work().await;
        }
        // This server has no Git, so that part of the sync always fails.
        let task = flow.get(&task).await;
        assert_eq!(task["status"], "done");
        let error = task["result"]["error"].to_string();
        assert_eq!(error.contains("the repository is readable"), !becomes_ready, "{error}");
        assert!(!error.contains("/pulls"), "{error}");
    }
}
