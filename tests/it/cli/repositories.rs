//! Connecting and syncing repositories, and resolving the `REPO` argument.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply};
use serde_json::{Value, json};

const URL: &str = "https://github.com/acme/infra";
const WEBHOOK: &str = "/integrations/webhook";

fn repository(id: &str, key: &str) -> Value {
    json!({ "id": id, "key": key, "forge": "none", "version": 1 })
}

fn secret(is_configured: bool) -> Reply {
    Reply::json(&json!({ "secret": { "configured": is_configured } })).header("etag", "\"v3\"")
}

/// A server with three repositories and no webhook secret, whose syncs have this result.
async fn server_with(result: Value) -> (FakeServer, Plumb) {
    let server = FakeServer::start().await;
    let mut plain = repository("c", "gitlab.com/acme/plain");
    plain["version"] = json!(2);
    let all = [repository("a", "github.com/acme/infra"), repository("b", "gitlab.com/acme/infra"), plain];
    server.on("GET", "/repositories", [Reply::json(&json!({ "items": all }))]);
    for repository in &all {
        let path = format!("/repositories/{}", repository["id"].as_str().unwrap_or_default());
        server.on("GET", &path, [Reply::json(repository)]);
    }
    let mut hosted = all[0].clone();
    hosted["forge"] = json!("github");
    let connected = json!({ "repository": hosted, "task_id": "t", "workspace_ids": ["w"], "warnings": ["no plan role"],
        "webhook_url": format!("{}/api/v1/webhooks/github/default", server.url()) });
    server.on("POST", "/repositories", [Reply::status(201, &connected)]);
    server.on("POST", "/repositories/a/sync", [Reply::status(202, &json!({ "task_id": "t" }))]);
    let task = json!({ "id": "t", "kind": "repository_sync", "status": "done", "result": result });
    server.on("GET", "/tasks/t", [Reply::json(&task)]);
    server.on("GET", WEBHOOK, [secret(false)]);
    server.on("PUT", WEBHOOK, [secret(true)]);
    let plumb = Plumb::signed_in(&server).await;
    (server, plumb)
}

#[tokio::test]
async fn connect_generates_a_missing_secret_once_and_never_prints_it() {
    let (server, plumb) = server_with(json!({ "runs_started": 0 })).await;
    server.on("GET", WEBHOOK, [secret(false), secret(true)]);

    let first = plumb.run(&["repo", "connect", URL]).await;
    let second = plumb.run(&["repo", "connect", URL]).await;

    assert_eq!((first.code, second.code), (0, 0), "{first:?} {second:?}");
    let updates = server.asked("PUT", WEBHOOK);
    assert_eq!(updates.len(), 1);
    assert_eq!(updates[0].header("if-match"), Some("\"v3\""));
    let generated = updates[0].body["secret"].as_str().expect("a secret");
    assert!(generated.len() >= 32 && !format!("{first:?}").contains(generated));
    assert!(first.stdout.contains("/api/v1/webhooks/github/default"), "{first:?}");
    for part in ["Warning: no plan role", "--poll-only", "Next: ", "--show-diffs true"] {
        assert!(first.stderr.contains(part), "{part}: {first:?}");
    }
}

#[tokio::test]
async fn connect_says_whether_comments_show_diffs() {
    for (is_private, show_diffs, expected) in [
        (true, true, "To hide them: plumb repo update https://github.com/acme/infra --show-diffs false"),
        (true, false, "--show-diffs true"),
        (false, true, "The repository is public"),
    ] {
        let result = json!({ "runs_started": 0, "is_private": is_private, "show_diffs": show_diffs });
        let (_server, plumb) = server_with(result).await;

        let ran = plumb.run(&["repo", "connect", URL]).await;

        assert!(ran.stderr.contains(expected), "{ran:?}");
    }
}

#[tokio::test]
async fn connect_sets_no_secret_without_a_webhook() {
    let (server, plumb) = server_with(json!({ "runs_started": 0 })).await;
    for arguments in [
        &[URL, "--poll-only"][..],
        &[URL, "--git-host", "none"],
        &["/srv/infra.git"],
        &["https://gitlab.com/acme/plain"],
    ] {
        let ran = plumb.run(&[&["repo", "connect"][..], arguments].concat()).await;

        assert_eq!(ran.code, 0, "{ran:?}");
        assert!(server.asked("PUT", WEBHOOK).is_empty(), "{arguments:?}");
    }
}

