//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::{Pace, SweepReport, run_due};
use crate::Deps;
use crate::platform::ports::Launcher;

/// Runs every sweep, including the retention sweeps, one after the other. A failed sweep does not stop the others.
pub async fn run_all(deps: &Deps, launcher: &dyn Launcher) -> Vec<SweepReport> {
    run_due(deps, launcher, &Pace::default()).await
}
