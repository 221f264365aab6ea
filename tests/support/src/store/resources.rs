//! Updating the resource index.

use plumbline_core::platform::tasks::{self, TaskClass, TaskKind};
use plumbline_core::state_backend::resources::{sweeps, tasks as index};
use plumbline_runtime::Function;
use serde_json::Value;

use super::state_client::Backend;

/// Sweeps as the reconciler, then indexes as the worker, until nothing is left. Returns what the tasks found.
pub async fn bring_up_to_date(backend: &Backend) -> Vec<Value> {
    sweeps::enqueue_due(&backend.plane.as_function(Function::Reconciler)).await.unwrap();
    index_queued(&backend.plane).await
}

/// Runs the queued index tasks, and returns their results.
pub async fn index_queued(plane: &crate::plane::TestPlane) -> Vec<Value> {
    let worker = plane.as_function(Function::Worker);
    let mut found = Vec::new();
    loop {
        let claimed =
            tasks::service::claim(&worker.db, TaskClass::Short, "worker", 5, &worker.limits).await.unwrap();
        if claimed.is_empty() {
            return found;
        }
        // A classification that an index requests stays claimed.
        for task in claimed.iter().filter(|task| task.kind == TaskKind::StateIndex) {
            let result = index::index(&worker, task).await.unwrap();
            let conn = worker.db.conn().await.unwrap();
            tasks::service::finish_together(&conn, &[(task, Some(&result))]).await.unwrap();
            found.push(result);
        }
    }
}
