//! Drift reports per workspace, and the fleet-wide checks that keep them current.
//!
//! Invariants: findings have addresses and attribute paths, never values. Only a complete plan of the tracked branch
//! replaces it; a check that fails or overlaps a change keeps it and marks it stale. A report changes only under its
//! workspace's row lock, together with the workspace's `drift_status`. Only `verdicts` decides whether a report is
//! still current.
//!
//! A full apply of the tracked branch clears the report, because its plan refreshed every resource. Any other apply only
//! marks it stale.

pub mod additions;
mod model;
pub mod repairs;
mod verdicts;
mod views;

#[cfg(feature = "store")]
pub mod assessments;
#[cfg(feature = "store")]
pub mod checks;
#[cfg(feature = "store")]
pub(crate) mod reports;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;

pub(crate) use model::DriftSummary;
pub use model::{
    CountedDrift, DriftCounts, DriftFilter, DriftFinding, DriftFleetCounts, DriftReport, FleetDriftScan,
    WorkspaceDrift,
};
#[cfg(feature = "store")]
pub(crate) use verdicts::{ChangedInput, MATCHED_AT_LAST_APPLY, age};
pub use views::{
    AssessedDrift, AssessedReport, AssessedSummary, DriftAssessment, DriftBasis, DriftExamined, DriftOutcome,
    DriftVerdict, FleetDriftVerdict, RequestedScan, SkippedWorkspace,
};
