//! The logs of phases, and their URLs.

use plumbline_core::delivery::runs::sweeps;
use plumbline_core::formats::notices::Notice;
use plumbline_runtime::Function;
use plumbline_test_support::api::gates::fail_scan;

use super::*;

#[tokio::test]
async fn a_plan_log_only_grows_over_a_retry_and_ends_after_the_status() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let id = terraform.start(true, json!({})).await;
    let path = terraform.log_path("plans/plan", &id).await;
    let first = FakeExecutor::start(&world.plane).await;
    first.log(1, 0, b"a first attempt\x03").await;
    let served = terraform.log(&path, 0).await;
    assert!(served.starts_with('\u{2}') && served.ends_with("a first attempt?"), "{served}");

    first.fail("transient", "no route to host").await;
    world.plane.advance(Duration::from_secs(900)).await;
    let second = FakeExecutor::start(&world.plane).await;
    second.log(1, 0, b"again\n").await;
    let rest = terraform.log(&path, served.len()).await;
    assert!(rest.contains("Retrying.") && rest.ends_with("again\n"), "{rest}");

    second.estimate_costs().await;
    finish_plan(&second, ADDS_ONE).await;
    let whole = terraform.log(&path, served.len()).await;
    assert!(whole.starts_with(&rest) && whole.ends_with('\u{3}'), "{whole}");
    assert!(whole.contains("Risk: additive\n") && whole.contains("Cost: -7.50 USD per month"), "{whole}");

    sweeps::compact_logs(&world.plane.as_function(Function::Reconciler)).await.unwrap();
    assert_eq!(terraform.log(&path, served.len()).await, whole);
}

#[tokio::test]
async fn a_phase_that_ends_after_an_empty_read_is_running_until_its_reader_returns_or_is_gone() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    for returns in [true, false] {
        let id = terraform.start(true, json!({})).await;
        let status = async || {
            terraform.api.get(&format!("/plans/plan-{id}")).await["data"]["attributes"]["status"].clone()
        };
        let path = terraform.log_path("plans/plan", &id).await;
        let executor = FakeExecutor::start(&world.plane).await;
        let offset = terraform.log(&path, 0).await.len();
        assert_eq!(terraform.log(&path, offset).await, "");

        finish_plan(&executor, ADDS_ONE).await;

        assert_eq!(status().await, "running");
        if returns {
            assert!(terraform.log(&path, offset).await.contains("Risk: additive"));
        } else {
            world.plane.advance(Duration::from_secs(16)).await;
        }
        assert_eq!(status().await, "finished");
    }
}

#[tokio::test]
async fn a_failed_gate_is_printed_and_is_an_error() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let id = terraform.start(false, json!({})).await;
    fail_scan(&FakeExecutor::start(&world.plane).await).await;

    let log = terraform.log(&terraform.log_path("plans/plan", &id).await, 0).await;
    assert!(
        log.contains("Gate scan (enforce): 1 blocking finding\n") && log.contains("The run failed: "),
        "{log}"
    );
    assert_eq!(terraform.run(&id).await["status"], "errored");
}

#[tokio::test]
async fn a_log_url_needs_the_right_to_read_logs_and_expires_after_its_run() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let id = terraform.planned(json!({}), ADDS_ONE).await;
    let viewer = Tfe::new(&world.plane, &world.plane.user(Role::Viewer).await);
    assert!(viewer.get(&format!("/plans/plan-{id}")).await["data"]["attributes"]["log-read-url"].is_null());

    let path = terraform.log_path("plans/plan", &id).await;
    let status =
        async |path: &str| world.plane.send(Request::get(path).body(Body::empty()).unwrap()).await.status();
    let altered = format!("{}{}", &path[..path.len() - 1], if path.ends_with('0') { '1' } else { '0' });
    assert_eq!(status(&altered).await, StatusCode::NOT_FOUND);

    world.plane.advance(Duration::from_secs(2 * 3_600)).await;
    assert_eq!(status(&path).await, StatusCode::OK);
    terraform.act(&id, "cancel").await;
    world.plane.advance(Duration::from_secs(3_601)).await;
    assert_eq!(status(&path).await, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn a_queued_run_links_to_its_workspace() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    terraform.planned(json!({}), ADDS_ONE).await;
    let id = terraform.start(false, json!({})).await;

    let log = terraform.log(&terraform.log_path("plans/plan", &id).await, 0).await;
    assert!(log.ends_with(&format!("/workspaces/{}\n", world.workspace)), "{log}");
}

