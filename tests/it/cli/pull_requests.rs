//! The runs of pull requests, approvals in advance, and linked forge accounts.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply};
use serde_json::{Value, json};

use super::runs::{RUN, run, server_with};

/// A server whose run has these additional fields.
async fn server_with_run(command: &str, status: &str, fields: Value) -> (FakeServer, Plumb) {
    let server = server_with(command, &[status]).await;
    let mut run = run(command, status);
    for (name, value) in fields.as_object().expect("an object") {
        run[name.as_str()] = value.clone();
    }
    server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&run)]);
    server.on("POST", &format!("/approvals/{RUN}/approve"), [Reply::json(&run)]);
    let plumb = Plumb::signed_in(&server).await;
    (server, plumb)
}

#[tokio::test]
async fn approving_a_pull_request_plan_explains_the_merge_and_does_not_wait() {
    let fields = json!({ "pull_request_id": "p", "workspace_id": "w" });
    let (server, plumb) = server_with_run("plan", "planned", fields).await;
    for (mode, effect) in [("after_merge", "applied automatically"), ("plan_only", "applies nothing")] {
        let git = json!({ "webhook_enabled": true, "apply_mode": mode });
        server.on("GET", "/workspaces/w/git", [Reply::json(&git)]);

        let ran = plumb.run(&["approve", RUN, "--yes"]).await;

        assert_eq!(ran.code, 0, "{ran:?}");
        assert!(ran.stdout.contains("in advance") && ran.stderr.contains(effect), "{ran:?}");
    }
    assert_eq!(server.asked("POST", &format!("/approvals/{RUN}/approve"))[0].body["digest"], "ab".repeat(32));
    assert!(server.asked("GET", &format!("/runs/{RUN}/steps")).is_empty());
}

#[tokio::test]
async fn a_pull_request_plan_suggests_approving_instead_of_promoting() {
    let (_server, plumb) = server_with_run("plan", "planned", json!({ "pull_request_id": "p" })).await;

    let ran = plumb.run(&["run", "logs", RUN, "--follow"]).await;

    assert!(ran.stderr.contains("plumb approve") && !ran.stderr.contains("promote"), "{ran:?}");
}

#[tokio::test]
async fn a_superseded_run_says_what_replaced_it() {
    let fields = json!({ "status_reason": "superseded", "error": "the pull request was closed" });
    let (_server, plumb) = server_with_run("plan", "cancelled", fields).await;

    let ran = plumb.run(&["run", "logs", RUN, "--follow"]).await;

    assert_eq!(ran.code, 1, "{ran:?}");
    assert!(ran.stderr.contains("was superseded: the pull request was closed"), "{ran:?}");
}

#[tokio::test]
async fn a_run_names_its_pull_request() {
    let fields = json!({ "pull_request_id": RUN, "pull_request": { "number": 7, "title": "Add a cache", "url": null } });
    let (_server, plumb) = server_with_run("plan", "planned", fields).await;

    let shown = plumb.run(&["run", "show", RUN]).await.stdout;

    assert!(
        shown.lines().any(|line| line.starts_with("pull request") && line.ends_with("#7 Add a cache")),
        "{shown}"
    );
}

#[tokio::test]
async fn a_run_shows_whether_its_approval_carried_over() {
    for (is_approved, differences, reason, end) in [
        (true, vec![], None, "\n"),
        (false, vec!["state", "files"], None, ": the plans differ in state, files"),
        (false, vec![], Some("the approvals are old"), ": the approvals are old"),
    ] {
        let result = json!({ "from_run_id": RUN, "is_approved": is_approved, "differences": differences, "reason": reason });
        let (_server, plumb) = server_with_run("apply", "applied", json!({ "carry_over": result })).await;

        let shown = plumb.run(&["run", "show", RUN]).await.stdout;
        let followed = plumb.run(&["run", "logs", RUN, "--follow"]).await.stderr;

        for text in [shown, followed] {
            assert!(text.contains(&format!("carried over from run {RUN}{end}")), "{text}");
            assert_eq!(text.contains("not carried over"), !is_approved, "{text}");
        }
    }
}

#[tokio::test]
async fn a_followed_run_names_the_rule_that_decided_and_exits_by_its_end() {
    let approved = json!({ "automatic_approval": { "kind": "auto_apply", "rule": "dev" } });
    let refused = json!({ "automatic_refusal": { "rule": "dev", "reasons": ["too many", "too dear"] } });
    for (status, fields, code, words) in [
        ("applied", approved.clone(), 0, "given by auto-apply rule \"dev\""),
        ("failed", approved, 1, "given by auto-apply rule \"dev\""),
        ("awaiting_approval", refused, 3, "not given by rule \"dev\": too many; too dear"),
    ] {
        let (_server, plumb) = server_with_run("apply", status, fields).await;

        let shown = plumb.run(&["run", "show", RUN]).await.stdout;
        let followed = plumb.run(&["run", "logs", RUN, "--follow"]).await;

        assert!(shown.contains(words), "{shown}");
        assert_eq!((followed.code, followed.stderr.matches(words).count()), (code, 1), "{followed:?}");
    }
}

#[tokio::test]
async fn unlinking_by_host_removes_only_the_callers_own_link() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("GET", "/me", [Reply::json(&json!({ "id": "ada" }))]);
    let links = ["bob", "ada"]
        .map(|user| json!({ "id": user, "user_id": user, "host": "github.com", "login": user, "is_confirmed": true }));
    server.on("GET", "/forge-identities", [Reply::json(&json!({ "items": links }))]);
    server.on("DELETE", "/forge-identities/ada", [Reply::empty(204)]);

    let ran = plumb.run(&["git-host", "unlink", "GitHub.com"]).await;

    assert_eq!(ran.code, 0, "{ran:?}");
    assert_eq!(server.asked("DELETE", "/forge-identities/ada").len(), 1);
}
