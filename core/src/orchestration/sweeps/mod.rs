//! What the reconciler does each minute. Every sweep is itself a claim, commits by itself, and is safe at any
//! parallelism.

mod failures;
mod store;

use std::future::Future;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use futures::future::BoxFuture;

use self::failures::RETRY_LATER;
pub use self::failures::count_failures;
pub(crate) use self::failures::{Failures, RETRY_SOON};
pub(crate) use self::store::{Failure, oldest_failures};
use crate::Deps;
use crate::delivery::{modules, policies, pull_requests, repositories, runs, schedules};
use crate::identity::{api_keys, oidc_logins, presence, sessions, users};
use crate::orchestration::{estate, executors, leases};
use crate::platform::ports::Launcher;
use crate::platform::sweep_failures::describe;
use crate::platform::{audit, downloads, idempotency, rate_limits, rekeys, tasks};
use crate::provisioning::instances;
use crate::state_backend::{resources, tfstates};
use crate::targets::cloud_accounts::aws;
use crate::targets::{issuer_keys, objects};

/// What became of one sweep.
#[derive(Clone, Debug)]
pub struct SweepReport {
    /// Which one.
    pub name: &'static str,
    /// How many rows it changed, or an error if it stopped or any of its items is failing.
    pub outcome: Result<usize, String>,
    /// How long it took.
    pub elapsed: Duration,
}

/// Runs the sweeps one after the other, and the retention sweeps only if they are due. A failed sweep does not stop the
/// others: the next tick finds what it left. The order matters only for speed: executors' statuses are read before
/// leases are evaluated, and leases before unwanted executors are stopped.
#[plumbline_macros::boxed]
pub async fn run_due(deps: &Deps, launcher: &dyn Launcher, pace: &Pace) -> Vec<SweepReport> {
    let is_retention_due = pace.claim_retention(Instant::now());
    let failures = Failures::load(deps).await.unwrap_or_else(Failures::unreadable);
    let mut reports = Vec::new();
    for sweep in all(deps, launcher) {
        if is_retention_due || !sweep.is_retention {
            reports.push(run(deps, &failures, sweep).await);
        }
    }
    reports
}

/// Every sweep with its name, not yet started, so that a benchmark can measure each.
#[cfg(feature = "testing")]
pub fn each<'a>(deps: &'a Deps, launcher: &'a dyn Launcher) -> Vec<(&'static str, Work<'a>)> {
    all(deps, launcher).into_iter().map(|sweep| (sweep.name, sweep.work)).collect()
}

/// Records when a process last ran the retention sweeps. They have no deadline, so a reconciler that ticks
/// every second still runs them only about once a minute.
#[derive(Debug, Default)]
pub struct Pace {
    retention_at: Mutex<Option<Instant>>,
}

impl Pace {
    /// Less than a minute, so that a reconciler that ticks once a minute skips nothing when a tick is early.
    const RETENTION_INTERVAL: Duration = Duration::from_secs(50);

    fn claim_retention(&self, now: Instant) -> bool {
        let mut last = self.retention_at.lock().unwrap_or_else(PoisonError::into_inner);
        let is_due = last.is_none_or(|last| now.duration_since(last) >= Self::RETENTION_INTERVAL);
        if is_due {
            *last = Some(now);
        }
        is_due
    }
}

/// A sweep that has not started.
struct Sweep<'a> {
    name: &'static str,
    is_retention: bool,
    /// The longest wait before a failing item is retried.
    wait_max: Duration,
    work: Work<'a>,
}

type Work<'a> = BoxFuture<'a, Result<usize, String>>;

