//! `plumb doctor`: what fails, what only warns, and the remedies.

use plumbline_test_support::cli::server::{FakeServer, Plumb, Ran, Reply, ran};
use plumbline_test_support::executor::fake_tool;
use serde_json::{Value, json};

async fn healthy_server() -> FakeServer {
    let server = FakeServer::start().await;
    server.on("GET", "/server-info", [Reply::json(&json!({ "version": env!("CARGO_PKG_VERSION") }))]);
    server.on("GET", "/health/ready", [Reply::json(&json!({ "status": "ok" }))]);
    server.on("GET", "/workspaces", [Reply::json(&json!({ "items": [] }))]);
    server
}

/// Runs it with only `program` on PATH.
async fn doctor(plumb: &Plumb, program: &str, more: &[&str]) -> Ran {
    let tools = tempfile::tempdir().expect("a directory");
    fake_tool::install(tools.path(), ".", program, &fake_tool::script("1.11.4", ""));
    let mut command = plumb.command(&["doctor", "--cache"]);
    ran(command.arg(tools.path()).args(more).env("PATH", tools.path()).output().await.expect("plumb runs"))
}

fn check(ran: &Ran, name: &str) -> Value {
    let checks = ran.json()["checks"].as_array().cloned().expect("checks");
    checks.into_iter().find(|check| check["name"] == name).unwrap_or_else(|| panic!("{name}: {ran:?}"))
}

#[tokio::test]
async fn optional_tools_and_another_server_version_are_only_warnings() {
    let server = healthy_server().await;
    let plumb = Plumb::signed_in(&server).await;
    let text = doctor(&plumb, "terraform", &[]).await;
    assert_eq!((text.code, text.stdout.lines().count()), (0, 11), "{text:?}");
    assert!(text.stdout.contains("plumbline-emulator tools install helm"), "{text:?}");

    server.on("GET", "/server-info", [Reply::json(&json!({ "version": "99.0.0" }))]);
    let done = doctor(&plumb, "tofu", &["--json"]).await;
    assert_eq!((done.code, &done.json()["ok"]), (0, &json!(true)), "{done:?}");
    for (status, names) in
        [("ok", &["server", "health", "sign-in", "terraform"][..]), ("warning", &["version", "helm"])]
    {
        names.iter().for_each(|name| assert_eq!(check(&done, name)["status"], status, "{name}"));
    }
}

#[tokio::test]
async fn an_executor_that_cannot_start_fails_with_the_platforms_reason_and_a_waiting_one_warns() {
    let server = healthy_server().await;
    let plumb = Plumb::signed_in(&server).await;
    for (status, expected, code) in [("failed", "failed", 1), ("waiting", "warning", 0)] {
        let startup = json!({ "status": status, "reason": "ErrImagePull: not found" });
        server.on("GET", "/admin/executor-startup", [Reply::json(&startup)]);
        let done = doctor(&plumb, "terraform", &["--json"]).await;
        let check = check(&done, "executors");
        assert_eq!((done.code, &check["status"]), (code, &json!(expected)), "{done:?}");
        assert!(
            check["detail"].as_str().is_some_and(|text| text.contains("ErrImagePull: not found")),
            "{check}"
        );
    }
}

#[tokio::test]
async fn the_executor_check_fails_on_a_server_error_and_is_omitted_without_permission() {
    let server = healthy_server().await;
    let plumb = Plumb::signed_in(&server).await;
    for (reply, code) in [
        (Reply::problem(500, "internal", "Internal error."), 1),
        (Reply::json(&json!({})), 1),
        (Reply::problem(403, "forbidden", "Superadmins only."), 0),
    ] {
        server.on("GET", "/admin/executor-startup", [reply]);
        let done = doctor(&plumb, "terraform", &["--json"]).await;
        assert_eq!(done.code, code, "{done:?}");
    }
}

#[tokio::test]
async fn the_servers_own_checks_are_shown_and_a_warning_keeps_the_exit_code() {
    let server = healthy_server().await;
    let plumb = Plumb::signed_in(&server).await;
    let warning = json!({ "name": "sweeps", "status": "warning", "detail": "failed", "remedy": "Retry." });
    server.on("GET", "/admin/checks", [Reply::json(&json!({ "checks": [warning] }))]);
    let done = doctor(&plumb, "terraform", &["--json"]).await;
    assert_eq!((done.code, check(&done, "sweeps")), (0, warning), "{done:?}");
}

