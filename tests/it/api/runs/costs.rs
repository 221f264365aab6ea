//! A run's cost estimate: totals for everybody, resources for those who read logs.

use plumbline_core::delivery::runs::pipeline::names;

use super::*;

#[tokio::test]
async fn viewers_get_the_totals_and_operators_the_resources_too() {
    let world = WorkspaceFixture::new().await;
    let id = world.trigger("plan").await;
    FakeExecutor::start(&world.plane).await.estimate_costs().await;
    let viewer = world.plane.user(Role::Viewer).await;
    let as_viewer = async |path: &str| world.plane.call("GET", path, viewer.as_str(), None).await.2;

    let totals = json!({ "currency": "USD", "monthly_before": 10.0, "monthly_after": 2.5, "monthly_change": -7.5,
                         "source": "a price catalog", "unpriced": 1 });
    assert_eq!(as_viewer(&format!("/api/v1/runs/{id}/costs")).await, totals);
    let listed = as_viewer("/api/v1/runs").await;
    assert_eq!(
        listed["items"][0]["cost_change"],
        json!({ "monthly": -7.5, "currency": "USD", "unpriced": 1 })
    );

    let (_, costs) = world.get(&format!("runs/{id}/costs")).await;
    let (priced, unpriced) = (&costs["resources"][0], &costs["resources"][1]);
    assert_eq!((&priced["address"], &priced["monthly_change"]), (&json!("aws_instance.web"), &json!(-7.5)));
    assert_eq!((&unpriced["monthly_change"], &unpriced["reason"]), (&Value::Null, &json!("no price")));
}

#[tokio::test]
async fn a_run_without_a_readable_estimate_has_no_costs() {
    let world = WorkspaceFixture::new().await;
    let id = world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    let report = json!({ "status": "succeeded", "summary": { "currency": "USD", "delta": "NaN" } });
    assert_eq!(executor.step(executor.position(names::COST), report).await.0, StatusCode::NO_CONTENT);

    assert_eq!(world.run(&id).await["cost_change"], Value::Null);
    assert_eq!(world.get(&format!("runs/{id}/costs")).await.0, StatusCode::NOT_FOUND);
}
