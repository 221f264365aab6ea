//! The worker: claims tasks until there is nothing to claim, launches executors, and hands short tasks to `outbound`.
//!
//! It may not call an address that a tenant chose. Short tasks that read tenants' states and call nobody it does itself. The wake-up's content is ignored: what to do stands in the database.

mod executors;
#[cfg(feature = "aws")]
mod invoked;
pub mod launcher;
mod short;

use std::time::{Duration, Instant};

use async_trait::async_trait;
#[cfg(feature = "aws")]
pub use invoked::InvokedOutbound;
use plumbline_core::Deps;
use plumbline_core::platform::access::TraceParent;
use plumbline_core::platform::business_units;
use plumbline_core::platform::db::{self, DbError};
use plumbline_core::platform::ports::Launcher;
use plumbline_core::platform::tasks::{self, ClaimedTask, FailedAttempt, TaskClass};
use plumbline_core::provisioning::instances;
use serde_json::Value;
use tracing::Span;

/// How long one call goes on claiming. Below a function's timeout, so that what it claimed last is launched, too.
const CLAIMING_MAX: Duration = Duration::from_secs(45);

/// Runs short tasks. Implementations: a call of the `outbound` function, the same in one process for the emulator, a fake
/// in tests.
#[async_trait]
pub trait Outbound: Send + Sync {
    /// Does the work of one short task. Dropped when the attempt is over for others.
    async fn handle(&self, deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt>;
}

/// What one call did.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Worked {
    /// Executors launched.
    pub launched: usize,
    /// Short tasks run to an end, good or bad.
    pub short_tasks: usize,
}

/// Claims and works until there is nothing to claim. Safe to be called concurrently and for nothing.
#[plumbline_macros::boxed]
pub async fn handle(
    deps: &Deps,
    launcher: &dyn Launcher,
    outbound: &dyn Outbound,
) -> Result<Worked, DbError> {
    db::invocation(work(deps, launcher, outbound)).await
}

async fn work(deps: &Deps, launcher: &dyn Launcher, outbound: &dyn Outbound) -> Result<Worked, DbError> {
    let name = ["worker-", &uuid::Uuid::now_v7().simple().to_string()].concat();
    let deadline = Instant::now() + CLAIMING_MAX;
    let (launched, short_tasks) = tokio::join!(
        executors::launch_due(deps, launcher, &name, deadline),
        short::run_due(deps, outbound, &name, deadline),
    );
    let worked = Worked { launched: launched?, short_tasks: short_tasks? };
    wake_when_due(deps).await?;
    if worked != Worked::default() {
        tracing::info!(worked.launched, worked.short_tasks, "worker processed tasks");
    }
    Ok(worked)
}

/// The slug of the one unit that a claimed batch is of. Only the log wants it: without it the tasks are done all the same.
async fn slug_of(deps: &Deps, batch: &[ClaimedTask]) -> Option<String> {
    let unit = batch.first()?.business_unit_id;
    let found = async { business_units::service::find_slug(&deps.db.conn().await?, unit).await };
    found
        .await
        .inspect_err(
            |error| tracing::warn!(business_unit.id = %unit, %error, "failed to read the unit's slug"),
        )
        .ok()?
}

/// Binds a task to every line that is logged for it, in the trace of whoever asked.
fn span_of(task: &ClaimedTask, slug: Option<&str>) -> Span {
    let span = tracing::info_span!(
        "task",
        otel.name = format_args!("claim {}", task.kind.as_str()),
        task.id = %task.lease.task_id,
        task.kind = task.kind.as_str(),
        task.attempt = task.attempts,
        business_unit.id = %task.business_unit_id,
        business_unit.slug = slug,
        instance.id = instances::tasks::operation_of(task.kind).map(|_| display(task.subject_id)),
    );
    plumbline_telemetry::follow(span, task.traceparent.as_ref().map(TraceParent::as_str))
}

/// Asks to be woken when the next task is due: retries, delays and rationed launches need no polling.
async fn wake_when_due(deps: &Deps) -> Result<(), DbError> {
    let conn = deps.db.conn().await?;
    let mut next: Option<Duration> = None;
    for class in [TaskClass::Executor, TaskClass::Short] {
        if let Some(due) = tasks::service::next_due(&conn, class, &deps.limits).await? {
            next = Some(next.map_or(due, |known| known.min(due)));
        }
    }
    drop(conn);
    // The sweep comes by before what is due later. Without this every worker that ends while a message waits for a dead
    // channel would ask for one more, and each of those for another.
    if let Some(delay) = next.filter(|delay| *delay <= deps.limits.sweep_period) {
        // What is due now could not be claimed now (launches are rationed, rows are locked): never spin on it.
        deps.waker.wake(delay.max(Duration::from_secs(1))).await;
    }
    Ok(())
}
