//! Where `plumb` shows a run's notices.

use plumbline_core::formats::notices::{CODES, Notice};
use plumbline_test_support::cli::server::{FakeServer, Plumb, Reply};
use serde_json::json;

use super::runs::{RUN, run, server_with};

#[tokio::test]
async fn every_view_of_an_expired_run_says_so() {
    let server = FakeServer::start().await;
    let mut old = run("plan", "planned");
    old["expired"] = json!({ "artifacts": true, "message": "The details have expired." });
    server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&old)]);
    let gate = json!({ "gate": "policy", "verdict": "warned", "findings": [], "findings_left_out": 1 });
    for (list, items) in [("steps", json!([])), ("artifacts", json!([])), ("findings", json!([gate]))] {
        server.on("GET", &format!("/runs/{RUN}/{list}"), [Reply::json(&json!({ "items": items }))]);
    }
    let problem = Reply::problem(404, "details-expired", "The details have expired.");
    server.on("GET", &format!("/runs/{RUN}/plan/changes"), [problem]);
    let plumb = Plumb::signed_in(&server).await;

    for command in ["show", "changes", "findings", "logs", "steps", "artifacts"] {
        let ran = plumb.run(&["run", command, RUN]).await;
        let text = format!("{}{}", ran.stdout, ran.stderr);
        assert!(text.contains("have expired") && !text.contains("No findings"), "{ran:?}");
        assert!(!text.contains("No steps yet"), "{ran:?}");
        assert_eq!(ran.code == 0, command != "changes", "{ran:?}");
    }
}

#[tokio::test]
async fn run_show_and_a_followed_run_say_what_to_fix() {
    let server = FakeServer::start().await;
    let error = Notice::error("terraform_error", "Unsupported argument\u{1b}[2J")
        .at("main.tf", 7)
        .detail("An argument named \"inptu\" is not expected here.\nDid you mean \"input\"?");
    let warning = Notice { count: 3, ..Notice::warning("unused_variable", "No effect").remedy("Declare it") };
    let mut failed = run("plan", "failed");
    (failed["notices"], failed["notices_omitted"]) = (json!([error, warning]), json!(40));
    failed["plan_summary"] = json!(null);
    server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&failed)]);
    let step = json!({ "position": 1, "name": "Load", "status": "failed", "summary": { "warnings": ["No effect"] } });
    server.on("GET", &format!("/runs/{RUN}/steps"), [Reply::json(&json!({ "items": [step] }))]);
    let plumb = Plumb::signed_in(&server).await;

    let shown = plumb.run(&["run", "show", RUN]).await.stdout;
    let followed = plumb.run(&["run", "logs", RUN, "--follow"]).await.stderr;

    for text in [shown, followed] {
        for part in [
            "Error: Unsupported argument",
            "(main.tf:7)\n  An argument named \"inptu\" is not expected here.\n  Did you mean",
            "Warning (3 times): No effect\n  Declare it\n40 more not shown",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
        assert!(!text.contains('\u{1b}') && text.matches("No effect").count() == 1, "{text}");
    }
}

#[tokio::test]
async fn approve_names_notices_options_and_missing_checks_before_it_asks() {
    let server = server_with("apply", &["awaiting_approval"]).await;
    let mut waiting = run("apply", "awaiting_approval");
    let more = json!({
        "notices": [Notice::warning("variables_changed", "Variables changed since the plan: zones")],
        "one_off_variables": ["size"], "options": { "targets": ["module.db"], "refresh": false },
        "gates": [], "planned_at": "2026-01-01T00:00:00Z", "code": { "since_last_apply": { "missing": 2 } },
    });
    waiting.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&waiting)]);

    let ran = Plumb::signed_in(&server).await.run(&["approve", RUN]).await;

    assert_eq!(ran.code, 2, "{ran:?}");
    for part in [
        "One-off variables: size",
        "Only these targets were planned: module.db",
        "Applied commits that this run lacks: 2",
        "No refresh",
        "No gates ran",
        "Warning: Variables changed since the plan: zones",
    ] {
        assert!(ran.stdout.contains(part), "{part}: {ran:?}");
    }
}

#[tokio::test]
async fn a_refused_apply_is_explained_once_and_lists_no_skipped_steps() {
    let server = server_with("apply", &["failed"]).await;
    let mut failed = run("apply", "failed");
    failed["error"] = json!("There is no state. Adopt it");
    failed["notices"] = json!([Notice::error("unadopted_state", "There is no state").remedy("Adopt it")]);
    server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&failed)]);
    let plumb = Plumb::signed_in(&server).await;
    for last_line in ["There is no state. Adopt it", "another message"] {
        let log = format!("reading\nplumbline: {last_line}\n");
        let steps = json!({ "items": [
            { "position": 1, "phase": "plan", "name": "Set Version", "status": "failed", "log_bytes": log.len() },
            { "position": 2, "phase": "plan", "name": "Terraform Plan", "status": "skipped" },
        ] });
        let chunk =
            json!({ "position": 1, "offset": 0, "next_offset": log.len(), "text": log, "complete": true });
        server.on("GET", &format!("/runs/{RUN}/steps"), [Reply::json(&steps)]);
        server.on("GET", &format!("/runs/{RUN}/logs"), [Reply::json(&chunk)]);

        let ran = plumb.run(&["run", "apply", failed["workspace_id"].as_str().unwrap()]).await;

        let text = format!("{}{}", ran.stderr, ran.stdout);
        for part in ["reading", "Select tool version", "There is no state", "Adopt it", last_line] {
            assert_eq!(text.matches(part).count(), 1, "{part}: {text}");
        }
        assert!(ran.code == 1 && !text.contains("Terraform Plan"), "{ran:?}");
    }
}

#[tokio::test]
async fn every_code_is_shown_with_its_remedy_also_with_quiet() {
    let server = FakeServer::start().await;
    let notice = |code: &str| Notice::warning(code, format!("Has {code}")).remedy(format!("Resolve {code}."));
    let mut planned = run("plan", "planned");
    planned["notices"] = CODES.iter().map(|(code, _)| json!(notice(code))).collect();
    planned["plan_summary"] = json!(null);
    server.on("GET", &format!("/runs/{RUN}"), [Reply::json(&planned)]);
    server.on("GET", &format!("/runs/{RUN}/steps"), [Reply::json(&json!({ "items": [] }))]);
    let plumb = Plumb::signed_in(&server).await;

    for command in [&["run", "show", RUN][..], &["run", "logs", RUN, "--follow"]] {
        for quiet in [&[][..], &["--quiet"]] {
            let ran = plumb.run(&[command, quiet].concat()).await;
            let text = format!("{}{}", ran.stdout, ran.stderr);
            for (code, _) in CODES {
                assert!(
                    text.contains(&format!("Warning: Has {code}\n  Resolve {code}.")),
                    "{code} {quiet:?}: {text}"
                );
            }
        }
    }
}
