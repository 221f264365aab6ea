//! What people see when something does not work.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply};
use serde_json::json;

const RUN: &str = "0190f3c2-0000-7000-8000-0000000000aa";

#[tokio::test]
async fn a_problem_document_becomes_one_sentence_its_facts_and_what_to_do() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let body = json!({ "type": "urn:plumbline:problem:illegal-transition", "title": "Not now", "status": 409,
                       "detail": "A run that is applied cannot be cancelled.", "from": "applied", "to": "cancelled" });
    server.on("POST", &format!("/runs/{RUN}/cancel"), [Reply::status(409, &body)]);

    let ran = plumb.run(&["run", "cancel", RUN]).await;

    assert_eq!(ran.code, 1);
    assert_eq!(
        ran.stderr,
        "error: A run that is applied cannot be cancelled.\n  from: applied\n  to: cancelled\n\
         Check the current status with the matching `show` command, then try again.\n"
    );
    assert_eq!(ran.stdout, "");
}

#[tokio::test]
async fn a_refused_instance_retry_points_to_the_status_command() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let id = "0190f3c2-0000-7000-8000-0000000000ab";
    let refusal = Reply::problem(409, "instance-status", "The instance cannot be retried now.");
    server.on(
        "GET",
        &format!("/instances/{id}"),
        [Reply::json(&super::instances::instance("small", &[], false))],
    );
    server.on("POST", &format!("/instances/{id}/retry"), [refusal]);

    let ran = plumb.run(&["instance", "retry", id]).await;

    assert!(ran.stderr.ends_with("plumb instance status ID\n"), "{ran:?}");
}

#[tokio::test]
async fn a_hint_depends_on_the_fields_of_a_problem_and_not_on_its_text() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    for (status, slug, field, value, hint) in [
        (403, "forbidden", "grantable", json!(true), "No.\nAsk an admin for a grant"),
        (403, "forbidden", "other", json!(1), "plumb whoami"),
        (422, "invalid-field", "field", json!("workspace"), "plumb drift show"),
        (422, "invalid-field", "field", json!("branch"), "error: No.\n  field: branch\n"),
    ] {
        let mut problem = json!({ "type": format!("urn:plumbline:problem:{slug}"), "detail": "No." });
        problem[field] = value;
        server.on("POST", &format!("/drift/{RUN}/repair"), [Reply::status(status, &problem)]);

        let ran = plumb.run(&["drift", "repair", RUN]).await;

        assert!(ran.code == 1 && ran.stderr.contains(hint) && !ran.stderr.contains("--help"), "{ran:?}");
    }
}

#[tokio::test]
async fn a_server_that_is_not_there_is_named_with_what_to_check() {
    let url = format!("http://127.0.0.1:{}", plumbline_test_support::ports::reserved_port());

    let ran = Plumb::new(&url).run_with(&["login", "--email", "a@b.c", "--password-stdin"], "x\n").await;

    assert_eq!(ran.code, 1);
    assert!(ran.stderr.contains(&format!("cannot reach {url}")), "{ran:?}");
    assert!(ran.stderr.contains("PLUMB_SERVER"), "{ran:?}");
}

#[tokio::test]
async fn something_else_that_answers_is_not_taken_for_the_server() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("GET", "/me", [Reply::status(404, &json!("<html>nginx</html>"))]);

    let ran = plumb.run(&["whoami"]).await;

    assert_eq!(ran.code, 1);
    assert!(ran.stderr.contains("does not appear to be a Plumbline server"), "{ran:?}");
}

#[tokio::test]
async fn a_read_waits_out_a_server_that_is_unavailable_for_a_moment() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let unavailable = Reply::problem(503, "unavailable", "In a moment.").header("retry-after", "1");
    let me = json!({ "email": "ada@example.com" });
    server.on("GET", "/me", [unavailable, Reply::json(&me)]);

    assert_eq!(plumb.run(&["whoami", "--quiet"]).await.code, 0);
}

#[tokio::test]
async fn what_creates_is_repeated_under_one_key_and_what_acts_is_not() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let unavailable = || Reply::problem(503, "unavailable", "In a moment.").header("retry-after", "1");
    let unit = json!({ "id": "0190f3c2-0000-7000-8000-000000000009", "slug": "search", "name": "Search" });
    server.on("POST", "/business-units", [unavailable(), Reply::status(201, &unit)]);
    server.on("POST", &format!("/runs/{RUN}/cancel"), [unavailable()]);

    let created = plumb.run(&["business-unit", "create", "search", "--name", "Search"]).await;
    let cancelled = plumb.run(&["run", "cancel", RUN]).await;

    assert_eq!((created.code, cancelled.code), (0, 1), "{created:?} {cancelled:?}");
    let keys = server.asked("POST", "/business-units");
    assert_eq!(keys.len(), 2);
    assert!(keys[0].header("idempotency-key").is_some());
    assert_eq!(keys[0].header("idempotency-key"), keys[1].header("idempotency-key"));
    assert_eq!(server.asked("POST", &format!("/runs/{RUN}/cancel")).len(), 1);
}

