//! "yes", "no", Ctrl-C and `-auto-approve`.

use plumbline_core::orchestration::auto_approvals;
use plumbline_core::platform::tasks::{self, TaskClass};
use plumbline_runtime::Function;
use plumbline_test_support::api::gates::approval_rule;
use plumbline_test_support::plane::read;
use plumbline_test_support::world::post;

use super::*;

/// Runs the queued vote with the worker's database role.
async fn cast_vote(world: &WorkspaceFixture) {
    let deps = world.plane.as_function(Function::Worker);
    let claimed = tasks::service::claim(&deps.db, TaskClass::Short, "test", 5, &deps.limits).await.unwrap();
    let vote =
        claimed.iter().find(|task| task.kind == tasks::TaskKind::AutoApprove).expect("a vote is queued");
    auto_approvals::complete(&deps, vote).await.unwrap();
}

#[tokio::test]
async fn yes_is_one_approval_and_the_apply_log_stays_open_for_a_second() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    assert_eq!(world.post("approval-rules", approval_rule("two")).await.0, StatusCode::CREATED);
    let id = terraform.planned(json!({}), ADDS_ONE).await;

    assert_eq!(terraform.act(&id, "apply").await.0, StatusCode::ACCEPTED);
    assert_eq!(terraform.run(&id).await["status"], "planned");
    let path = terraform.log_path("applies/apply", &id).await;
    let waiting = terraform.log(&path, 0).await;
    assert!(waiting.lines().nth(3).unwrap().starts_with("Waiting for approval: http"), "{waiting}");
    assert!(!waiting.contains('\u{3}'));

    let second = world.plane.user(Role::Operator).await;
    post(&world.plane, &second, &format!("/api/v1/approvals/{id}/approve"), json!({})).await;
    let executor = FakeExecutor::start(&world.plane).await;
    executor.begin_apply().await;
    executor.apply_done().await;
    let whole = terraform.log(&path, 0).await;
    assert!(whole.starts_with(&waiting) && whole.ends_with('\u{3}'), "{whole}");
    assert_eq!(terraform.run(&id).await["status"], "applied");
}

#[tokio::test]
async fn an_excluded_author_waits_and_a_rejection_is_an_error() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    world
        .post("approval-rules", json!({ "name": "four eyes", "risk_min": "no_op", "not_author": true }))
        .await;
    let id = terraform.planned(json!({}), ADDS_ONE).await;

    assert_eq!(terraform.run(&id).await["actions"]["is-confirmable"], true);
    assert_eq!(terraform.act(&id, "apply").await.0, StatusCode::ACCEPTED);
    assert_eq!(world.status(&id).await, "awaiting_approval");

    let path = terraform.log_path("applies/apply", &id).await;
    world.post(&format!("approvals/{id}/reject"), json!({ "comment": "not today" })).await;
    assert!(terraform.log(&path, 0).await.contains("The plan was rejected: not today\n"));
    assert_eq!(terraform.run(&id).await["status"], "errored");
}

#[tokio::test]
async fn no_and_a_cancellation_free_the_workspace() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    for (action, status) in [("discard", "errored"), ("cancel", "canceled")] {
        let id = terraform.planned(json!({}), ADDS_ONE).await;
        assert_eq!(terraform.act(&id, action).await.0, StatusCode::ACCEPTED);
        assert_eq!(terraform.run(&id).await["status"], status);
        assert!(terraform.is_workspace_free().await);
    }
}

#[tokio::test]
async fn an_apply_without_changes_finishes_also_in_a_workspace_that_was_locked_during_the_plan() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    for is_locked in [false, true] {
        let id = terraform.start(false, json!({})).await;
        let executor = FakeExecutor::start(&world.plane).await;
        if is_locked {
            let path = format!("workspaces/{}/lock", world.workspace);
            assert!(world.post(&path, json!({ "reason": "maintenance" })).await.0.is_success());
        }
        finish_plan(&executor, NO_CHANGES).await;
        assert_eq!(terraform.run(&id).await["status"], "planned_and_finished");
        assert!(terraform.is_workspace_free().await);
        assert_eq!(world.live_tasks("run_apply").await, 0);
    }
}

#[tokio::test]
async fn auto_approve_is_the_vote_of_the_key_and_does_not_replace_a_second_approver() {
    for (has_rule, status) in [(false, "applying"), (true, "planned")] {
        let world = WorkspaceFixture::new().await;
        let terraform = Terraform::of(&world).await;
        if has_rule {
            world.post("approval-rules", approval_rule("two")).await;
        }
        let id = terraform.planned(json!({ "auto-apply": true }), ADDS_ONE).await;
        cast_vote(&world).await;
        assert_eq!(terraform.run(&id).await["status"], status);
        let action = if has_rule { "run.vote" } else { "run.approve" };
        assert_eq!(world.audit_actions(&id).await.last().unwrap(), action);
    }
}