#[tokio::test]
async fn the_log_of_a_phase_says_why_it_has_no_executor() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let apply = terraform.planned(json!({}), ADDS_ONE).await;
    world.trigger("plan").await;
    let busy = FakeExecutor::start(&world.plane).await;
    world.run_sql("UPDATE queue_units SET running_max = 1 WHERE class = 'executor'").await;
    terraform.act(&apply, "apply").await;
    let plan = terraform.start(true, json!({})).await;

    let note = "Waiting for an executor: the business unit is at its executor limit of 1. See http";
    for (id, is_waiting) in [(&plan, true), (&apply, false)] {
        let log = terraform.log(&terraform.log_path("plans/plan", id).await, 0).await;
        assert_eq!(log.contains(note), is_waiting, "{log}");
    }
    let path = terraform.log_path("applies/apply", &apply).await;
    let waiting = terraform.log(&path, 0).await;
    assert!(waiting.lines().nth(3).unwrap().starts_with(note), "{waiting}");

    busy.plan(ADDS_ONE).await;
    FakeExecutor::start(&world.plane).await.begin_apply().await;
    assert!(terraform.log(&path, 0).await.starts_with(&waiting), "offsets do not move");
}

#[tokio::test]
async fn a_failed_hook_after_the_apply_is_a_warning() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let id = terraform.planned(json!({}), ADDS_ONE).await;
    terraform.act(&id, "apply").await;
    let executor = FakeExecutor::start(&world.plane).await;
    executor.begin_apply().await;
    let path = format!("steps/{}/notices", executor.bundle.steps[0].position);
    let notices = [Notice::error("post_apply_failed", "The hook failed")];
    let report = json!({ "notices": notices, "notices_omitted": 0 });
    assert_eq!(executor.call(http::Method::PUT, &path, report).await.0, StatusCode::NO_CONTENT);
    executor.apply_done().await;

    let log = terraform.log(&terraform.log_path("applies/apply", &id).await, 0).await;
    assert!(log.contains("Warning: The hook failed\n"), "{log}");
}

#[tokio::test]
async fn a_plan_log_ends_with_its_effects_and_its_approval_does_not_change_them() {
    const EFFECTS: &str = r#"UPDATE runs SET effects = '{
        "commands": [{"resource_type": "terraform_data", "source": "a.seed\n(local-exec)", "text": "./seed.sh\u001b\n{}"}],
        "cautions": [{"code": "lowers_protection", "address": "a.db", "resource_type": "a", "summary": "turns off a protection"}]
    }' WHERE status = 'awaiting_approval'"#;
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let earlier = terraform.planned(json!({}), ADDS_ONE).await;
    terraform.act(&earlier, "apply").await;
    let executor = FakeExecutor::start(&world.plane).await;
    executor.begin_apply().await;
    executor.apply_done().await;
    let id = terraform.planned(json!({}), ADDS_ONE).await;
    world.run_sql(EFFECTS).await;

    let path = terraform.log_path("plans/plan", &id).await;
    let log = terraform.log(&path, 0).await;

    let expected = format!(
        "--- summary ---\nCaution: a.db turns off a protection\nCommand: a.seed (local-exec)\n  | ./seed.sh\n  | {{}}\n\
         Warning: the plan may undo run {}, which applied uploaded code\nRisk: ",
        executor.bundle.run_id
    );
    assert!(log.contains(&expected), "{log}");
    terraform.act(&id, "apply").await;
    assert_eq!(terraform.run(&id).await["status"], "applying");
    assert_eq!(terraform.log(&path, 0).await, log);
}

#[tokio::test]
async fn a_plan_log_says_that_its_effects_are_unknown() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let id = terraform.planned(json!({}), ADDS_ONE).await;
    world.run_sql("UPDATE runs SET effects = NULL").await;

    let log = terraform.log(&terraform.log_path("plans/plan", &id).await, 0).await;

    assert!(log.contains("Warning: the plan was not examined for commands and cautions\n"), "{log}");
}

#[tokio::test]
async fn a_log_is_read_while_its_run_stays_locked() {
    use plumbline_core::platform::db::Query as _;

    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let path = terraform.log_path("plans/plan", &terraform.start(true, json!({})).await).await;
    let mut conn = world.plane.db().conn().await.unwrap();
    let tx = conn.begin().await.unwrap();
    tx.execute("SELECT FROM runs FOR NO KEY UPDATE", &[]).await.unwrap();

    let offset = terraform.log(&path, 0).await.len();
    assert_eq!(terraform.log(&path, offset).await, "");
    tx.commit().await.unwrap();
}
