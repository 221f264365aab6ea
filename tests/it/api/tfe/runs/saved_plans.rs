//! `terraform plan -out`.

use plumbline_core::delivery::runs::{retention, sweeps};
use plumbline_runtime::Function;

use super::*;

fn saved() -> Value {
    json!({ "save-plan": true })
}

#[tokio::test]
async fn a_saved_plan_takes_its_workspace_only_when_it_is_confirmed() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let active = world.planned().await;
    let id = terraform.planned(saved(), ADDS_ONE).await;
    let run = terraform.run(&id).await;
    assert_eq!(
        (&run["status"], &run["actions"]["is-confirmable"]),
        (&json!("planned_and_saved"), &json!(true))
    );
    let path = format!("/workspaces/{}/runs?filter[status]=planned_and_saved", terraform.workspace);
    assert_eq!(terraform.api.get(&path).await["meta"]["pagination"]["total-count"], 1);
    assert_eq!(retention::sweep(&world.plane.as_function(Function::Reconciler)).await.unwrap(), 0);

    assert_eq!(refusal(&terraform.act(&id, "apply").await), (409, "illegal-transition"));
    world.post(&format!("runs/{active}/cancel"), json!({})).await;
    assert!(terraform.is_workspace_free().await);

    assert_eq!(terraform.act(&id, "apply").await.0, StatusCode::ACCEPTED);
    assert!(!terraform.is_workspace_free().await);
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    executor.apply_done().await;
    assert_eq!(terraform.run(&id).await["status"], "applied");
}

#[tokio::test]
async fn a_saved_plan_of_an_excluded_author_awaits_another_user() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    world
        .post("approval-rules", json!({ "name": "four eyes", "risk_min": "no_op", "not_author": true }))
        .await;
    let id = terraform.planned(saved(), ADDS_ONE).await;

    assert_eq!(terraform.act(&id, "apply").await.0, StatusCode::ACCEPTED);
    assert_eq!(world.status(&id).await, "awaiting_approval");
    assert!(!terraform.is_workspace_free().await);
}

#[tokio::test]
async fn a_saved_plan_is_refused_after_a_change_of_settings_or_state_and_expires() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let id = terraform.planned(saved(), ADDS_ONE).await;

    world.run_sql("UPDATE workspaces SET version = version + 1").await;
    assert_eq!(refusal(&terraform.act(&id, "apply").await), (409, "illegal-transition"));
    world.move_state(7).await;
    assert_eq!(refusal(&terraform.act(&id, "apply").await), (409, "stale-plan"));
    assert!(terraform.is_workspace_free().await);

    world.plane.advance(world.plane.deps.limits.plan_age + Duration::from_secs(1)).await;
    assert_eq!(sweeps::expire_plans(&world.plane.as_function(Function::Reconciler)).await.unwrap(), 1);
    assert_eq!(terraform.run(&id).await["status"], "errored");
}

#[tokio::test]
async fn a_saved_plan_cannot_be_confirmed_where_uploads_are_only_planned() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    world.run_sql("UPDATE workspaces SET uploads = 'plan'").await;
    let id = terraform.planned(saved(), ADDS_ONE).await;

    assert_eq!(terraform.run(&id).await["actions"]["is-confirmable"], false);
    let log = terraform.log(&terraform.log_path("plans/plan", &id).await, 0).await;
    assert!(log.contains("The saved plan cannot be applied"), "{log}");
    assert_eq!(terraform.act(&id, "apply").await.0, StatusCode::CONFLICT);
}

#[tokio::test]
async fn a_run_whose_details_expired_is_still_served() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let id = terraform.planned(saved(), ADDS_ONE).await;
    assert_eq!(terraform.act(&id, "discard").await.0, StatusCode::ACCEPTED);
    world.run_sql("UPDATE executors SET status = 'stopped'").await;
    world.run_sql("UPDATE runs SET retained_since = plumbline_now() - interval '91 days'").await;
    terraform.planned(json!({}), NO_CHANGES).await;
    let before = terraform.run(&id).await;

    retention::sweep(&world.plane.as_function(Function::Reconciler)).await.unwrap();

    assert_eq!(terraform.run(&id).await["status"], before["status"]);
    let plan = terraform.api.get(&format!("/plans/plan-{id}")).await;
    assert_eq!(plan["data"]["attributes"]["resource-additions"], 1);
    let log = terraform.log(&terraform.log_path("plans/plan", &id).await, 0).await;
    assert!(log.contains("have expired") && log.ends_with('\u{3}'), "{log}");
    let download = terraform.api.call("GET", &format!("/plans/plan-{id}/json-output"), Value::Null).await;
    assert_eq!(refusal(&download), (404, "details-expired"));
}

#[tokio::test]
async fn a_saved_plan_can_be_rejected() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let id = terraform.planned(saved(), ADDS_ONE).await;

    assert_eq!(terraform.act(&id, "discard").await.0, StatusCode::ACCEPTED);
    assert_eq!(world.run(&id).await["status_reason"], "rejected");
    assert_eq!(terraform.act(&id, "apply").await.0, StatusCode::CONFLICT);
}
