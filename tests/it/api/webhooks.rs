//! Webhook deliveries, received under the `webhooks` function's own database role.

use std::sync::Arc;
use std::time::Duration;

use aws_lc_rs::hmac;
use axum::body::Body;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::{Request, StatusCode};
use plumbline_core::delivery::webhooks::BODY_BYTES_MAX;
use plumbline_core::formats::text::percent_encode;
use plumbline_core::platform::adapters::InProcessWaker;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::plane::{read, slug};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};
use uuid::Uuid;

const SECRET: &str = "a webhook secret for tests";
const SHA: &str = "c0ffee0123456789c0ffee0123456789c0ffee01";

/// An opted-in workspace that tracks `main` of a connected repository.
async fn connected() -> WorkspaceFixture {
    const CONNECT: &str = "
        INSERT INTO repositories (id, business_unit_id, key, url, forge)
        SELECT gen_random_uuid(), business_unit_id, 'git.example.com/acme/infra', repo_url, 'github' FROM workspaces;
        UPDATE workspaces SET webhook_enabled = true, repository_id = (SELECT id FROM repositories)";
    let world = WorkspaceFixture::new().await;
    execute(&world, CONNECT).await;
    configure(&world, json!({ "secret": SECRET })).await;
    world
}

async fn execute(world: &WorkspaceFixture, sql: &str) {
    world.plane.db().conn().await.unwrap().batch(sql).await.unwrap();
}

async fn configure(world: &WorkspaceFixture, settings: Value) {
    let (path, token) = ("/api/v1/integrations/webhook", world.token.as_str());
    let (status, _, body) = world.plane.call_with("PUT", path, token, settings, &[("if-match", "*")]).await;
    assert_eq!(status, StatusCode::OK, "{body}");
}

async fn texts(world: &WorkspaceFixture, sql: &str) -> Vec<String> {
    let rows = world.plane.db().conn().await.unwrap().query(sql, &[]).await.unwrap();
    rows.iter().map(|row| row.get(0)).collect()
}

async fn deliveries(world: &WorkspaceFixture) -> Vec<String> {
    const LIST: &str = "
        SELECT concat_ws(' ', forge, event, verdict, branch, commit_sha, sender_account, pull_request_number)
        FROM deliveries ORDER BY created_at, id";
    texts(world, LIST).await
}

async fn syncs(world: &WorkspaceFixture) -> (i64, i64) {
    (world.live_tasks("repository_sync").await, world.live_tasks("pull_request_sync").await)
}

fn sign(message: &str) -> hmac::Tag {
    hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, SECRET.as_bytes()), message.as_bytes())
}

/// A correctly signed request with a new delivery ID.
fn signed(forge: &str, unit: &str, event: &str, body: &str) -> Request<String> {
    let (proof, value) = match forge {
        "github" => ("x-hub-signature-256".to_owned(), format!("sha256={}", hex::encode(sign(body)))),
        "gitlab" => ("x-gitlab-token".to_owned(), SECRET.to_owned()),
        _ => (format!("x-{forge}-signature"), hex::encode(sign(body))),
    };
    let id = if forge == "gitlab" { "idempotency-key".to_owned() } else { format!("x-{forge}-delivery") };
    Request::post(format!("/api/v1/webhooks/{forge}/{unit}"))
        .header(format!("x-{forge}-event"), event)
        .header(id, Uuid::now_v7().to_string())
        .header(proof, value)
        .body(body.to_owned())
        .unwrap()
}

async fn send(world: &WorkspaceFixture, request: Request<String>) -> (StatusCode, Value) {
    let (status, _, body) = read(world.plane.send(request.map(Body::from)).await).await;
    (status, body)
}

/// Sends an event that must be accepted. Returns `verdict: reason`.
async fn deliver(world: &WorkspaceFixture, forge: &str, event: &str, body: &Value) -> String {
    let (status, receipt) = send(world, signed(forge, "default", event, &body.to_string())).await;
    assert_eq!(status, StatusCode::ACCEPTED, "{event}: {receipt}");
    format!("{}: {}", receipt["verdict"].as_str().unwrap(), receipt["reason"].as_str().unwrap())
}

async fn assert_ignored(world: &WorkspaceFixture, event: &str, body: &Value, reason: &str) {
    let receipt = deliver(world, "github", event, body).await;
    assert!(receipt.starts_with("ignored") && receipt.contains(reason), "{receipt}; expected {reason}");
}

