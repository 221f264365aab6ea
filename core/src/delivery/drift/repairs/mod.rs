//! Drift repair: a run that reverts drift by applying the last applied commit again, and the rules that allow such a run
//! without approval.
//!
//! Invariants: a repair starts only in a free workspace and never waits for it, so no apply can come between the choice of
//! its commit and its plan. A report is never cleared by a repair, only by the check that follows it. Only `rules` decides
//! whether a repair starts, and whether its plan stays within the rules.

mod model;
pub(crate) mod paths;
mod rules;

#[cfg(feature = "store")]
pub mod admin;
#[cfg(feature = "store")]
pub(crate) mod automatic;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(test)]
mod tests;

pub use model::{DriftRepair, DriftRepairRule, DriftRepairRun, DriftRepairStop, NewDriftRepairRule};
