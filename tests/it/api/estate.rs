//! The estate's dependency graph and trends.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_runtime::Function;
use plumbline_test_support::executors::{FakeExecutor, NO_CHANGES};
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::run_sweeps;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

/// Runs the reconciler's sweeps, and returns how many units were sampled and how many samples were purged.
pub(super) async fn sweep(plane: &TestPlane) -> [usize; 2] {
    let reconciler = plane.as_function(Function::Reconciler);
    let reports = run_sweeps(&reconciler, &FakeLauncher::default()).await;
    ["estate.samples", "estate.retention"]
        .map(|name| reports.iter().find(|report| report.name == name).unwrap().outcome.clone().unwrap())
}

/// Moves the clock to the next full hour, so that the day does not end during the test.
pub(super) async fn avoid_midnight(plane: &TestPlane) {
    let elapsed_seconds = chrono::Utc::now().timestamp().unsigned_abs() % 3600;
    plane.advance(Duration::from_secs(3600 - elapsed_seconds)).await;
}

/// One field of each item.
fn column(items: &Value, field: &str) -> Value {
    items.as_array().unwrap().iter().map(|item| item[field].clone()).collect()
}

#[tokio::test]
async fn the_graph_links_workspaces_by_order_and_by_shared_outputs() {
    let world = WorkspaceFixture::new().await;
    let net = &world.workspace;
    let app = world.add_workspace(json!({ "name": "app", "environment": "prod" })).await;
    let dns = world.add_workspace(json!({ "name": "dns" })).await;
    for (method, path, body) in [
        ("PATCH", format!("{app}/git"), json!({ "depends_on": [net] })),
        ("PUT", format!("{net}/state-consumers"), json!({ "workspace_ids": [app, dns] })),
    ] {
        let path = format!("/api/v1/workspaces/{path}");
        let (status, _, answer) = world.plane.call(method, &path, world.token.as_str(), body).await;
        assert_eq!(status, StatusCode::OK, "{answer}");
    }
    world.run_sql("UPDATE workspaces SET drift_status = 'drifted' WHERE name = 'net'").await;

    let graph = world.read_as(&world.token, "estate/graph").await;
    assert_eq!(column(&graph["nodes"], "name"), json!(["net", "app", "dns"]));
    let statuses = column(&column(&graph["nodes"], "health"), "status");
    assert_eq!(statuses, json!(["attention", "not_checked", "not_checked"]));
    assert_eq!(
        graph["edges"],
        json!([{ "from": app, "to": net, "is_ordered": true }, { "from": dns, "to": net, "is_ordered": false }])
    );
    let focus = format!("workspace_id={app}");
    for (query, names, omitted) in [
        (focus.as_str(), json!(["app", "net"]), json!([0, 1])),
        ("environment=prod", json!(["app"]), json!([1])),
        ("health=attention", json!(["net"]), json!([2])),
    ] {
        let nodes = &world.read_as(&world.token, &format!("estate/graph?{query}")).await["nodes"];
        assert_eq!((column(nodes, "name"), column(nodes, "omitted_edges")), (names, omitted), "{query}");
    }

    let key = world.scoped_key(&app).await;
    let scoped = world.read_as(&key, "estate/graph").await;
    let seen = json!([column(&scoped["nodes"], "omitted_edges"), scoped["edges"], scoped["matching"]]);
    assert_eq!(seen, json!([[0], [], 1]));
    let stranger = world.plane.member(world.plane.unit("other").await, Role::Admin).await;
    for token in [key, stranger] {
        let path = format!("/api/v1/estate/graph?workspace_id={net}");
        assert_eq!(world.plane.call("GET", &path, token.as_str(), None).await.0, StatusCode::NOT_FOUND);
    }
}

