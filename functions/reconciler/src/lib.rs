//! The reconciler: runs every sweep, then the claim routine. It does not assume that it is alone.

use plumbline_core::Deps;
use plumbline_core::orchestration::sweeps::{self, Pace, SweepReport};
use plumbline_core::platform::db;
use plumbline_core::platform::ports::Launcher;
use plumbline_worker::{Outbound, Worked};

/// What one tick did.
#[derive(Clone, Debug)]
pub struct Reconciled {
    /// Each sweep.
    pub sweeps: Vec<SweepReport>,
    /// The claim routine; an error if the database was away.
    pub worked: Result<Worked, String>,
}

/// One tick. What fails is logged and found again by the next tick.
pub async fn handle(deps: &Deps, launcher: &dyn Launcher, outbound: &dyn Outbound) -> Reconciled {
    tick(deps, launcher, outbound, &Pace::default()).await
}

/// [`handle`] for a process that ticks repeatedly: it runs only the sweeps that are due.
pub async fn tick(deps: &Deps, launcher: &dyn Launcher, outbound: &dyn Outbound, pace: &Pace) -> Reconciled {
    let sweeps = db::invocation(sweeps::run_due(deps, launcher, pace)).await;
    let worked = plumbline_worker::handle(deps, launcher, outbound).await.map_err(|error| {
        tracing::error!(%error, "failed to claim tasks");
        error.to_string()
    });
    Reconciled { sweeps, worked }
}