#[tokio::test]
async fn connect_reports_a_failed_webhook_and_sync_even_when_quiet() {
    let result =
        json!({ "runs_started": 0, "webhook_error": "the token lacks a scope", "error": "no such branch" });
    let (_server, plumb) = server_with(result).await;

    let ran = plumb.run(&["repo", "connect", URL, "--quiet"]).await;

    assert_eq!(ran.code, 1, "{ran:?}");
    assert!(ran.stdout.contains("(not registered)"), "{ran:?}");
    for part in ["the token lacks a scope", "no such branch", "polling continues"] {
        assert!(ran.stderr.contains(part), "{part}: {ran:?}");
    }
}

#[tokio::test]
async fn an_incomplete_sync_fails_and_still_counts_its_runs() {
    let (_server, plumb) = server_with(json!({ "runs_started": 1, "error": "no such branch" })).await;

    let ran = plumb.run(&["repo", "sync", URL]).await;

    assert_eq!((ran.code, ran.stdout.as_str()), (1, "Started 1 run.\n"), "{ran:?}");
    assert!(ran.stderr.contains("no such branch"), "{ran:?}");
}

#[tokio::test]
async fn a_repository_is_found_by_url_key_or_suffix() {
    let (_server, plumb) = server_with(Value::Null).await;
    for (text, id) in
        [("git@github.com:Acme/infra.git", "a"), ("gitlab.com/acme/infra", "b"), ("Acme/Plain", "c")]
    {
        let ran = plumb.run(&["repo", "show", text, "--json"]).await;

        assert_eq!(ran.json()["id"], id, "{text}");
    }
}

#[tokio::test]
async fn an_unclear_repository_is_rejected() {
    let (_server, plumb) = server_with(Value::Null).await;
    for (arguments, code, part) in [
        (&["repo", "sync"][..], 2, "gitlab.com/acme/plain"),
        (&["repo", "sync", "acme/infra"], 1, "several repositories"),
        (&["repo", "sync", "me/plain"], 1, "not found"),
        (&["repo", "sync", "https://ada:hunter2@github.com/acme/infra"], 2, "invalid repository URL"),
    ] {
        let ran = plumb.run(arguments).await;

        assert_eq!(ran.code, code, "{ran:?}");
        assert!(ran.stderr.contains(part) && !ran.stderr.contains("hunter2"), "{ran:?}");
    }
}

#[tokio::test]
async fn a_repository_shows_its_opt_ins_and_a_pull_request_its_runs() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let repository = json!({ "id": "r1", "key": "github.com/acme/infra", "forge": "github",
        "atlantis_commands": true, "required_checks_only": false, "non_approving_bots": ["renovate"] });
    let pull = json!({ "id": "p1", "number": 7, "runs": [
        { "run_id": "first", "workspace_name": "web", "role": "merge", "status": "cancelled", "status_reason": "superseded" },
        { "run_id": "second", "workspace_name": "web", "role": "later", "status": "applied" }] });
    server.on("GET", "/repositories", [Reply::json(&json!({ "items": [repository] }))]);
    server.on("GET", "/repositories/r1", [Reply::json(&repository)]);
    server.on("GET", "/pull-requests", [Reply::json(&json!({ "items": [pull] }))]);
    server.on("GET", "/pull-requests/p1", [Reply::json(&pull)]);

    let settings = plumb.run(&["repo", "show", "acme/infra"]).await;
    let runs = plumb.run(&["repo", "pull", "acme/infra", "7"]).await;

    for (output, text) in [
        (&settings, "non-approving bots renovate"),
        (&settings, "atlantis commands true required checks only false"),
        (&runs, "first web merge cancelled superseded second web later applied -"),
    ] {
        assert!(Vec::from_iter(output.stdout.split_whitespace()).join(" ").contains(text), "{output:?}");
    }
}
