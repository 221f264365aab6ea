//! Approving exactly what was shown.

use plumbline_test_support::cli::server::{Plumb, Reply};
use serde_json::json;

use super::runs::{RUN, run, server_with};

#[tokio::test]
async fn approve_shows_the_plan_and_sends_the_digest_that_it_showed() {
    let server = server_with("apply", &["awaiting_approval", "applying", "applied"]).await;
    let plumb = Plumb::signed_in(&server).await;
    let path = format!("/approvals/{RUN}/approve");
    server.on("POST", &path, [Reply::json(&run("apply", "applying"))]);

    let ran = plumb.run(&["approve", RUN, "--yes", "--comment", "as discussed"]).await;

    assert_eq!(ran.code, 0, "{ran:?}");
    assert!(ran.stdout.contains("\n\nPlan: 2 to add"), "{ran:?}");
    assert!(ran.stdout.contains("Applied."), "{ran:?}");
    let asked = server.asked("POST", &path);
    assert_eq!(asked[0].body, json!({ "digest": "ab".repeat(32), "comment": "as discussed" }));
}

#[tokio::test]
async fn nothing_is_approved_without_a_yes() {
    let server = server_with("apply", &["awaiting_approval"]).await;
    let plumb = Plumb::signed_in(&server).await;

    let ran = plumb.run(&["approve", RUN]).await;

    assert_eq!(ran.code, 2, "{ran:?}");
    assert!(ran.stderr.contains("--yes"), "{ran:?}");
    assert!(server.asked("POST", &format!("/approvals/{RUN}/approve")).is_empty());
}

#[tokio::test]
async fn a_run_that_does_not_wait_is_not_approved() {
    let server = server_with("apply", &["applied"]).await;
    let plumb = Plumb::signed_in(&server).await;

    let ran = plumb.run(&["approve", RUN, "--yes"]).await;

    assert_eq!(ran.code, 1);
    assert!(ran.stderr.contains("is applied"), "{ran:?}");
}

#[tokio::test]
async fn a_plan_that_changed_meanwhile_is_refused_with_what_to_do() {
    let server = server_with("apply", &["awaiting_approval"]).await;
    let plumb = Plumb::signed_in(&server).await;
    let stale = Reply::problem(409, "stale-plan", "The state moved from serial 3 to 4.");
    server.on("POST", &format!("/approvals/{RUN}/approve"), [stale]);

    let ran = plumb.run(&["approve", RUN, "--yes"]).await;

    assert_eq!(ran.code, 1);
    assert!(
        ran.stderr.contains("The state moved from serial 3 to 4.") && ran.stderr.contains("Plan again"),
        "{ran:?}"
    );
}

#[tokio::test]
async fn reject_ends_the_run_with_the_comment() {
    let server = server_with("apply", &["awaiting_approval"]).await;
    let plumb = Plumb::signed_in(&server).await;
    let path = format!("/approvals/{RUN}/reject");
    server.on("POST", &path, [Reply::json(&run("apply", "cancelled"))]);

    let ran = plumb.run(&["reject", RUN, "--comment", "too much"]).await;

    assert_eq!(ran.code, 0, "{ran:?}");
    assert_eq!(server.asked("POST", &path)[0].body, json!({ "comment": "too much" }));
}

#[tokio::test]
async fn a_command_names_the_applies_that_it_releases_or_ends_and_asks_no_script() {
    const ID: &str = "0190f3c2-0000-7000-8000-0000000000c1";
    let server = server_with("destroy", &[]).await;
    let plumb = Plumb::signed_in(&server).await;
    let mut held = run("destroy", "applying");
    (held["workspace_name"], held["workspace_environment"]) = (json!("db"), json!("prod"));
    server.on("GET", "/held-applies", [Reply::json(&json!({ "items": [held] }))]);
    server.on(
        "GET",
        "/business-units",
        [Reply::json(&json!({ "items": [{ "id": ID, "slug": "blue", "name": "Blue" }] }))],
    );
    server.on("GET", &format!("/schedules/{ID}"), [Reply::json(&json!({}))]);
    for (command, filter, method, path) in [
        ("unit unfreeze ID", "", "DELETE", "/freeze"),
        ("admin resume", "", "POST", "/admin/resume"),
        ("unlock ID", "locked_workspace_id=ID", "POST", "/workspaces/ID/unlock"),
        ("schedule pause ID", "schedule_id=ID", "PATCH", "/schedules/ID"),
        ("schedule delete ID", "schedule_id=ID", "DELETE", "/schedules/ID"),
        ("approval-rule delete ID", "approval_rule_id=ID", "DELETE", "/approval-rules/ID"),
        ("auto-apply delete ID", "auto_apply_rule_id=ID", "DELETE", "/auto-apply-rules/ID"),
    ] {
        let [command, filter, path] = [command, filter, path].map(|text| text.replace("ID", ID));
        server.on(method, &path, [Reply::json(&json!({}))]);

        let ran = plumb.run(&Vec::from_iter(command.split(' ').chain(["--json"]))).await;

        assert_eq!((ran.code, server.asked(method, &path).len()), (0, 1), "{ran:?}");
        assert!(
            ran.stderr.contains(&format!("{RUN} db@prod destroy +2")) && !ran.stdout.contains(RUN),
            "{ran:?}"
        );
        assert_eq!(server.asked("GET", "/held-applies").pop().unwrap().query, filter);
    }
}

#[tokio::test]
async fn a_break_glass_run_names_only_the_held_apply_of_its_workspace() {
    const OTHER: &str = "0190f3c2-0000-7000-8000-0000000000c1";
    let server = server_with("apply", &[]).await;
    let plumb = Plumb::signed_in(&server).await;
    let [held, mut other] = ["destroy"; 2].map(|command| run(command, "applying"));
    other["workspace_id"] = json!(OTHER);
    server.on("GET", "/held-applies", [Reply::json(&json!({ "items": [held, other] }))]);
    server.on("POST", "/runs", [Reply::json(&run("apply", "pending"))]);

    let ran = plumb.run(&["run", "apply", OTHER, "--break-glass", "outage", "--no-wait"]).await;

    assert_eq!((ran.code, ran.stderr.matches(" destroy +2").count()), (0, 1), "{ran:?}");
    assert!(ran.stderr.contains(&format!("{OTHER} destroy")), "{ran:?}");
}

#[tokio::test]
async fn approve_warns_that_one_approval_applies_a_break_glass_run() {
    let server = server_with("apply", &[]).await;
    let plumb = Plumb::signed_in(&server).await;
    let mut urgent = run("apply", "awaiting_approval");
    urgent["break_glass"] = json!({ "at": "2026-01-05T10:00:00Z", "reason": "the site is down" });
    server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&urgent)]);

    let ran = plumb.run(&["approve", RUN]).await;

    assert!(
        ran.stderr.contains("One approval applies it") && ran.stderr.contains("the site is down"),
        "{ran:?}"
    );
}
