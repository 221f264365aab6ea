//! Launching warm executors.

use std::sync::Arc;

use http::{Method, StatusCode};
use plumbline_core::Deps;
use plumbline_core::orchestration::executors::service::prepare_launch;
use plumbline_core::orchestration::executors::warm;
use plumbline_core::platform::limits::Limits;
use plumbline_core::platform::ports::LaunchRequest;
use plumbline_core::platform::tasks::{self, ClaimedTask, TaskClass};
use plumbline_runtime::Function;
use serde_json::Value;

use super::fake_launcher::FakeLauncher;
use crate::executors::send;
use crate::plane::TestPlane;

/// Like `prepare_on`, but an eligible task gets a warm executor.
pub async fn prepare_warm(plane: &TestPlane) -> Option<(ClaimedTask, LaunchRequest)> {
    let (launcher, worker) = (FakeLauncher::default(), deps(plane, Function::Worker, 1));
    let claimed = tasks::service::claim(&worker.db, TaskClass::Executor, "test", 1, &worker.limits).await;
    let task = claimed.unwrap().pop()?;
    let waiting = launch_one(plane).await;
    poll(plane, &waiting.ticket).await;
    let (task_id, lease_token) = (task.lease.task_id, task.lease.token);
    let launch = match warm::bind(&worker, &launcher, &task).await.unwrap() {
        Some((executor_id, _)) => LaunchRequest { executor_id, task_id, lease_token, ..waiting },
        None => prepare_launch(&worker, &task, "local").await.unwrap(),
    };
    Some((task, launch))
}

/// Replaces all warm executors with a new one.
pub async fn launch_one(plane: &TestPlane) -> LaunchRequest {
    let launcher = FakeLauncher::default();
    warm::sweep(&deps(plane, Function::Reconciler, 0), &launcher).await.unwrap();
    warm::replenish(&deps(plane, Function::Worker, 1), &launcher).await.unwrap();
    launcher.requests().remove(0)
}

pub fn deps(plane: &TestPlane, function: Function, count: u8) -> Deps {
    let mut deps = plane.as_function(function);
    Arc::make_mut(&mut deps.overrides).warm_executors = count;
    deps.limits = Limits { launches_per_second: 1e6, ..(*deps.limits).clone() }.into();
    deps
}

pub async fn poll(plane: &TestPlane, ticket: &str) -> (StatusCode, Value) {
    send(plane, Method::POST, "/executor/v1/warm/poll", Some(ticket), "application/json", Vec::new()).await
}