#[tokio::test]
async fn auto_approve_fails_the_run_if_its_key_has_lost_the_right_to_approve() {
    for change in [
        "UPDATE api_keys SET revoked_at = plumbline_now(), revoked_reason = 'revoked'",
        "UPDATE api_keys SET token_prefix = 'regenerated'",
        "UPDATE memberships SET role = 'viewer'",
    ] {
        let world = WorkspaceFixture::new().await;
        let id = Terraform::of(&world).await.planned(json!({ "auto-apply": true }), ADDS_ONE).await;
        world.run_sql(change).await;
        cast_vote(&world).await;
        let run = world.run(&id).await;
        assert_eq!(run["status"], "failed", "{change}");
        assert!(run["error"].as_str().unwrap().starts_with("-auto-approve was refused"), "{run}");
        assert_eq!(world.live_tasks("run_apply").await, 0);
    }
}

#[tokio::test]
async fn a_plan_that_is_approved_before_the_prompt_is_still_followed() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let id = terraform.planned(json!({}), ADDS_ONE).await;
    world.post(&format!("approvals/{id}/approve"), json!({})).await;
    // Keeps the plan recent, however slow the test is.
    world.run_sql("UPDATE runs SET planned_at = plumbline_now() + interval '1 hour'").await;

    let run = terraform.run(&id).await;
    assert_eq!((&run["status"], &run["actions"]["is-confirmable"]), (&json!("applying"), &json!(true)));
    assert_eq!(terraform.act(&id, "apply").await.0, StatusCode::ACCEPTED);
    assert_eq!(terraform.act(&id, "discard").await.0, StatusCode::CONFLICT);

    world.run_sql("UPDATE runs SET planned_at = plumbline_now() - interval '1 hour'").await;
    assert_eq!(terraform.run(&id).await["actions"]["is-confirmable"], false);
}

#[tokio::test]
async fn ctrl_c_is_an_error_and_cancels_a_run_unless_it_is_applying() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    for (status, text) in [("canceled", "The run was cancelled"), ("applying", "plumb run cancel")] {
        let id = terraform.planned(json!({}), ADDS_ONE).await;
        if status == "applying" {
            assert_eq!(terraform.act(&id, "apply").await.0, StatusCode::ACCEPTED);
        }
        let request = Request::post(format!("/api/v2/runs/run-{id}/actions/cancel"))
            .header("authorization", format!("Bearer {}", terraform.api.token))
            .header("content-type", "application/vnd.api+json")
            .header("terraform-version", "1.11.4");
        let answer = read(world.plane.send(request.body(Body::from("{}")).unwrap()).await).await;
        assert_eq!(refusal(&answer), (409, "run-interrupted"));
        assert!(answer.2["errors"][0]["detail"].as_str().unwrap().contains(text), "{}", answer.2);
        assert_eq!(terraform.run(&id).await["status"], status);
    }
}

#[tokio::test]
async fn yes_to_a_stale_or_expired_plan_frees_the_workspace() {
    for reason in ["stale_plan", "expired"] {
        let world = WorkspaceFixture::new().await;
        let terraform = Terraform::of(&world).await;
        let id = terraform.planned(json!({}), ADDS_ONE).await;
        if reason == "expired" {
            world.run_sql("UPDATE runs SET plan_expires_at = plumbline_now() - interval '1 hour'").await;
        } else {
            world.move_state(7).await;
        }
        assert!(terraform.act(&id, "apply").await.0.is_client_error());
        assert_eq!(world.run(&id).await["status_reason"], reason);
        assert!(terraform.is_workspace_free().await);
    }
}

#[tokio::test]
async fn a_refresh_that_only_forgets_a_local_file_can_be_confirmed() {
    let plan = r#"{"format_version":"1.2","complete":true,"errored":false,"applyable":true,"resource_drift":[
        {"address":"local_file.a","mode":"managed","type":"local_file",
         "change":{"actions":["delete"],"before":{"id":"a"},"after":null}}]}"#;
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let id = terraform.planned(json!({ "refresh-only": true }), plan).await;

    let run = terraform.run(&id).await;
    assert_eq!((&run["status"], &run["has-changes"]), (&json!("planned"), &json!(true)));
}