/// An event in the format of GitHub, Forgejo and Gitea.
fn event(mut fields: Value) -> Value {
    fields["sender"] = json!({ "id": 7, "login": "ada" });
    fields["repository"] = json!({ "clone_url": "https://git.example.com/Acme/Infra.git" });
    fields
}

fn gitlab_event(mut fields: Value) -> Value {
    fields["project"] = json!({
        "git_http_url": "https://web.example.com/acme/infra.git", "git_ssh_url": "git@git.example.com:acme/infra.git",
    });
    fields
}

fn push(full_ref: &str) -> Value {
    event(json!({ "ref": full_ref, "after": SHA, "forced": true, "commits": [{ "message": "\0" }] }))
}

fn pull_request(action: &str, number: i64) -> Value {
    event(json!({ "action": action, "number": number }))
}

fn comment(action: &str, text: &str) -> Value {
    event(
        json!({ "action": action, "issue": { "number": 4, "pull_request": {} }, "comment": { "body": text } }),
    )
}

#[tokio::test]
async fn pushes_from_every_forge_are_stored_and_queue_one_sync() {
    let mut world = connected().await;
    let waker = InProcessWaker::default();
    world.plane.deps.waker = Arc::new(waker.clone());
    let main = push("refs/heads/main");
    let form = format!("payload={}", percent_encode(&main.to_string()));
    let gitlab = gitlab_event(json!({ "ref": "refs/heads/main", "after": SHA, "user_id": 7 }));

    assert_eq!(send(&world, signed("github", "default", "push", &form)).await.0, StatusCode::ACCEPTED);
    deliver(&world, "forgejo", "push", &main).await;
    deliver(&world, "gitea", "push", &main).await;
    deliver(&world, "gitlab", "Push Hook", &gitlab).await;

    let expected = ["github push", "forgejo push", "forgejo push", "gitlab Push Hook"]
        .map(|event| format!("{event} queued main {SHA} git.example.com/7"));
    assert_eq!(deliveries(&world).await, expected);
    assert_eq!(syncs(&world).await, (1, 0));
    tokio::time::timeout(Duration::from_secs(30), waker.woken()).await.expect("the worker is woken");
}

#[tokio::test]
async fn pull_request_events_and_commands_queue_a_sync_of_their_pull_request() {
    let world = connected().await;
    let merged = gitlab_event(json!({ "object_attributes": { "iid": 3, "action": "merge" } }));

    deliver(&world, "github", "pull_request", &pull_request("opened", 1)).await;
    deliver(&world, "gitea", "pull_request", &pull_request("synchronized", 2)).await;
    deliver(&world, "gitlab", "Merge Request Hook", &merged).await;
    deliver(&world, "forgejo", "issue_comment", &comment("created", "plumb plan")).await;
    deliver(&world, "github", "pull_request", &pull_request("closed", 1)).await;

    let expected = [
        "github pull_request queued 1",
        "forgejo pull_request queued 2",
        "gitlab Merge Request Hook queued 3",
        "forgejo issue_comment queued 4",
        "github pull_request queued 1",
    ];
    assert_eq!(deliveries(&world).await, expected);
    assert_eq!(
        texts(&world, "SELECT number::text FROM pull_requests ORDER BY 1").await,
        ["1", "2", "3", "4"]
    );
    assert_eq!(syncs(&world).await, (0, 4));
}

#[tokio::test]
async fn redeliveries_and_merge_queue_events_queue_a_repository_sync() {
    let world = connected().await;
    let request = |event: &str, body: Value| signed("github", "default", event, &body.to_string());
    let main = request("push", push("refs/heads/main"));
    let queue_push = request("push", push("refs/heads/gh-readonly-queue/main/pr-4-c0ffee"));
    let merge_group = request("merge_group", event(json!({ "action": "checks_requested" })));

    for (request, stored) in [(main.clone(), 1), (main, 1), (queue_push, 2), (merge_group, 3)] {
        execute(&world, "DELETE FROM tasks").await;
        let (status, receipt) = send(&world, request).await;
        assert_eq!(
            (status, receipt["verdict"].as_str()),
            (StatusCode::ACCEPTED, Some("queued")),
            "{receipt}"
        );
        assert_eq!((deliveries(&world).await.len(), syncs(&world).await), (stored, (1, 0)));
    }
}

