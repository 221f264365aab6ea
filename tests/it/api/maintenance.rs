//! Pausing the installation and freezing a business unit.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::orchestration::leases;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::tasks::{self, TaskClass};
use plumbline_runtime::Function;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::plane::{ADMIN_EMAIL, TestPlane};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

/// A successful request of the superadmin in the unit `default`.
async fn as_root(plane: &TestPlane, method: &str, path: &str, body: Option<Value>) -> Value {
    let token = plane.admin_token().await;
    let (path, headers) = (format!("/api/v1/{path}"), [("x-business-unit", "default")]);
    let (status, _, answer) = plane.call_with(method, &path, token.as_str(), body, &headers).await;
    assert_eq!(status, StatusCode::OK, "{method} {path}: {answer}");
    answer
}

/// When the worker would ask to be woken for an executor's task.
async fn next_due(plane: &TestPlane) -> Option<Duration> {
    let worker = plane.as_function(Function::Worker);
    let conn = worker.db.conn().await.unwrap();
    tasks::service::next_due(&conn, TaskClass::Executor, &worker.limits).await.unwrap()
}

/// The first user must be the superadmin.
pub(super) async fn world() -> WorkspaceFixture {
    let plane = TestPlane::start().await;
    plane.admin_token().await;
    WorkspaceFixture::on(plane).await
}

#[tokio::test]
async fn a_pause_lets_executors_finish_and_launches_none_until_it_ends() {
    let world = world().await;
    let plane = &world.plane;
    world.trigger("plan").await;
    let executor = FakeExecutor::start(plane).await;

    let status = as_root(plane, "POST", "admin/pause", Some(json!({ "reason": "upgrade" }))).await;
    assert_eq!(status["paused"]["by"], ADMIN_EMAIL);
    assert_eq!(status["executors_running"], 1);
    let queued = world.trigger("plan").await;
    assert_eq!(executor.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    assert!(FakeExecutor::try_start(plane).await.is_none());
    assert_eq!(next_due(plane).await, None, "the worker does not wake itself for held tasks");
    assert_eq!(world.run(&queued).await["waiting"]["reason"], "the installation is paused: upgrade");
    let status = as_root(plane, "GET", "admin/status", None).await;
    assert_eq!((&status["executors_running"], &status["executors_queued"]), (&json!(0), &json!(1)));

    plane.advance(Duration::from_secs(20 * 60)).await;
    assert_eq!(leases::judge_silent(&plane.as_function(Function::Reconciler)).await.unwrap(), 0);
    assert_eq!(as_root(plane, "POST", "admin/resume", None).await["paused"], Value::Null);
    assert_eq!(world.run(&queued).await["waiting_code"], "worker");
    FakeExecutor::start(plane).await;
    assert_eq!(world.status(&queued).await, "running");
}

#[tokio::test]
async fn a_freeze_holds_an_approved_apply_and_lets_plans_run() {
    let world = world().await;
    let plane = &world.plane;
    let unit = as_root(plane, "PUT", "freeze", Some(json!({ "reason": "release" }))).await;
    assert_eq!((&unit["frozen"]["by"], &unit["frozen"]["reason"]), (&json!(ADMIN_EMAIL), &json!("release")));

    let apply = world.planned().await;
    let (status, approved) = world.post(&format!("approvals/{apply}/approve"), json!({})).await;
    assert_eq!(status, StatusCode::OK, "{approved}");
    assert_eq!(
        approved["waiting"]["reason"],
        format!("the business unit was frozen by {ADMIN_EMAIL}: release")
    );
    assert!(FakeExecutor::try_start(plane).await.is_none());
    assert_eq!(next_due(plane).await, None);
    let plan = world.trigger("plan").await;
    FakeExecutor::start(plane).await.plan(ADDS_ONE).await;
    assert_eq!(world.status(&plan).await, "planned", "a plan passes the held apply");

    assert_eq!(as_root(plane, "DELETE", "freeze", None).await["frozen"], Value::Null);
    assert_eq!(FakeExecutor::start(plane).await.begin_apply().await.0, StatusCode::NO_CONTENT);
}

#[tokio::test]
async fn a_freeze_holds_nothing_of_another_unit() {
    let world = world().await;
    let other = world.plane.member(world.plane.unit("other").await, Role::Admin).await;
    let body = json!({ "reason": "release" });
    let (status, _, unit) = world.plane.call("PUT", "/api/v1/freeze", other.as_str(), body).await;
    assert_eq!((status, &unit["slug"]), (StatusCode::OK, &json!("other")));

    let (id, _) = world.applying().await;
    assert_eq!(world.status(&id).await, "applying");
}

#[tokio::test]
async fn a_pause_and_a_freeze_need_a_reason() {
    let plane = TestPlane::start().await;
    let token = plane.admin_token().await;
    for (method, path) in [("POST", "/api/v1/admin/pause"), ("PUT", "/api/v1/freeze")] {
        for reason in [" ".to_owned(), "two\nlines".to_owned(), "x".repeat(501)] {
            let (body, headers) = (json!({ "reason": reason }), [("x-business-unit", "default")]);
            let answer = plane.call_with(method, path, token.as_str(), body, &headers).await;
            assert_eq!(answer.0, StatusCode::UNPROCESSABLE_ENTITY, "{path}: {}", answer.2);
        }
    }
}
