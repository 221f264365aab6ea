//! Drives the real `webhooks`, `worker`, `outbound` and `reconciler` functions, each with its own database role.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use http::{Request, StatusCode};
use plumbline_core::Deps;
use plumbline_core::delivery::{pull_requests, repositories, repository_syncs};
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::limits::Limits;
use plumbline_core::platform::tasks::{self, ClaimedTask, FailedAttempt, TaskClass, TaskKind};
use plumbline_runtime::Function;
use plumbline_test_support::forges::Host as _;
use plumbline_test_support::forges::hosted::Delivery;
use plumbline_test_support::git_flow::functions::OutboundFunction;
use plumbline_test_support::plane::read;
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::run_sweeps;
use serde_json::Value;

use super::harness::{Flow, SECRET};

/// Longer than the slowest polling period and than a lease.
pub const POLL_PERIOD: Duration = Duration::from_secs(601);

impl Flow {
    /// Takes the deliveries that the forge has not sent yet.
    pub fn outbox(&self) -> Vec<Delivery> {
        self.forge.deliveries(SECRET)
    }

    pub async fn deliver(&self, deliveries: &[Delivery]) {
        for delivery in deliveries {
            let path = format!("/api/v1/webhooks/{}/default", self.forge.kind());
            let mut request = Request::post(path).body(Body::from(delivery.body.clone())).unwrap();
            request.headers_mut().clone_from(&delivery.headers);
            let (status, _, receipt) = read(self.plane.send(request).await).await;
            assert_eq!(status, StatusCode::ACCEPTED, "{receipt}");
        }
    }

    /// Runs the short tasks that are due, one at a time so that their order is reproducible.
    pub async fn work(&self) {
        let held =
            self.count("SELECT count(*) FROM tasks WHERE class = 'short' AND status = 'running'").await;
        let worker = self.worker(i32::try_from(held).unwrap() + 1);
        let outbound = OutboundFunction(self.plane.as_function(Function::Outbound));
        let launcher = FakeLauncher::default();
        // On a slow machine, one invocation can reach its time limit.
        while Box::pin(plumbline_worker::handle(&worker, &launcher, &outbound)).await.unwrap().short_tasks > 0
        {
        }
    }

    /// Handles every delivery, but starts no executor.
    pub async fn receive(&self) {
        self.deliver(&self.outbox()).await;
        self.work().await;
    }

    /// Runs tasks of both classes until none is due. An apply that waits for a sync gets another attempt after it.
    pub async fn drain(&self) {
        const AWAITING_SYNC: &str = "
            UPDATE tasks SET run_after = plumbline_now() WHERE kind = 'run_apply' AND run_after > plumbline_now()
            AND subject_id IN (SELECT id FROM runs WHERE sync_requested_at IS NOT NULL)";
        for _ in 0..3 {
            self.drain_due().await;
            if self.plane.db().conn().await.unwrap().execute(AWAITING_SYNC, &[]).await.unwrap() == 0 {
                return;
            }
        }
    }

    async fn drain_due(&self) {
        self.work().await;
        while self.execute().await {
            while self.execute().await {}
            self.work().await;
        }
    }

    /// Handles every delivery and all that follows from it. No task may fail.
    pub async fn settle(&self) {
        self.deliver(&self.outbox()).await;
        self.drain().await;
        self.assert_idle().await;
    }

    /// Lets the reconciler poll and handles all that follows from it. Sends no delivery, and no task may fail.
    pub async fn poll(&self) {
        self.sweep_after(POLL_PERIOD).await;
        self.drain().await;
        self.assert_idle().await;
    }

    pub async fn sweep_after(&self, time: Duration) {
        self.plane.advance(time).await;
        let reconciler = self.plane.as_function(Function::Reconciler);
        for report in run_sweeps(&reconciler, &FakeLauncher::default()).await {
            assert!(report.outcome.is_ok(), "{report:?}");
        }
    }

    /// Claims one short task, as a worker that the test plays step by step.
    pub async fn claim(&self) -> Option<ClaimedTask> {
        let worker = self.worker(i32::MAX);
        tasks::service::claim(&worker.db, TaskClass::Short, "test", 1, &worker.limits).await.unwrap().pop()
    }

    /// The part of a claimed task that runs in `outbound`.
    pub async fn observe(&self, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
        Box::pin(plumbline_outbound::handle(&self.plane.as_function(Function::Outbound), task)).await
    }

    /// The part of a claimed sync that runs in the worker.
    pub async fn complete(
        &self,
        task: &ClaimedTask,
        observed: Value,
    ) -> Result<(), repositories::RepositoryError> {
        let worker = self.plane.as_function(Function::Worker);
        if task.kind == TaskKind::RepositorySync {
            Box::pin(repository_syncs::sync::complete(&worker, task, observed)).await
        } else {
            Box::pin(pull_requests::sync::complete(&worker, task, observed)).await
        }
    }

    /// Asserts that no short task is left, and shows why those that are have failed.
    pub async fn assert_idle(&self) {
        const LEFT: &str =
            "SELECT concat_ws(': ', kind, status, last_error) FROM tasks WHERE class = 'short'";
        let rows = self.plane.db().conn().await.unwrap().query(LEFT, &[]).await.unwrap();
        let left = Vec::from_iter(rows.iter().map(|row| row.get::<_, String>(0)));
        assert!(left.is_empty(), "{left:#?}");
    }

    /// A worker that leaves executor tasks to [`Self::execute`].
    fn worker(&self, unit_short_tasks_max: i32) -> Deps {
        let deps = self.plane.as_function(Function::Worker);
        let limits = Limits { unit_executors_max: 0, unit_short_tasks_max, ..(*deps.limits).clone() };
        Deps { limits: Arc::new(limits), ..deps }
    }
}