#[tokio::test]
async fn irrelevant_deliveries_are_stored_with_a_reason_and_queue_nothing() {
    let world = connected().await;
    let (main, mut similar) = (push("refs/heads/main"), push("refs/heads/main"));
    similar["repository"] = json!({ "clone_url": "https://git.example.com/acme/infra-old.git" });
    let on_issue =
        json!({ "action": "created", "issue": { "number": 4 }, "comment": { "body": "plumb plan" } });
    let cases = [
        ("ping", json!({ "zen": "\0" }), "Ping"),
        ("star", event(json!({})), "Only push"),
        ("push", push("refs/tags/main"), "Tags"),
        ("push", event(json!({ "ref": "refs/heads/main", "after": "0".repeat(40) })), "Deleting a branch"),
        ("push", push("refs/heads/feature"), "tracks the branch feature"),
        ("push", push("refs/heads/ma\0in"), "a branch with this name"),
        ("push", push(&format!("refs/heads/{}", "a".repeat(100_000))), "a branch with this name"),
        ("push", similar, "git.example.com/acme/infra-old"),
        ("pull_request", pull_request("labeled", 4), "does not affect plans"),
        ("issue_comment", event(on_issue), "not on a pull request"),
        ("issue_comment", comment("edited", "plumb plan"), "Post a new comment"),
        ("issue_comment", comment("edited", "Looks good"), "does not start with"),
        ("issue_comment", comment("created", "Looks good"), "does not start with"),
    ];
    for (event, body, reason) in &cases {
        assert_ignored(&world, event, body, reason).await;
    }
    execute(&world, "UPDATE repositories SET forge = 'none'").await;
    assert_ignored(&world, "pull_request", &pull_request("opened", 4), "not connected to a Git host").await;
    execute(&world, "UPDATE workspaces SET webhook_enabled = false").await;
    assert_ignored(&world, "push", &main, "has its webhook enabled").await;

    let stored = texts(&world, "SELECT reason FROM deliveries WHERE verdict = 'ignored'").await;
    assert_eq!((stored.len(), syncs(&world).await), (cases.len() + 2, (0, 0)));
}

#[tokio::test]
async fn reviews_stacks_and_pipelines_queue_a_sync_of_their_pull_request() {
    let world = connected().await;
    let review = |number: i64, action: &str, field: &str| {
        event(
            json!({ "action": action, "pull_request": { "number": number }, field: { "body": "plumb plan" } }),
        )
    };
    let pipeline = gitlab_event(json!({ "merge_request": { "iid": 5 } }));

    deliver(&world, "github", "pull_request_review", &review(1, "submitted", "review")).await;
    deliver(&world, "github", "pull_request_review_comment", &review(2, "created", "comment")).await;
    deliver(&world, "github", "pull_request", &pull_request("stacked", 3)).await;
    deliver(&world, "gitea", "pull_request_comment", &pull_request("reviewed", 4)).await;
    deliver(&world, "gitlab", "Pipeline Hook", &pipeline).await;

    assert_eq!(syncs(&world).await, (0, 5));
}

#[tokio::test]
async fn a_moved_repository_is_found_by_its_former_name() {
    let world = connected().await;
    let renamed = json!({ "repository": { "name": { "from": "Infra" } } });
    let transferred = json!({ "owner": { "from": { "organization": { "login": "Acme" } } } });
    for (action, changes, path) in
        [("renamed", renamed, "acme/platform"), ("transferred", transferred, "ops/infra")]
    {
        let repository = json!({ "clone_url": format!("https://git.example.com/{path}.git") });
        let moved = json!({ "action": action, "changes": changes, "repository": repository });
        assert!(deliver(&world, "github", "repository", &moved).await.starts_with("queued"), "{action}");

        let pushed = json!({ "ref": "refs/heads/main", "after": SHA, "repository": repository });
        assert_ignored(&world, "push", &pushed, "renamed or transferred").await;
    }
    assert_eq!(syncs(&world).await, (1, 0));
}

#[tokio::test]
async fn deliveries_that_plumbline_causes_are_not_stored() {
    let world = connected().await;
    for action in ["created", "edited"] {
        assert_ignored(
            &world,
            "issue_comment",
            &comment(action, "<!-- plumbline:default -->"),
            "own comment",
        )
        .await;
    }
    let statuses = json!({ "object_attributes": { "source": "external" }, "merge_request": { "iid": 5 } });
    deliver(&world, "gitlab", "Pipeline Hook", &gitlab_event(statuses)).await;

    assert_eq!((deliveries(&world).await.len(), syncs(&world).await), (0, (0, 0)));
}

