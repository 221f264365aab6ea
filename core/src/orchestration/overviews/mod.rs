//! Read-only summaries that combine several domains: a workspace with its latest run and its health, and what needs
//! attention in a business unit.
//!
//! Invariants: the number of queries does not depend on the number of rows. A workspace-scoped API key learns nothing
//! about other workspaces.

#[doc(hidden)]
pub mod health;
mod model;
mod rules;
pub mod service;
mod store;

#[doc(hidden)]
pub use model::{AssessedWorkspace, Assessment, FleetHealth, Health, HealthReason, HealthStatus};
pub use model::{HaltedRollout, LastRun, OverviewCounts, Sample, UnitOverview, WorkspaceView};
