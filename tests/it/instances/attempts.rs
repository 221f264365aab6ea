//! What happens when attempts fail, hang or die.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::formats::protocol::VERSION;
use plumbline_test_support::api::cloud_accounts::kubeconfig;
use plumbline_test_support::executors::{claim_and_prepare, nonce, trade};
use plumbline_test_support::instances::world::CatalogFixture;
use plumbline_test_support::plane::TestPlane;
use serde_json::{Value, json};

#[tokio::test]
async fn an_installation_is_tried_five_times_and_then_says_why_it_failed_until_somebody_retries() {
    let world = CatalogFixture::start().await;
    let id = world.order().await;
    for attempt in 1..=5 {
        assert_eq!(world.status(&id).await, if attempt == 1 { "requested" } else { "provisioning" });
        world.work().await.fail("helm upgrade ended with 1: Error: no such image").await;
        world.plane.advance(world.plane.deps.limits.backoff_max).await;
    }
    let failed = world.instance(&id).await;
    assert_eq!(failed["status"], json!("failed"), "{failed}");
    assert!(failed["error"].as_str().unwrap().contains("no such image"));
    assert!(world.try_work().await.is_none());

    let (status, again) = world.call("POST", &format!("instances/{id}/retry"), Value::Null).await;
    assert_eq!((status, &again["status"]), (StatusCode::ACCEPTED, &json!("provisioning")), "{again}");
    world.work().await.done().await;
    let ready = world.instance(&id).await;
    assert_eq!((&ready["status"], &ready["error"]), (&json!("ready"), &Value::Null));
    let (status, _) = world.call("POST", &format!("instances/{id}/retry"), Value::Null).await;
    assert_eq!(status, StatusCode::CONFLICT, "it has not failed");
}

#[tokio::test]
async fn a_removal_that_is_given_up_is_never_a_failure_and_comes_again_later_each_time() {
    let world = CatalogFixture::start().await;
    let id = world.ready().await;
    world.call("DELETE", &format!("instances/{id}"), Value::Null).await;
    let mut rest = Duration::from_secs(60);
    for _ in 0..3 {
        for _ in 0..5 {
            world.work().await.fail("the cluster is away").await;
            world.plane.advance(world.plane.deps.limits.backoff_max).await;
        }
        assert_eq!(world.status(&id).await, "deleting");
        // The clock went on after the last attempt.
        rest = (rest * 2).max(world.plane.deps.limits.backoff_max);
        world.plane.advance(rest).await;
        world.sweep().await;
    }
    world.work().await.done().await;
    assert_eq!(world.status(&id).await, "deleted");
    world.sweep().await;
    assert!(world.try_work().await.is_none());
}

#[tokio::test]
async fn a_late_report_of_an_attempt_that_lost_its_lease_changes_nothing() {
    let world = CatalogFixture::start().await;
    let id = world.order().await;
    let slow = world.work().await;
    // As the sweep does once the executor has stopped.
    let conn = world.plane.db().conn().await.unwrap();
    conn.batch("UPDATE tasks SET status = 'queued', lease_token = lease_token + 1, lease_phase = NULL, lease_expires_at = NULL,
                    claimed_by = NULL, claimed_at = NULL, run_after = plumbline_now()")
        .await
        .unwrap();
    conn.batch("UPDATE queue_units SET running = 0").await.unwrap();
    drop(conn);
    let fast = world.work().await;
    for path in ["result", "fail"] {
        let body = if path == "result" { json!({}) } else { json!({ "kind": "permanent", "error": "late" }) };
        let (status, answer) = slow.call(path, body).await;
        assert_eq!(status, StatusCode::CONFLICT, "{answer}");
    }
    assert_eq!(world.status(&id).await, "provisioning");
    fast.done().await;
    assert_eq!(world.status(&id).await, "ready");
}

#[tokio::test]
async fn what_is_deleted_while_it_is_installed_is_removed_once_nobody_works_on_it() {
    let world = CatalogFixture::start().await;
    let id = world.order().await;
    let installing = world.work().await;
    let (status, going) = world.call("DELETE", &format!("instances/{id}"), Value::Null).await;
    assert_eq!((status, &going["status"]), (StatusCode::ACCEPTED, &json!("deleting")), "{going}");
    let (status, beat) = installing.call("heartbeat", json!({})).await;
    assert_eq!((status, &beat["cancel"]), (StatusCode::OK, &json!("interrupt")), "{beat}");

    let (_, launch) = claim_and_prepare(&world.plane).await.expect("the removal is due");
    let request = json!({ "protocol": VERSION, "ticket": launch.ticket, "nonce": nonce(1) });
    let (status, _, busy) = world.plane.call("POST", "/executor/v1/trade", None, request).await;
    assert_eq!(status, StatusCode::SERVICE_UNAVAILABLE, "{busy}");

    let stopped = json!({ "kind": "cancelled", "error": "it was stopped", "is_state_whole": true });
    assert_eq!(installing.call("fail", stopped).await.0, StatusCode::NO_CONTENT);
    let (status, bundle) = trade(&world.plane, &launch.ticket, &nonce(1)).await;
    assert_eq!((status, &bundle["order"]["operation"]), (StatusCode::OK, &json!("deprovision")), "{bundle}");
}

#[tokio::test]
async fn reports_are_taken_from_the_instances_own_executor_alone_and_only_as_they_should_be() {
    let world = CatalogFixture::start().await;
    let id = world.order().await;
    let worker = world.work().await;
    let (_, _, stranger) =
        world.plane.call("POST", "/executor/v1/heartbeat", worker.bundle.token.as_str(), json!({})).await;
    assert_eq!(stranger["status"], json!(401), "it is no executor of a run: {stranger}");
    for path in ["heartbeat", "gates", "findings", "health", "result", "fail"] {
        let path = format!("/executor/v1/instance/{path}");
        for token in [None, Some("nobody's"), Some(world.operator.as_str())] {
            let (status, ..) = world.plane.call("POST", &path, token, json!({})).await;
            assert_eq!(status, StatusCode::UNAUTHORIZED, "{path}");
        }
    }
    for (path, body) in [
        ("result", json!({ "outputs": 1 })),
        ("result", json!({ "planted": true })),
        ("fail", json!({ "kind": "tired", "error": "e" })),
        ("fail", json!({})),
    ] {
        let (status, answer) = worker.call(path, body).await;
        assert!(status.is_client_error(), "{path}: {status} {answer}");
    }
    assert_eq!(world.status(&id).await, "provisioning");
    worker.done().await;
}

/// A plan for given parameters may leave out a table that the general one, which a warm connection keeps, needs the right to read.
#[tokio::test]
async fn every_function_has_the_rights_that_the_general_plans_of_its_statements_need() {
    let plane = TestPlane::start().await;
    let general = "DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET plan_cache_mode = force_generic_plan', current_database()); END $$";
    plane.db().conn().await.unwrap().batch(general).await.unwrap();
    let world = CatalogFixture::on(plane, &kubeconfig("token: hunter2-kubernetes")).await;
    world.apply(plumbline_test_support::instances::world::CATALOG).await;
    world.ready().await;
    world.sweep().await;
    world.reap().await;
    let runs = plumbline_test_support::world::WorkspaceFixture::on(world.plane).await;
    let (run, executor) = runs.applying().await;
    executor.begin_apply().await;
    executor.apply_done().await;
    assert_eq!(runs.status(&run).await, "applied");
}