#[tokio::test]
async fn the_github_organisation_restricts_only_github_deliveries() {
    let world = connected().await;
    let main = push("refs/heads/main");
    configure(&world, json!({ "github_org": "acme-labs" })).await;
    assert_ignored(&world, "push", &main, "github.org").await;
    assert!(deliver(&world, "gitea", "push", &main).await.starts_with("queued"));
    configure(&world, json!({ "github_org": "ACME" })).await;
    assert!(deliver(&world, "github", "push", &main).await.starts_with("queued"));
}

#[tokio::test]
async fn a_signed_gitlab_delivery_expires() {
    let world = connected().await;
    let now = texts(&world, "SELECT extract(epoch FROM plumbline_now())::bigint::text").await.remove(0);
    let request = Request::post("/api/v1/webhooks/gitlab/default")
        .header("x-gitlab-event", "Pipeline Hook")
        .header("webhook-id", "msg-1")
        .header("webhook-signature", format!("v1,{}", STANDARD.encode(sign(&format!("msg-1.{now}.{{}}")))))
        .header("webhook-timestamp", now)
        .body("{}".to_owned())
        .unwrap();

    assert_eq!(send(&world, request.clone()).await.0, StatusCode::ACCEPTED);
    world.plane.advance(Duration::from_secs(360)).await;
    assert_eq!(send(&world, request).await.0, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn every_unverified_delivery_gets_the_same_response_and_stores_nothing() {
    let world = connected().await;
    world.plane.unit("no-secret").await;
    let body = push("refs/heads/main").to_string();
    let to = |unit: &str| signed("github", unit, "push", &body);
    let mut unsigned = to("default");
    unsigned.headers_mut().remove("x-hub-signature-256");
    let altered = to("default").map(|_| "not JSON".to_owned());

    let expected = send(&world, unsigned).await;
    assert_eq!((expected.0, slug(&expected.1)), (StatusCode::UNAUTHORIZED, "webhook-unverified"));
    for request in [altered, to("unknown"), to("no-secret"), to("%00%ff")] {
        assert_eq!(send(&world, request).await, expected);
    }
    execute(&world, "UPDATE business_units SET archived_at = plumbline_now()").await;
    assert_eq!(send(&world, to("default")).await, expected);
    assert_eq!((deliveries(&world).await.len(), syncs(&world).await), (0, (0, 0)));
}

#[tokio::test]
async fn malformed_and_oversized_deliveries_are_rejected_and_store_nothing() {
    let world = connected().await;
    let malformed = (StatusCode::BAD_REQUEST, "webhook-malformed");
    let oversized = " ".repeat(BODY_BYTES_MAX + 1);
    for (forge, event, body, expected) in [
        ("github", "push", "not JSON".to_owned(), malformed),
        ("gitea", "push", "{}".to_owned(), malformed),
        ("github", "pull_request", pull_request("opened", -1).to_string(), malformed),
        ("gitlab", "Push Hook", oversized, (StatusCode::PAYLOAD_TOO_LARGE, "body-too-large")),
        ("none", "push", "{}".to_owned(), (StatusCode::NOT_FOUND, "not-found")),
    ] {
        let (status, problem) = send(&world, signed(forge, "default", event, &body)).await;
        assert_eq!((status, slug(&problem)), expected, "{forge} {event}: {problem}");
    }
    assert_eq!((deliveries(&world).await.len(), syncs(&world).await), (0, (0, 0)));
}

#[tokio::test]
async fn a_tag_queues_one_sync_of_each_module_of_its_repository() {
    let world = connected().await;
    for (name, repository) in [("vpc", "infra"), ("dns", "other")] {
        let url = format!("https://git.example.com/acme/{repository}.git");
        let module = json!({ "name": name, "provider": "aws", "repo_url": url });
        assert_eq!(world.post("modules", module).await.0, StatusCode::CREATED);
    }
    execute(&world, "DELETE FROM tasks").await;
    let tag = json!({ "ref": "refs/tags/v1.0.0", "after": SHA });

    for receipt in [
        deliver(&world, "github", "push", &event(tag.clone())).await,
        deliver(&world, "gitlab", "Tag Push Hook", &gitlab_event(tag)).await,
    ] {
        assert_eq!(receipt, "queued: A sync of the repository's registry modules is queued.");
    }

    assert_eq!(world.live_tasks("module_sync").await, 1);
    assert_eq!(syncs(&world).await, (0, 0));
}