#[tokio::test]
async fn an_action_is_repeated_while_lambda_throttles_it() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let throttled =
        || Reply::status(503, &json!({ "message": "Service Unavailable" })).header("apigw-requestid", "Ab1=");
    let path = format!("/runs/{RUN}/cancel");
    let cancelled = Reply::json(&json!({ "id": RUN }));
    server.on("POST", &path, [throttled(), throttled(), throttled(), throttled(), cancelled]);

    let ran = plumb.run(&["--json", "run", "cancel", RUN]).await;

    assert_eq!((ran.code, server.asked("POST", &path).len()), (0, 5), "{ran:?}");
}

#[tokio::test]
async fn after_a_500_of_api_gateway_only_reads_and_requests_with_a_key_are_repeated() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let failed = || {
        Reply::status(500, &json!({ "message": "Internal Server Error" })).header("apigw-requestid", "Ab1=")
    };
    let cancel = format!("/runs/{RUN}/cancel");
    server.on("GET", "/sessions", [failed(), Reply::json(&json!({ "items": [] }))]);
    server.on("POST", "/business-units", [failed(), Reply::status(201, &json!({ "slug": "search" }))]);
    server.on("POST", &cancel, [failed()]);

    let listed = plumb.run(&["--json", "session", "list"]).await;
    let created = plumb.run(&["--json", "business-unit", "create", "search"]).await;
    let cancelled = plumb.run(&["run", "cancel", RUN]).await;

    assert_eq!((listed.code, created.code), (0, 0), "{listed:?} {created:?}");
    assert_eq!((cancelled.code, server.asked("POST", &cancel).len()), (1, 1), "{cancelled:?}");
    assert!(cancelled.stderr.contains("whether the command took effect"), "{cancelled:?}");
}

#[tokio::test]
async fn an_unknown_route_or_field_names_both_versions_if_they_differ() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let own = env!("CARGO_PKG_VERSION");
    for (reply, version, is_named) in [
        (Reply::problem(404, "not-found", "The path was not found."), "99.0.0", true),
        (Reply::problem(405, "method-not-allowed", "Not this method."), "99.0.0", true),
        (Reply::problem(422, "invalid-field", "`query`: unknown field `limit`."), "99.0.0", true),
        (Reply::unchecked(&json!({ "renamed": [] })), "99.0.0", true),
        (Reply::problem(404, "not-found", "The path was not found."), own, false),
        (Reply::problem(403, "forbidden", "Not allowed."), "99.0.0", false),
    ] {
        server.on("GET", "/server-info", [Reply::json(&json!({ "version": version }))]);
        server.on("GET", "/rules", [reply]);

        let ran = plumb.run(&["rule", "list"]).await;

        let both = format!("plumb {own}, and the server is {version}");
        assert_eq!((ran.code, ran.stderr.contains(&both)), (1, is_named), "{ran:?}");
    }
}

#[tokio::test]
async fn a_repetition_waits_for_the_first_sending_of_its_key() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let unit = json!({ "id": "0190f3c2-0000-7000-8000-000000000009", "slug": "search", "name": "Search" });
    let first = Reply::problem(409, "idempotency-in-progress", "Under way.").header("retry-after", "1");
    server.on("POST", "/business-units", [first, Reply::status(201, &unit)]);

    assert_eq!(plumb.run(&["business-unit", "create", "search"]).await.code, 0);
}

#[tokio::test]
async fn wrong_usage_is_exit_code_2() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    server.on("GET", "/workspaces", [Reply::json(&json!({ "items": [] }))]);
    for arguments in [
        &["run", "show", "not-an-id"][..],
        &["run", "plan"],
        &["no-such-command"],
        &["run", "plan", "web", "--skip-apply"],
        &["run", "logs", RUN, "--json"],
        &["workspace", "create", "web"],
    ] {
        let ran = plumb.run(arguments).await;
        assert_eq!(ran.code, 2, "{arguments:?}: {ran:?}");
        assert_eq!(ran.stdout, "");
    }
}

#[tokio::test]
async fn the_business_unit_goes_with_each_call() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;

    plumb.run(&["whoami", "--business-unit", "search"]).await;

    let asked = server.asked("GET", "/me");
    assert_eq!(asked.last().and_then(|asked| asked.header("x-business-unit")), Some("search"));
}

#[tokio::test]
async fn the_history_of_an_unknown_address_is_an_error_once_every_version_was_read() {
    let server = FakeServer::start().await;
    let plumb = Plumb::signed_in(&server).await;
    let version = "00000000-0000-7000-8000-000000000001";
    for (end, code) in [("complete", 1), ("unreadable", 0)] {
        let history = json!({ "events": [], "end": end, "next": null });
        server.on("GET", &format!("/state-versions/{version}/resource-history"), [Reply::json(&history)]);

        let ran = plumb.run(&["resource", "history", "web", "a.typo", "--version", version]).await;

        assert_eq!(ran.code, code, "{ran:?}");
        assert_eq!(ran.stderr.contains("a.typo is in no stored state version"), code == 1, "{ran:?}");
    }
}