fn all<'a>(deps: &'a Deps, launcher: &'a dyn Launcher) -> Vec<Sweep<'a>> {
    vec![
        sweep("executors.adopt", executors::liveness::adopt_unrecorded(deps, launcher)),
        sweep("executors.fates", executors::liveness::refresh_fates(deps, launcher)),
        sweep("tasks.leases", leases::judge_silent(deps)),
        sweep("workspaces.lost_states", super::failovers::sweep(deps)),
        sweep("executors.stop", executors::liveness::stop_unwanted(deps, launcher)),
        retention("agents.gone", executors::agents::end_abandoned(deps)),
        retention("agents.offline", executors::agents::report_unserved(deps)),
        retention("agents.retention", async { executors::agents::purge(deps).await.map(rows) }),
        sweep("executors.warm", executors::warm::sweep(deps, launcher)),
        // Before waiting ones are started: those of archived units are not.
        sweep("runs.archived", runs::sweeps::end_archived(deps)),
        sweep("runs.waiting", runs::sweeps::start_waiting(deps)),
        sweep("schedules.due", schedules::sweeps::start_due(deps)),
        sweep("repositories.due", repositories::sweeps::enqueue_due(deps)),
        sweep("pull_requests.outdated", pull_requests::replans::sweep(deps)),
        sweep("pull_requests.removed", pull_requests::merge::archive::sweep(deps)),
        sweep("repositories.dependencies", repositories::dependencies::sweep(deps)),
        sweep("modules.due", modules::sweeps::enqueue_due(deps)),
        sweep("runs.plan_expiry", runs::sweeps::expire_plans(deps)),
        sweep("runs.windows", runs::service::windows::reschedule_held(deps)),
        sweep("instances.expiry", instances::sweeps::expire(deps)),
        sweep("instances.expiry_warnings", instances::sweeps::warn_of_expiry(deps)),
        sweep("instances.removals", instances::sweeps::resume_removals(deps)),
        sweep("instances.rollouts", instances::rollouts::advance(deps)),
        sweep("instances.outputs", instances::outputs::sweep(deps)),
        sweep("instances.releases", instances::releases::enqueue_due(deps)),
        sweep("tfstates.uploads", tfstates::service::settle_uploads(deps)),
        sweep("tfstates.names", tfstates::service::write_names(deps)),
        sweep("resources.due", resources::sweeps::enqueue_due(deps)),
        sweep("prices.due", crate::delivery::prices::downloads::enqueue_due(deps)),
        sweep("policies.due", policies::sweeps::enqueue_due(deps)),
        sweep("audit.checkpoint", async { audit::service::checkpoint(deps).await.map(usize::from) }),
        retention("users.suspensions", users::sign_ons::suspend_absent(deps)),
        retention("sessions.retention", async { sessions::service::forget(deps).await.map(rows) }),
        retention("oidc_logins.retention", async { oidc_logins::service::forget(deps).await.map(rows) }),
        retention("aws_logins.retention", async { aws::logins::delete_expired_keys(deps).await.map(rows) }),
        retention("issuer_keys.retention", async { issuer_keys::service::forget(deps).await.map(rows) }),
        retention("presence.retention", async { presence::service::forget(deps).await.map(rows) }),
        retention("rate_limits.retention", async { rate_limits::service::forget(deps).await.map(rows) }),
        retention("api_keys.retention", async { api_keys::service::forget(deps).await.map(rows) }),
        retention("idempotency.retention", async { idempotency::service::forget(deps).await.map(rows) }),
        retention("deliveries.retention", async {
            repositories::sweeps::purge_deliveries(deps).await.map(rows)
        }),
        sweep("runs.values", runs::sweeps::forget_values(deps)),
        sweep("tasks.logins", tasks::sweeps::forget_logins(deps)),
        sweep("tasks.counters", tasks::sweeps::repair_counters(deps)),
        retention("tasks.retention", tasks::sweeps::forget_finished(deps)),
        // After the checkpoint: it is signed with the new key before a job says that the old ones are not needed.
        sweep("rekeys.reseal", rekeys::sweeps::reseal(deps)),
        retention("tfstates.retention", tfstates::service::expire_versions(deps)),
        retention("state_checks.retention", crate::delivery::state_checks::service::sweep(deps)),
        retention("rehearsals.retention", crate::delivery::rehearsals::service::expire(deps)),
        retention("runs.retention", runs::retention::delete_rows(deps)),
        retention("source_uploads.retention", crate::delivery::source_uploads::sweeps::expire(deps)),
        retention("runs.compression", runs::compression::sweep(deps)),
        retention("downloads.retention", downloads::service::sweep(deps)),
        retention("modules.retention", modules::sweeps::delete_orphans(deps)),
        retention("secret_copies.retention", runs::sweeps::purge_copies(deps)),
        // After the sweeps that delete the objects' rows.
        retention("objects.retention", objects::sweep(deps)),
        sweep("evidence.refresh", crate::delivery::evidence::refresh(deps)),
        sweep("estate.samples", estate::sweeps::sample(deps)),
        retention("estate.retention", async { estate::sweeps::purge(deps).await.map(rows) }),
        // Last: it moves the most bytes, and must not keep the others from running.
        Sweep { wait_max: RETRY_LATER, ..sweep("runs.logs", runs::sweeps::compact_logs(deps)) },
    ]
}

fn sweep<'a, E: std::error::Error>(
    name: &'static str,
    work: impl Future<Output = Result<usize, E>> + Send + 'a,
) -> Sweep<'a> {
    let work = Box::pin(async { work.await.map_err(|error| describe(&error)) });
    Sweep { name, is_retention: false, wait_max: RETRY_SOON, work }
}

fn retention<'a, E: std::error::Error>(
    name: &'static str,
    work: impl Future<Output = Result<usize, E>> + Send + 'a,
) -> Sweep<'a> {
    Sweep { is_retention: true, wait_max: RETRY_LATER, ..sweep(name, work) }
}

async fn run(deps: &Deps, failures: &Failures, sweep: Sweep<'_>) -> SweepReport {
    let Sweep { name, wait_max, work, .. } = sweep;
    let began = Instant::now();
    let (mut outcome, pass) = failures.begin(name).run(work).await;
    let elapsed = began.elapsed();
    if let Ok(touched @ 1..) = outcome {
        tracing::info!(sweep.name = name, touched, ?elapsed, "sweep");
    }
    let (error, failing) = (outcome.clone().err(), pass.failing());
    // Items that wait for a retry count too: on AWS, the alarm stays on only while invocations fail.
    if error.is_none() && failing > 0 {
        let first = pass.failed.first_key_value().map(|(item, error)| format!("; {item}: {error}"));
        outcome = Err(format!("failing items: {failing}{}", first.unwrap_or_default()));
    }
    failures.end(deps, name, wait_max, pass, error).await;
    SweepReport { name, outcome, elapsed }
}

fn rows(count: u64) -> usize {
    usize::try_from(count).unwrap_or(usize::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn retention_is_due_at_the_first_tick_and_then_once_a_minute() {
        let (pace, start) = (Pace::default(), Instant::now());
        let ticks = [0, 1, 30, 59, 60, 90, 118].into_iter();
        let due = ticks.filter(|second| pace.claim_retention(start + Duration::from_secs(*second)));
        assert_eq!(Vec::from_iter(due), [0, 59, 118]);
    }
}
