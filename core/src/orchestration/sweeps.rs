//! What the reconciler does each minute. Every sweep is itself a claim, commits by itself, and is safe at any
//! parallelism.

use std::future::Future;
use std::time::{Duration, Instant};

use crate::Deps;
use crate::delivery::{modules, policies, repositories, runs, schedules};
use crate::identity::{api_keys, oidc_logins, presence, sessions};
use crate::orchestration::{estate, executors, leases};
use crate::platform::ports::Launcher;
use crate::platform::{audit, downloads, idempotency, rate_limits, rekeys, tasks};
use crate::provisioning::instances;
use crate::state_backend::{resources, tfstates};
use crate::targets::issuer_keys;

/// What became of one sweep.
#[derive(Clone, Debug)]
pub struct SweepReport {
    /// Which one.
    pub name: &'static str,
    /// How many rows it changed, or why it stopped.
    pub outcome: Result<usize, String>,
    /// How long it took.
    pub elapsed: Duration,
}

/// Runs every sweep, one after the other. One that fails does not keep the others from running: what it left is found
/// by the next tick. The order matters only for speed: fates are known before leases are judged, leases are judged
/// before unwanted executors are stopped.
#[plumbline_macros::boxed]
pub async fn run_all(deps: &Deps, launcher: &dyn Launcher) -> Vec<SweepReport> {
    vec![
        run("executors.adopt", executors::liveness::adopt_unrecorded(deps, launcher)).await,
        run("executors.fates", executors::liveness::refresh_fates(deps, launcher)).await,
        run("tasks.leases", leases::judge_silent(deps)).await,
        run("executors.stop", executors::liveness::stop_unwanted(deps, launcher)).await,
        // Before waiting ones are started: those of archived units are not.
        run("runs.archived", runs::sweeps::end_archived(deps)).await,
        run("runs.waiting", runs::sweeps::start_waiting(deps)).await,
        run("schedules.due", schedules::sweeps::start_due(deps)).await,
        run("repositories.due", repositories::sweeps::enqueue_due(deps)).await,
        run("repositories.dependencies", repositories::dependencies::sweep(deps)).await,
        run("modules.due", modules::sweeps::enqueue_due(deps)).await,
        run("runs.plan_expiry", runs::sweeps::expire_plans(deps)).await,
        run("instances.expiry", instances::sweeps::expire(deps)).await,
        run("instances.expiry_warnings", instances::sweeps::warn_of_expiry(deps)).await,
        run("instances.removals", instances::sweeps::resume_removals(deps)).await,
        run("instances.rollouts", instances::rollouts::advance(deps)).await,
        run("instances.releases", instances::releases::enqueue_due(deps)).await,
        run("tfstates.uploads", tfstates::service::sweep_uploads(deps)).await,
        run("resources.due", resources::sweeps::enqueue_due(deps)).await,
        run("policies.due", policies::sweeps::enqueue_due(deps)).await,
        run("audit.checkpoint", async { audit::service::checkpoint(deps).await.map(usize::from) }).await,
        run("sessions.retention", async { sessions::service::forget(deps).await.map(rows) }).await,
        run("oidc_logins.retention", async { oidc_logins::service::forget(deps).await.map(rows) }).await,
        run("issuer_keys.retention", async { issuer_keys::service::forget(deps).await.map(rows) }).await,
        run("presence.retention", async { presence::service::forget(deps).await.map(rows) }).await,
        run("rate_limits.retention", async { rate_limits::service::forget(deps).await.map(rows) }).await,
        run("api_keys.retention", async { api_keys::service::forget(deps).await.map(rows) }).await,
        run("idempotency.retention", async { idempotency::service::forget(deps).await.map(rows) }).await,
        run("deliveries.retention", async { repositories::sweeps::purge_deliveries(deps).await.map(rows) })
            .await,
        run("runs.values", runs::sweeps::forget_values(deps)).await,
        run("tasks.logins", tasks::sweeps::forget_logins(deps)).await,
        run("tasks.counters", tasks::sweeps::repair_counters(deps)).await,
        run("tasks.retention", tasks::sweeps::forget_finished(deps)).await,
        // After the checkpoint: it is signed with the new key before a job says that the old ones are not needed.
        run("rekeys.reseal", rekeys::sweeps::reseal(deps)).await,
        run("tfstates.retention", tfstates::service::sweep_versions(deps)).await,
        run("runs.retention", runs::retention::sweep(deps)).await,
        run("source_uploads.retention", crate::delivery::source_uploads::sweeps::expire(deps)).await,
        run("downloads.retention", downloads::service::sweep(deps)).await,
        run("modules.retention", modules::sweeps::delete_orphans(deps)).await,
        run("estate.samples", estate::sweeps::sample(deps)).await,
        run("estate.retention", async { estate::sweeps::purge(deps).await.map(rows) }).await,
        // Last: it moves the most bytes, and must not keep the others from running.
        run("runs.logs", runs::sweeps::compact_logs(deps)).await,
    ]
}

async fn run<E: std::error::Error>(
    name: &'static str,
    sweep: impl Future<Output = Result<usize, E>>,
) -> SweepReport {
    let began = Instant::now();
    // On the heap: the sweeps' futures are large, and there are many.
    let outcome = Box::pin(sweep).await.map_err(|error| error.to_string());
    let elapsed = began.elapsed();
    match &outcome {
        Ok(0) => {}
        Ok(touched) => tracing::info!(sweep.name = name, touched, ?elapsed, "sweep"),
        Err(error) => tracing::error!(sweep.name = name, error, ?elapsed, "sweep failed"),
    }
    SweepReport { name, outcome, elapsed }
}

fn rows(count: u64) -> usize {
    usize::try_from(count).unwrap_or(usize::MAX)
}
