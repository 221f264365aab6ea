//! The functions that serve no HTTP requests, in this process.

use anyhow::Context as _;
use async_trait::async_trait;
use plumbline_core::Deps;
use plumbline_core::orchestration::sweeps::Pace;
use plumbline_core::platform::ports::Launcher;
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use plumbline_drift::Watchdog;
use plumbline_outbound::TaskReference;
use plumbline_runtime::Function;
use plumbline_worker::Outbound;
use serde_json::Value;

use crate::Work;
use crate::watchdog::WatchdogService;

/// The worker, the reconciler, the drift function and `outbound`.
pub struct Background {
    worker: Deps,
    reconciler: Deps,
    pace: Pace,
    drift: Deps,
    watchdog: Option<Watchdog>,
    watchdog_service: Option<WatchdogService>,
    outbound: OwnOutbound,
    launcher: Box<dyn Launcher>,
}

impl Background {
    /// Each function gets the dependencies that `deps` returns for it.
    pub fn new(
        deps: impl Fn(Function) -> anyhow::Result<Deps>,
        launcher: Box<dyn Launcher>,
        watchdog: Option<Watchdog>,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            worker: deps(Function::Worker)?,
            reconciler: deps(Function::Reconciler)?,
            pace: Pace::default(),
            drift: deps(Function::Drift)?,
            watchdog,
            watchdog_service: None,
            outbound: OwnOutbound(deps(Function::Outbound)?),
            launcher,
        })
    }

    /// Leaves the watchdog's checks to `service` while that is watching.
    pub(crate) fn watched_by(self, service: WatchdogService) -> Self {
        Self { watchdog_service: Some(service), ..self }
    }
}

#[async_trait]
impl Work for Background {
    async fn work(&self) -> anyhow::Result<()> {
        let worked = plumbline_worker::handle(&self.worker, &*self.launcher, &self.outbound).await;
        worked.map(drop).context("the worker failed")
    }

    async fn sweep(&self) -> anyhow::Result<()> {
        // The reconciler logs what fails in it; the next tick tries again.
        let done =
            plumbline_reconciler::tick(&self.reconciler, &*self.launcher, &self.outbound, &self.pace).await;
        tracing::debug!(?done, "swept");
        Ok(())
    }

    async fn drift(&self) -> anyhow::Result<()> {
        let watchdog = match (&self.watchdog, &self.watchdog_service) {
            (Some(_), Some(service)) if service.is_watching().await => None,
            (watchdog, _) => watchdog.as_ref(),
        };
        // The function logs its own failures.
        plumbline_drift::handle(&self.drift, watchdog, chrono::Utc::now()).await;
        Ok(())
    }
}

/// Calls the `outbound` function in this process, with its own role.
struct OwnOutbound(Deps);

#[async_trait]
impl Outbound for OwnOutbound {
    async fn handle(&self, _deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
        let reference = TaskReference { task_id: task.lease.task_id, lease_token: task.lease.token };
        match plumbline_outbound::invoke(&self.0, reference).await {
            Ok(answer) => answer.into(),
            Err(error) => Err(FailedAttempt::Retry(error.to_string())),
        }
    }
}