#[tokio::test]
async fn trends_count_failures_and_keep_automatic_approvals_out_of_the_times() {
    let world = WorkspaceFixture::new().await;
    avoid_midnight(&world.plane).await;
    world.trigger("plan").await;
    FakeExecutor::start(&world.plane).await.fail("permanent", "broken").await;
    let rejected = world.planned().await;
    assert_eq!(world.post(&format!("approvals/{rejected}/reject"), json!({})).await.0, StatusCode::OK);
    let (_, executor) = world.applying().await;
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    let (_, executor) = world.applying().await;
    executor.fail("permanent", "broken").await;
    let idle = world.add_workspace(json!({})).await;
    let empty = json!({ "workspace_id": idle, "command": "apply", "auto_approve_if_no_changes": true });
    assert_eq!(world.post("runs", empty).await.0, StatusCode::CREATED);
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(NO_CHANGES).await.0, StatusCode::NO_CONTENT);
    world
        .run_sql(
            "UPDATE runs SET planned_at = approved_at - interval '10 minutes' WHERE status = 'applied';
             UPDATE runs SET planned_at = approved_at - interval '1 hour' WHERE status = 'failed' AND approved_at IS NOT NULL",
        )
        .await;

    let trends = world.read_as(&world.token, "estate/trends?days=2").await;

    let runs = json!({ "succeeded": 1, "failed_plans": 1, "failed_applies": 1 });
    assert_eq!(column(&trends["days"], "runs"), json!([null, runs]));
    let approvals = json!({ "by_users": 2, "automatic": 1, "median_seconds": 600, "p90_seconds": 3600 });
    assert_eq!(column(&trends["days"], "approvals"), json!([null, approvals]));
    assert_eq!(trends["approvals"], approvals);

    let stranger = world.plane.member(world.plane.unit("other").await, Role::Admin).await;
    let other = world.read_as(&stranger, "estate/trends?days=1").await;
    for field in ["runs", "approvals", "drift", "coverage"] {
        assert_eq!(column(&other["days"], field), json!([null]), "{field}");
    }
    for days in [0, 91] {
        let (status, _) = world.get(&format!("estate/trends?days={days}")).await;
        assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY);
    }
}

#[tokio::test]
async fn the_trends_of_a_finished_day_no_longer_read_its_runs() {
    const AGE: &str = "
        UPDATE runs SET planned_at = approved_at - interval '49 hours', approved_at = approved_at - interval '48 hours',
            completed_at = completed_at - interval '48 hours'";
    let world = WorkspaceFixture::new().await;
    avoid_midnight(&world.plane).await;
    let (_, executor) = world.applying().await;
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    world.run_sql(AGE).await;

    sweep(&world.plane).await;
    world.run_sql("UPDATE runs SET status = 'failed', planned_at = approved_at").await;
    let trends = world.read_as(&world.token, "estate/trends?days=3").await;

    let runs = json!({ "succeeded": 1, "failed_plans": 0, "failed_applies": 0 });
    assert_eq!(column(&trends["days"], "runs"), json!([runs, null, null]));
    let approvals = json!({ "by_users": 1, "automatic": 0, "median_seconds": 3600, "p90_seconds": 3600 });
    assert_eq!(trends["approvals"], approvals);
}

#[tokio::test]
async fn a_day_keeps_its_last_sample_until_it_is_purged_and_a_day_without_one_is_a_gap() {
    let world = WorkspaceFixture::new().await;
    avoid_midnight(&world.plane).await;
    assert_eq!([sweep(&world.plane).await, sweep(&world.plane).await], [[1, 0], [0, 0]]);
    world
        .run_sql(
            "UPDATE workspaces SET drift_status = 'drifted';
             UPDATE estate_samples SET sampled_at = sampled_at - interval '1 hour'",
        )
        .await;
    assert_eq!(sweep(&world.plane).await, [1, 0]);
    world
        .run_sql("UPDATE estate_samples SET day = day - 2; UPDATE workspaces SET drift_status = 'unknown'")
        .await;

    let days = &world.read_as(&world.token, "estate/trends?days=3").await["days"];

    let drift = |drifted: u8| json!({ "drifted": drifted, "no_drift": 0, "not_checked": 1 - drifted });
    assert_eq!(column(days, "drift"), json!([drift(1), null, drift(0)]));
    assert_eq!(column(days, "coverage"), json!([null, null, null]));
    world.run_sql("UPDATE estate_samples SET day = day - 87").await;
    assert_eq!(sweep(&world.plane).await, [1, 0]);
    world.run_sql("UPDATE estate_samples SET day = day - 1").await;
    assert_eq!(sweep(&world.plane).await, [1, 1]);
}
