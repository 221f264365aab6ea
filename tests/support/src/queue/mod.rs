//! Queuing, claiming and launching tasks.

pub mod desk;
pub mod fake_launcher;
pub mod warm;

use plumbline_core::Deps;
use plumbline_core::orchestration::sweeps::{self, Pace, SweepReport};
use plumbline_core::platform::ports::Launcher;

/// Runs every sweep of the reconciler once, including the retention sweeps.
pub async fn run_sweeps(deps: &Deps, launcher: &dyn Launcher) -> Vec<SweepReport> {
    Box::pin(sweeps::run_due(deps, launcher, &Pace::default())).await
}
