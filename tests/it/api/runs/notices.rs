//! A run's notices: what executors report, who may read it, and what it means for automatic approval.

use plumbline_core::formats::notices::Notice;
use plumbline_core::orchestration::{executors, leases};

use super::*;

fn codes(run: &Value) -> Vec<&str> {
    run["notices"].as_array().unwrap().iter().map(|notice| notice["code"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn a_failed_run_names_its_first_error_and_viewers_get_no_detail() {
    let world = WorkspaceFixture::new().await;
    let id = world.trigger("plan").await;
    FakeExecutor::start(&world.plane).await.fail_with_diagnostic().await;

    let run = world.run(&id).await;
    assert_eq!(run["error"], "terraform plan failed: Reference to undeclared input variable (main.tf:3)");
    assert_eq!(codes(&run), ["terraform_error", "terraform_warning"]);
    assert!(run["notices"][0]["detail"].as_str().unwrap().contains("sizee"), "{run}");
    assert_eq!(run["steps_with_notices"], json!([1]));

    let viewed = world.read_as(&world.plane.user(Role::Viewer).await, &format!("runs/{id}")).await;
    assert_eq!(
        (&viewed["notices"][0]["file"], &viewed["notices"][0]["line"]),
        (&json!("main.tf"), &json!(3))
    );
    assert!(!viewed.to_string().contains("sizee"), "{viewed}");
}

#[tokio::test]
async fn a_run_names_its_doubts_and_caveats_but_not_its_advisory_warnings() {
    let world = WorkspaceFixture::new().await;
    let id = world.trigger("plan").await;
    let all = ["terraform_warning", "check_failed", "unadopted_state"];
    let notices = all.map(|code| Notice::warning(code, "Look at this"));
    FakeExecutor::start(&world.plane).await.report_notices(&notices).await;

    let run = world.run(&id).await;
    assert_eq!(codes(&run).len(), all.len());
    assert_eq!(run["doubt_codes"], json!(["unadopted_state"]));
    assert_eq!(run["caveat_codes"], json!(["check_failed"]));
}

#[tokio::test]
async fn a_plan_from_mock_outputs_ends_only_a_plan_only_run_and_is_never_empty() {
    for command in ["plan", "apply", "drift"] {
        let world = WorkspaceFixture::new().await;
        let id = world.trigger(command).await;
        let executor = FakeExecutor::start(&world.plane).await;
        executor.report_notices(&[Notice::warning("mock_outputs", "This plan uses mock outputs")]).await;
        let (status, answer) = executor.plan(plumbline_test_support::executors::NO_CHANGES).await;
        let run = world.run(&id).await;
        if command == "plan" {
            assert_eq!((&run["status"], &run["has_changes"]), (&json!("planned"), &json!(true)), "{answer}");
            assert_eq!(run["doubt_codes"], json!(["mock_outputs"]));
        } else {
            assert!(status.is_client_error() && answer.to_string().contains("uses mock outputs"), "{answer}");
            assert_eq!(run["approval_digest"], Value::Null);
        }
    }
}

#[tokio::test]
async fn the_server_caps_a_flood_and_a_retry_replaces_it() {
    let world = WorkspaceFixture::new().await;
    let id = world.trigger("plan").await;
    let first = FakeExecutor::start(&world.plane).await;
    let flood = Vec::from_iter((0..2_000).map(|at| Notice::warning("tool", format!("Warning {at}"))));
    first.report_notices(&flood).await;
    let run = world.run(&id).await;
    assert_eq!((codes(&run).len(), &run["notices_omitted"]), (10, &json!(1_990)));

    first.fail("transient", "the network is down").await;
    world.plane.advance(Duration::from_secs(3_600)).await;
    FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await;
    let late = json!({ "notices": [flood[0]], "notices_omitted": 0 });
    assert!(first.call(Method::PUT, "steps/1/notices", late).await.0.is_client_error());
    let run = world.run(&id).await;
    assert_eq!((&run["notices"], &run["notices_omitted"]), (&json!([]), &json!(0)));
}

#[tokio::test]
async fn only_a_doubt_stops_automatic_approval_also_after_an_unlock() {
    let world = WorkspaceFixture::new().await;
    let workspace = format!("workspaces/{}", world.workspace);
    for (code, is_locked, status) in [
        ("terraform_warning", false, "applied"),
        ("outdated_upstream_outputs", false, "awaiting_approval"),
        ("outdated_upstream_outputs", true, "awaiting_approval"),
    ] {
        let body = json!({ "workspace_id": world.workspace, "command": "apply",
                           "auto_approve_if_no_changes": true, "auto_approve_skip_apply": true });
        let id = world.post("runs", body).await.1["id"].as_str().unwrap().to_owned();
        let executor = FakeExecutor::start(&world.plane).await;
        executor.report_notices(&[Notice::warning(code, "Look at this")]).await;
        if is_locked {
            assert!(
                world.post(&format!("{workspace}/lock"), json!({ "reason": "audit" })).await.0.is_success()
            );
        }
        assert_eq!(executor.plan(NO_CHANGES).await.0, StatusCode::NO_CONTENT);
        if is_locked {
            assert!(world.post(&format!("{workspace}/unlock"), json!({})).await.0.is_success());
        }

        let run = world.run(&id).await;
        assert_eq!(run["status"], status, "{run}");
        if status == "awaiting_approval" {
            assert_eq!(codes(&run), [code, "approval_withheld"]);
            assert_eq!(world.post(&format!("approvals/{id}/reject"), json!({})).await.0, StatusCode::OK);
        }
    }
}

#[tokio::test]
async fn the_platforms_reason_for_a_stopped_executor_is_a_notice() {
    let world = WorkspaceFixture::new().await;
    let (id, executor) = world.applying().await;
    let stop = async |tx: &plumbline_core::platform::db::Tx<'_>| -> anyhow::Result<bool> {
        Ok(executors::service::mark_stopped(tx, executor.bundle.executor_id, "OOMKilled (exit code 137)")
            .await?)
    };
    assert!(world.plane.db().transaction(stop).await.unwrap());
    let reconciler = world.plane.as_function(Function::Reconciler);
    for _ in 0..10 {
        leases::judge_silent(&reconciler).await.unwrap();
        world.plane.advance(Duration::from_secs(30)).await;
    }

    let run = world.run(&id).await;
    assert_eq!((&run["status_reason"], codes(&run)), (&json!("lost"), vec!["executor_stopped"]), "{run}");
    assert!(run["error"].as_str().unwrap().contains("OOMKilled"), "{run}");
    assert!(run["notices"][0]["remedy"].as_str().unwrap().contains("more memory"), "{run}");

    let id = world.trigger("plan").await;
    FakeExecutor::start(&world.plane).await.fail("timed_out", "the attempt timed out after 9 seconds").await;
    assert_eq!(codes(&world.run(&id).await), ["executor_stopped"]);
}