#[tokio::test]
async fn each_required_check_fails_with_a_remedy() {
    let server = healthy_server().await;
    let plumb = Plumb::signed_in(&server).await;
    let fails = async |plumb: &Plumb, program: &str, name: &str, remedy: &str| {
        let failed = doctor(plumb, program, &["--json"]).await;
        let check = check(&failed, name);
        assert_eq!((failed.code, &check["status"]), (1, &json!("failed")), "{failed:?}");
        assert!(check["remedy"].as_str().is_some_and(|text| text.contains(remedy)), "{check}");
    };
    fails(&plumb, "other", "terraform", "tools install terraform").await;
    fails(&Plumb::new(&server.url()), "terraform", "sign-in", "plumb login").await;
    server.on("GET", "/health/ready", [Reply::problem(500, "internal", "")]);
    fails(&plumb, "terraform", "health", "server log").await;
    server.on("GET", "/server-info", [Reply::empty(404)]);
    fails(&plumb, "terraform", "server", "--server").await;
}

#[tokio::test]
async fn a_self_test_that_cannot_start_is_not_checked_and_fails_the_command() {
    let server = healthy_server().await;
    let plumb = Plumb::signed_in(&server).await;
    for (reply, remedy) in [
        (Reply::problem(500, "internal", "Internal error."), "check its log"),
        (Reply::problem(403, "forbidden", "Not allowed."), "superadmin"),
    ] {
        server.on("POST", "/admin/self-test", [reply]);
        let failed = doctor(&plumb, "other", &["--deep", "--json"]).await;
        let check = check(&failed, "self-test");
        assert_eq!((failed.code, &check["status"]), (1, &json!("not_checked")), "{failed:?}");
        assert!(check["remedy"].as_str().is_some_and(|text| text.contains(remedy)), "{check}");
    }
    assert!(server.asked("DELETE", "/admin/self-test").is_empty(), "it may be another admin's");
    assert_eq!(doctor(&plumb, "other", &["--profile", "large"]).await.code, 2);
}

#[tokio::test]
async fn git_and_mail_are_reported_as_unchecked_without_a_business_unit() {
    let server = healthy_server().await;
    let plumb = Plumb::signed_in(&server).await;
    let units = ["a", "b"].map(|slug| json!({ "id": slug, "slug": slug, "name": slug }));
    server.on("GET", "/business-units", [Reply::json(&json!({ "items": units }))]);
    for path in ["/git-credentials", "/integrations/smtp"] {
        server.on("GET", path, [Reply::problem(400, "unit-required", "Choose a business unit.")]);
    }
    let done = doctor(&plumb, "terraform", &["--deep", "--json"]).await;
    for name in ["git", "mail"] {
        assert_eq!(check(&done, name)["status"], "warning", "{done:?}");
    }
}

#[tokio::test]
async fn a_gateway_that_hides_the_lock_conflict_fails_the_self_test_which_is_then_deleted() {
    let server = healthy_server().await;
    let plumb = Plumb::signed_in(&server).await;
    let test = |is_finished: bool| {
        let check = json!({ "name": "tmp", "status": "not_checked", "detail": "no result", "remedy": null });
        json!({ "workspace_id": "w", "is_finished": is_finished, "checks": [check] })
    };
    server.on("POST", "/admin/self-test", [Reply::json(&test(false))]);
    server.on("GET", "/admin/self-test", [Reply::json(&json!({ "current": test(true) }))]);
    server.on("DELETE", "/admin/self-test", [Reply::empty(204)]);
    server.on("POST", "/state/w/lock", [Reply::empty(200)]);

    let failed = doctor(&plumb, "other", &["--deep"]).await;

    assert_eq!((failed.code, server.asked("DELETE", "/admin/self-test").len()), (1, 1), "{failed:?}");
    for line in ["not checked tmp ", "failed      user-lock  a second lock was granted"] {
        assert!(failed.stdout.to_lowercase().contains(line), "{failed:?}");
    }
}
